using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Tenet.Client;

namespace Tenet.Interop.Tests.Failover;

/// <summary>A key whose version counts its writes, and what its caller was told. Each write has a mark of its own in its value.</summary>
/// <param name="caller">The kind of client.</param>
/// <param name="key">Where the writes arrive.</param>
/// <param name="member">The only member that gets the calls; null if the client has all endpoints.</param>
/// <param name="write">Makes one call with this mark.</param>
internal sealed partial class Counter(string caller, string key, StruckMember? member, Func<string, Task<Answer>> write)
{
    /// <summary>kube-apiserver repeats each patch that another has overtaken, so with many open calls it would never catch up on a busy machine.</summary>
    private const int OpenMax = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(30);

    /// <summary>A call that takes longer stays open beside the next one, so that the next fault need not wait for etcd's timeout.</summary>
    private static readonly TimeSpan NextCallAfter = TimeSpan.FromMilliseconds(700);

    private static long s_marks;

    private readonly ConcurrentQueue<Call> _calls = new();
    private long _newestSuccess;

    public string Caller => caller;

    public string Key => key;

    public StruckMember? Member => member;

    public IReadOnlyCollection<Call> Calls => _calls;

    /// <summary>Whether a call that began after this time has succeeded.</summary>
    public bool HasWorkedSince(DateTime time) => Volatile.Read(ref _newestSuccess) > time.Ticks;

    public async Task RunAsync(CancellationToken stop)
    {
        List<Task> open = [];
        while (!stop.IsCancellationRequested)
        {
            open.Add(CallAsync($"call-{Interlocked.Increment(ref s_marks)}-end"));
            await (open.Count < OpenMax ? Task.WhenAny(open[^1], Task.Delay(NextCallAfter, CancellationToken.None)) : Task.WhenAny(open));
            await Task.Delay(Pause, CancellationToken.None);
            await Task.WhenAll(open.Where(static call => call.IsFaulted));
            open.RemoveAll(static call => call.IsCompletedSuccessfully);
        }

        await Task.WhenAll(open);
    }

    /// <summary>Where the answers and the key's history disagree.</summary>
    public IEnumerable<string> Violations(IEnumerable<KeyValue> history)
    {
        KeyValue[] values = [.. history];
        ILookup<string, int> places = Enumerable.Range(0, values.Length).ToLookup(at => Mark().Match(values[at].ValueText).Value);
        foreach (Call call in _calls)
        {
            if (Violation(call.Answer, [.. places[call.Mark]], values) is { } violation)
                yield return $"{key}: {call} {violation}";
        }
    }

    private static string? Violation(Answer answer, int[] places, KeyValue[] values)
    {
        long RevisionAt(int at) => at < 0 ? 0 : values[at].ModRevision;

        return (answer, places) switch
        {
            (_, [_, _, ..]) => $"was applied at the revisions {string.Join(", ", places.Select(RevisionAt))}",
            (Written, []) => "is lost",
            (Written written, [var at]) when written.Revision != RevisionAt(at) => $"was applied at revision {RevisionAt(at)}",
            (Written { Previous: { } previous }, [var at]) when previous != RevisionAt(at - 1) => $"followed revision {RevisionAt(at - 1)}",
            (Outrun or Failed { MayBeApplied: false }, [var at]) => $"was applied at revision {RevisionAt(at)}",
            (Outrun outrun, _) when Array.FindLast(values, value => value.ModRevision <= outrun.Revision)?.ModRevision != outrun.Read => "has read another value than the key had",
            _ => null,
        };
    }

    private async Task CallAsync(string mark)
    {
        DateTime began = DateTime.UtcNow;
        Answer answer = await write(mark);
        lock (_calls)
        {
            _calls.Enqueue(new Call(mark, began, DateTime.UtcNow, answer));
            if (answer is not Failed)
                _newestSuccess = Math.Max(_newestSuccess, began.Ticks);
        }
    }

    [GeneratedRegex(@"call-\d+-end")]
    private static partial Regex Mark();
}

/// <summary>Its times are those of the members' logs.</summary>
internal sealed record Call(string Mark, DateTime Began, DateTime Ended, Answer Answer)
{
    public override string ToString() => $"{Mark} from {Began:HH:mm:ss.fff} to {Ended:HH:mm:ss.fff}, {Answer},";
}

internal abstract record Answer;

/// <summary><c>Previous</c> is the revision of the value that it replaced: 0 for none, and null if the client does not tell.</summary>
internal sealed record Written(long Revision, long? Previous) : Answer;

/// <summary>A comparison failed at <c>Revision</c>, where the key had the value of revision <c>Read</c>.</summary>
internal sealed record Outrun(long Revision, long Read) : Answer;

internal sealed record Failed(string Error, bool MayBeApplied = true) : Answer;
