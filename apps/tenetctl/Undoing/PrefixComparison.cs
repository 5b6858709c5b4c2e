using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Output;
using Tenet.Ctl.Times;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.Wire;
using KeyValue = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Ctl.Undoing;

/// <summary>Two states of a prefix, and each key that either has, in order.</summary>
internal sealed record Compared(ResponseHeader Header, PrefixState From, PrefixState To, IAsyncEnumerable<Change> Keys);

/// <summary>Compares a prefix at two moments. A state that the members no longer have comes from the archive.</summary>
internal sealed class PrefixComparison(Session session, ByteString prefix) : IDisposable
{
    private const int AttemptsMax = 5;

    private readonly ByteString _key = prefix.IsEmpty ? KeyRanges.Zero : prefix;
    private readonly ByteString _end = prefix.IsEmpty ? KeyRanges.Zero : PrefixRange.EndOf(prefix);
    private readonly List<ChangeSpool> _spools = [];

    /// <summary>Has the keys of both states taken. After a compaction in the middle it begins again, so a result has each state whole.</summary>
    /// <param name="from">The first state.</param>
    /// <param name="to">The second state; null for the present.</param>
    /// <param name="take">Reads all keys. It must keep nothing of a call that fails.</param>
    /// <exception cref="CommandException">A state is not known or cannot be read.</exception>
    public async Task<T> RunAsync<T>(PastMoment from, PastMoment? to, Func<Compared, Task<T>> take)
    {
        session.WritesWarnings = false;
        KeyPages pages = new(session, _key, _end);
        try
        {
            await RequireReadableAsync();
            ResponseHeader header = await pages.HeaderAsync();
            PrefixState first = await ResolveAsync(from, header);
            PrefixState? second = to is null ? null : await ResolveAsync(to, header);
            for (int attempt = 1; attempt <= AttemptsMax; attempt++)
            {
                first = await ReachAsync(first, header);
                second = second is null ? null : await ReachAsync(second, header);
                ResponseHeader now = await pages.HeaderAsync();
                PrefixState last = second ?? new PrefixState(now.Revision);
                try
                {
                    RequireOneCluster(header, now);
                    return await take(new Compared(now, first, last, Merge(Read(pages, first, now), Read(pages, last, now))));
                }
                catch (RevisionCompactedException)
                {
                    // The next attempt finds out which state is gone.
                }
            }
        }
        catch (CallException failure)
        {
            throw session.ToCommandException(failure);
        }

        throw new CommandException(ExitCode.Error, $"the cluster was compacted while the keys were read, {AttemptsMax} times in a row. Choose a longer prefix, or compact less often");
    }

    public void Dispose() => _spools.ForEach(static spool => spool.Dispose());

    private static void RequireOneCluster(ResponseHeader first, ResponseHeader later)
    {
        if (later.ClusterId != first.ClusterId || later.Revision < first.Revision)
            throw new CommandException(ExitCode.Error, "the endpoints belong to two clusters, or the cluster has just been restored. Name the members of one, and try again");
    }

    private static IAsyncEnumerable<KeyValue> Read(KeyPages pages, PrefixState state, ResponseHeader header) =>
        state.Archived is { } keys ? keys.Read().Select(static each => each.After!).ToAsyncEnumerable() : pages.ReadAsync(header.ClusterId, state.Revision);

    private static async Task<KeyValue?> NextAsync(IAsyncEnumerator<KeyValue> keys) => await keys.MoveNextAsync() ? keys.Current : null;

    private static int Order(KeyValue? one, KeyValue? other) => (one, other) switch
    {
        (null, _) => 1,
        (_, null) => -1,
        _ => one.Key.Span.SequenceCompareTo(other.Key.Span),
    };

    private async IAsyncEnumerable<Change> Merge(IAsyncEnumerable<KeyValue> from, IAsyncEnumerable<KeyValue> to)
    {
        using ProgressLine progress = new(session.Console);
        await using IAsyncEnumerator<KeyValue> befores = from.GetAsyncEnumerator();
        await using IAsyncEnumerator<KeyValue> afters = to.GetAsyncEnumerator();
        (KeyValue? before, KeyValue? after) = (await NextAsync(befores), await NextAsync(afters));
        for (long count = 1; before is not null || after is not null; count++)
        {
            int order = Order(before, after);
            yield return new Change(order <= 0 ? before : null, order >= 0 ? after : null);
            if (order <= 0)
                before = await NextAsync(befores);
            if (order >= 0)
                after = await NextAsync(afters);
            if (count % 1000 == 0)
                progress.Show($"Comparing: {PlanReports.Keys(count)}");
        }
    }

    /// <summary>A missing permission is named before any time is looked up.</summary>
    private Task<RangeResponse> RequireReadableAsync() => session.TryCallAsync(KvMethods.Range, new() { Key = _key, RangeEnd = _end, Limit = 1, KeysOnly = true }, session.Bounded);

    private async Task<PrefixState> ResolveAsync(PastMoment moment, ResponseHeader header)
    {
        if (moment.Revision > header.Revision)
            throw new CommandException(ExitCode.Error, $"revision {moment.Revision} is in the future: the cluster is at revision {header.Revision}. A duration needs a unit, as in 10m");
        try
        {
            return new PrefixState(await moment.ResolveAsync(session));
        }
        catch (CommandException unknown) when (unknown.InnerException is CallException { Code: StatusCode.OutOfRange })
        {
            return await FetchAsync(() => new() { Key = _key, RangeEnd = _end, Moment = moment.ToMessage() }, header, refusal => Task.FromResult($"{unknown.Message}. {ArchivedKeys.Explain(refusal)}"));
        }
    }

    private async Task<PrefixState> ReachAsync(PrefixState state, ResponseHeader header)
    {
        if (state.Archived is not null || !await IsCompactedAsync(state.Revision))
            return state;
        return await FetchAsync(() => new() { Key = _key, RangeEnd = _end, Revision = state.Revision }, header, refusal => ExplainCompactedAsync(state.Revision, refusal));
    }

    private async Task<string> ExplainCompactedAsync(long revision, CallException refusal)
    {
        long oldest = await OldestAfterAsync(revision);
        string advice = ArchivedKeys.MayPass(refusal)
            ? "Try again when that is mended, or name the endpoint of another member"
            : $"Choose revision {oldest} or a later one, or take the keys from a backup";
        return $"revision {revision} has been compacted, and the oldest that is left is {oldest}. {ArchivedKeys.Explain(refusal)}. {advice}";
    }

    private async Task<PrefixState> FetchAsync(Func<ArchivedRangeRequest> request, ResponseHeader header, Func<CallException, Task<string>> explain)
    {
        try
        {
            PrefixState state = await new ArchivedKeys(session, header.ClusterId).FetchAsync(request);
            _spools.Add(state.Archived!);
            return state;
        }
        catch (CallException failure)
        {
            throw new CommandException(ExitCode.Error, await explain(failure), failure);
        }
    }

    /// <summary>No call tells the revision of the last compaction, so it is found by bisection.</summary>
    private async Task<long> OldestAfterAsync(long compacted)
    {
        long kept = (await new KeyPages(session, _key, _end).HeaderAsync()).Revision;
        while (kept - compacted > 1)
        {
            long middle = compacted + ((kept - compacted) / 2);
            (compacted, kept) = await IsCompactedAsync(middle) ? (middle, kept) : (compacted, middle);
        }

        return kept;
    }

    private async Task<bool> IsCompactedAsync(long revision)
    {
        try
        {
            await session.TryCallAsync(KvMethods.Range, new() { Key = _key, Revision = revision, CountOnly = true }, session.Bounded);
            return false;
        }
        catch (RevisionCompactedException)
        {
            return true;
        }
    }
}
