using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Client.Past.Reading;

/// <summary>Selected changes of one key that follow each other, with no other write of the key in between.</summary>
/// <param name="Key">The key.</param>
/// <param name="Sum">The key before the first change and after the last. It may be absent on both sides.</param>
/// <param name="Last">The last change.</param>
/// <param name="IsLatest">True if the key has no later run.</param>
/// <param name="IsOverwritten">True if a change follows that is not selected.</param>
internal readonly record struct ChangeRun(ByteString Key, Change Sum, Stamp Last, bool IsLatest, bool IsOverwritten);

/// <summary>Sums the selected changes key by key. Keys are held in memory, and values in a spool.</summary>
internal sealed class ChangeRuns : IDisposable
{
    private const int RunsMax = 5_000_000;

    private readonly MemoryAllowance? _allowance;
    private readonly ChangeSpool _values;
    private readonly List<Run> _runs = [];
    private readonly Dictionary<ByteString, Run> _latest = [];
    private readonly HashSet<ByteString> _inDoubt = [];

    private ChangeRuns(MemoryAllowance? allowance) => (_allowance, _values) = (allowance, new(allowance));

    public Omissions Omissions { get; private set; }

    /// <summary>The present when the reading began, and the states before and after the changes.</summary>
    public (ResponseHeader Header, PastState From, PastState To) Period { get; private set; }

    /// <summary>The keys with a change that may be selected, but whose author is not known.</summary>
    public IReadOnlyCollection<ByteString> InDoubt => _inDoubt;

    /// <param name="link">The cluster.</param>
    /// <param name="selection">The changes.</param>
    /// <param name="looksAtLater">True to read on to the present, to find all keys that were written since, and those that have expired.</param>
    /// <exception cref="UndoException">The changes are not known, cannot be read, or are too many.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    public static Task<ChangeRuns> ReadAsync(ClusterLink link, Selection selection, bool looksAtLater) =>
        link.ReadWholeAsync(member => ReadOnceAsync(member, selection, looksAtLater), static runs => runs._inDoubt.Count == 0);

    /// <summary>The runs in the order of their keys, and the older one first.</summary>
    public IEnumerable<ChangeRun> Read()
    {
        foreach (Run run in _runs.OrderBy(static run => run.Key, KeySpan.Order))
        {
            Change first = _values.ReadAt(run.FirstAt);
            Change sum = run.LastAt == run.FirstAt ? first : first with { After = _values.ReadAt(run.LastAt).After };
            yield return new ChangeRun(run.Key, sum, run.Last, _latest[run.Key] == run, run.IsOverwritten);
        }
    }

    public void Dispose() => _values.Dispose();

    private static async Task<ChangeRuns> ReadOnceAsync(ClusterLink link, Selection selection, bool looksAtLater)
    {
        ChangeRuns runs = new(link.Allowance);
        try
        {
            await runs.FindAsync(link, selection, looksAtLater);
            return runs;
        }
        catch
        {
            runs.Dispose();
            throw;
        }
    }

    /// <summary>etcd leaves out a previous value that is compacted meanwhile. A rollback would take the change for a creation, and delete the key.</summary>
    private static Pair? PreviousOf(Event change) => change is { PrevKv: null, Kv.Version: not 1 }
        ? throw new UndoException($"the member has not sent what revision {change.Kv.ModRevision} replaced. That revision may just have been compacted")
        : change.PrevKv;

    private async Task FindAsync(ClusterLink link, Selection selection, bool looksAtLater)
    {
        ResponseHeader now = await link.HeaderAsync(selection.Keys);
        (PastPoint from, PastPoint to) = await new PointFinder(link, selection.Keys, now).FindPeriodAsync(selection);
        ChangeReader reader = new(link, selection.Keys);
        long until = looksAtLater ? Math.Max(now.Revision, to.Revision) : to.Revision;
        await reader.ReadAsync(
            new() { AfterRevision = from.Revision, UntilRevision = until, ValuesUntilRevision = to.Revision },
            (stamp, change) => Add(stamp, change, Judge(stamp, change)));
        Omissions = reader.Omitted(_inDoubt.Count > 0);
        _values.Flush();
        Period = (now, await PastState.OfAsync(link, from), await PastState.OfAsync(link, to));

        bool? Judge(Stamp stamp, Event change)
        {
            if (looksAtLater && IsExpiryOfRun(stamp, change))
                return true;
            return stamp.Revision <= to.Revision ? selection.Has(stamp, change) : false;
        }
    }

    /// <summary>An expiry is nobody's write. It belongs to the write that gave the key its lease, and is undone with that.</summary>
    private bool IsExpiryOfRun(Stamp stamp, Event change) => stamp.IsEndOfLease && _latest.GetValueOrDefault(change.Kv.Key) is { IsOverwritten: false };

    private void Add(Stamp stamp, Event change, bool? isSelected)
    {
        ByteString key = change.Kv.Key;
        if (_runs.Count + _inDoubt.Count > RunsMax)
            throw new UndoException($"more than {RunsMax:N0} changes are selected. Choose a longer prefix or a shorter period");
        if (isSelected is null && _inDoubt.Add(key))
            _allowance?.Take(key.Length);
        Run? run = _latest.GetValueOrDefault(key);
        Pair? after = change.Type == Event.Types.EventType.Delete ? null : change.Kv;
        if (isSelected != true)
            run?.IsOverwritten = true;
        else if (run is { IsOverwritten: false })
            (run.LastAt, run.Last) = (_values.Add(new Change(null, after)), stamp);
        else
            _runs.Add(_latest[key] = new Run(key, _values.Add(new Change(PreviousOf(change), after)), stamp));
    }

    private sealed class Run(ByteString key, long position, Stamp stamp)
    {
        public ByteString Key => key;

        public long FirstAt { get; } = position;

        public long LastAt { get; set; } = position;

        public Stamp Last { get; set; } = stamp;

        public bool IsOverwritten { get; set; }
    }
}
