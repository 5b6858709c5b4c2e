using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Past;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Undo.Reading;

/// <summary>The sum of the selected changes: the keys that differ, and who wrote them when.</summary>
internal sealed class Difference : IDisposable
{
    /// <summary>Authors, and the revisions of deletions, are looked up for so many keys. Each is held in memory.</summary>
    private const int LookUpsMax = 500_000;

    private readonly ChangeSpool _changes;
    private readonly bool _dropsValues;
    private readonly long[] _counts = new long[Enum.GetValues<ChangeKind>().Length];

    // One for each of the first changes.
    private readonly List<Stamp> _stamps = [];
    private RevisionTimes _times = new();

    private Difference(ClusterLink link, PastState from, PastState to, bool dropsValues) =>
        (_changes, _dropsValues, ClusterId, From, To) = (new(link.Allowance), dropsValues, link.ClusterId, from, to);

    public ulong ClusterId { get; }

    public PastState From { get; }

    public PastState To { get; }

    public Omissions Omissions { get; private init; }

    /// <param name="link">The cluster.</param>
    /// <param name="selection">The changes.</param>
    /// <param name="dropsValues">True to keep the keys without their values.</param>
    /// <exception cref="UndoException">The past is not known or cannot be read.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    public static async Task<Difference> ReadAsync(ClusterLink link, Selection selection, bool dropsValues)
    {
        if (selection.IsWholePeriod)
            return await StateComparison.RunAsync(link, selection, compared => OfStatesAsync(link, selection.Keys, compared, dropsValues));
        using ChangeRuns runs = await ChangeRuns.ReadAsync(link, selection, looksAtLater: false);
        (_, PastState from, PastState to) = runs.Period;
        Difference difference = new(link, from, to, dropsValues) { Omissions = runs.Omissions };
        return await difference.FillAsync(link, () =>
        {
            foreach (ChangeRun run in runs.Read())
                difference.Add(run.Sum, run.Last);
            return Task.CompletedTask;
        });
    }

    public long CountOf(ChangeKind kind) => _counts[(int)kind];

    /// <summary>The keys that differ, in order, each with its last write or its deletion.</summary>
    public IEnumerable<(Change Change, Stamp Stamp)> Read() => _changes.Read().Select((change, at) =>
    {
        Stamp stamp = at < _stamps.Count ? _stamps[at] : StampOf(change);
        return (change, stamp with { Time = stamp.Time ?? _times.Of(stamp.Revision) });
    });

    public void Dispose() => _changes.Dispose();

    private static Task<Difference> OfStatesAsync(ClusterLink link, KeySelector keys, Compared compared, bool dropsValues)
    {
        Difference difference = new(link, compared.From, compared.To, dropsValues);
        return difference.FillAsync(link, async () =>
        {
            await foreach (Change change in compared.Keys)
                difference.Add(change, StampOf(change));
            await difference.LookUpAsync(link, keys);
        });
    }

    private static Stamp StampOf(Change change) => new(change.After?.ModRevision ?? 0);

    private static KeyValue? WithoutValue(KeyValue? pair) => pair is null ? null : new KeyValue(pair) { Value = ByteString.Empty };

    private async Task<Difference> FillAsync(ClusterLink link, Func<Task> fill)
    {
        try
        {
            await fill();
            _times = await RevisionTimes.AskAsync(link, Read().Where(static each => each.Stamp.Time is null).Select(static each => each.Stamp.Revision));
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    private void Add(Change change, Stamp stamp)
    {
        ChangeKind kind = change.Kind;
        _counts[(int)kind]++;
        if (kind == ChangeKind.Equal)
            return;
        if (_stamps.Count < LookUpsMax)
            _stamps.Add(stamp);
        _changes.Add(_dropsValues ? new Change(WithoutValue(change.Before), WithoutValue(change.After)) : change);
    }

    /// <summary>Finds each key's last write or first deletion among the changes that are not compacted. The archive would take as long again.</summary>
    private async Task LookUpAsync(ClusterLink link, KeySelector keys)
    {
        if (_stamps.Count == 0)
            return;
        Dictionary<ByteString, int> places = _changes.Read().Take(_stamps.Count).Index().ToDictionary(static each => each.Item.Key, static each => each.Index);
        int undated = _stamps.Count(static stamp => stamp.Revision == 0);
        try
        {
            ChangeReader reader = new(link, keys) { HasEnough = () => undated == 0 };
            await reader.ReadAsync(new() { AfterRevision = From.Revision, UntilRevision = To.Revision, IsLiveOnly = true }, Note);
        }
        catch (Exception failure) when (failure is CallException or UndoException)
        {
            // The other keys are shown without an author.
        }

        void Note(Stamp stamp, Event change)
        {
            if (!places.TryGetValue(change.Kv.Key, out int at))
                return;
            bool isFirstDeletion = _stamps[at].Revision == 0 && change.Type == Event.Types.EventType.Delete;
            if (isFirstDeletion)
                undated--;
            if (isFirstDeletion || _stamps[at].Revision == stamp.Revision)
                _stamps[at] = stamp;
        }
    }
}
