using Tenet.Client.Calls;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Past.Reading;

/// <summary>
/// The latest revisions that have selected changes, newest first. Members send changes oldest first, so it goes back in steps that grow, and reads the
/// archive only for what is still wanted.
/// </summary>
internal sealed class ChangeList : IDisposable
{
    /// <summary>The most revisions that one list holds.</summary>
    public const int RevisionsMax = 1_000_000;

    private const long FirstStep = 1_000;
    private const long StepGrowth = 16;

    /// <summary>Without a start, the archive is searched back to the copy before its last, which is about a day or more.</summary>
    private const int CopiesSearched = 2;

    private readonly Selection _selection;
    private readonly ChangeReader _reader;
    private readonly int _revisionsMax;
    private readonly long _keysMax;
    private readonly RevisionSpool _revisions;
    private RevisionTimes _times = new();
    private bool _hasUnknownAuthors;
    private bool _hasUnknownTimes;

    /// <summary>The start, if its time is one whose revision nobody knows, such as one before the cluster began.</summary>
    private DateTimeOffset? _earliest;
    private long _start = 1;

    private ChangeList(ClusterLink link, Selection selection, PastPoint to, int revisionsMax, long keysMax)
    {
        (_selection, _reader, To, Reached, _revisionsMax, _keysMax) = (selection, new(link, selection.Keys), to, to.Revision, revisionsMax, keysMax);
        _revisions = new(revisionsMax, mayUseFile: link.Allowance is null);
    }

    public ulong ClusterId { get; private init; }

    /// <summary>The number of revisions.</summary>
    public int Count => _revisions.Count;

    /// <summary>They are read again for each enumeration.</summary>
    public IEnumerable<ListedRevision> Revisions => Enumerable.Range(0, Count).Select(At);

    /// <summary>Null if the selection has no start, or that is not known.</summary>
    public PastPoint? From { get; private set; }

    public PastPoint To { get; }

    /// <summary>True if the selection names no end, so <see cref="To"/> is the current state.</summary>
    public bool EndsNow => _selection.End is null;

    /// <summary>The list has all selected changes after this revision. A list that ends there continues it.</summary>
    public long Reached { get; private set; }

    /// <summary>True if no older change is selected.</summary>
    public bool IsComplete => Reached <= _start;

    /// <summary>Why older changes cannot be read; null if they were not asked for.</summary>
    public string? Lack { get; private set; }

    /// <summary>Null unless the list does not reach the start that was asked for, and the limit is not the reason.</summary>
    public UndoException? Gap => Lack is null || _selection.Start is null ? null : new($"the list is complete only after revision {Reached}: {Lack}");

    public Omissions Omissions => _reader.Omitted(_hasUnknownAuthors);

    /// <summary>A longer key is only counted.</summary>
    private int KeyBytesMax { get; init; }

    private bool WantsMore => !IsComplete && _revisions.Count < _revisionsMax;

    /// <param name="link">The cluster.</param>
    /// <param name="selection">The changes. They need no start.</param>
    /// <param name="revisionsMax">The number of revisions to list.</param>
    /// <param name="keysMax">The number of keys to keep for each.</param>
    /// <exception cref="UndoException">The period is not known.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    public static Task<ChangeList> ReadAsync(ClusterLink link, Selection selection, int revisionsMax, long keysMax) =>
        link.ReadWholeAsync(member => ReadOnceAsync(member, selection, revisionsMax, keysMax), static list => !list._hasUnknownAuthors && !list._hasUnknownTimes);

    public void Dispose() => _revisions.Dispose();

    private static async Task<ChangeList> ReadOnceAsync(ClusterLink link, Selection selection, int revisionsMax, long keysMax)
    {
        PointFinder points = new(link, selection.Keys, await link.HeaderAsync(selection.Keys));
        ChangeList list = new(link, selection, await points.FindAsync(selection.End), Math.Min(revisionsMax, RevisionsMax), keysMax)
        {
            ClusterId = link.ClusterId,
            KeyBytesMax = link.Allowance is null ? int.MaxValue : 4096,
        };
        try
        {
            await list.FillAsync(link, points);
            return list;
        }
        catch
        {
            list.Dispose();
            throw;
        }
    }

    private ListedRevision At(int index)
    {
        ListedRevision listed = _revisions[index];
        return listed.Stamp.Time is null ? listed with { Stamp = listed.Stamp with { Time = _times.Of(listed.Stamp.Revision) } } : listed;
    }

    private async Task FillAsync(ClusterLink link, PointFinder points)
    {
        if (_selection.Start is { } start)
            await FindStartAsync(points, start);
        await ReadLiveAsync();
        await ReadArchiveAsync();

        // An older Tenet tells times apart from the changes.
        _times = await RevisionTimes.AskAsync(link, Revisions.Where(static each => each.Stamp.Time is null).Select(static each => each.Stamp.Revision));
        if (_earliest is not null)
            KeepWhatIsAfterStart();
    }

    private async Task FindStartAsync(PointFinder points, PastMoment start)
    {
        try
        {
            From = await points.FindAsync(start);
        }
        catch (UndoException unknown) when (unknown.IsUnknownTime)
        {
            _earliest = start.Time;
            return;
        }

        if (_selection.End is not null)
            PointFinder.RequireOrder(From, To);
        _start = From.Revision;
    }

    private async Task ReadLiveAsync()
    {
        for (long step = FirstStep; WantsMore; step = Math.Min(step, long.MaxValue / StepGrowth) * StepGrowth)
        {
            long after = Math.Max(_start, Reached - step);
            await StepBackAsync(new() { AfterRevision = after, IsLiveOnly = true });
            if (Reached > after)
                return;
        }
    }

    private async Task ReadArchiveAsync()
    {
        try
        {
            for (int copies = 0; WantsMore && IsWorthArchive(copies); copies++)
            {
                long before = Reached;
                await StepBackAsync(new() { AfterRevision = From?.Revision ?? 0 });
                if (Reached == before)
                    return;
            }
        }
        catch (UndoException lack)
        {
            Lack = lack.Message;
        }
    }

    /// <summary>A restore takes time, so it is not made unasked for somebody who has changes to look at.</summary>
    private bool IsWorthArchive(int copies) => _selection.Start is not null || (_revisions.Count == 0 && copies < CopiesSearched);

    private async Task StepBackAsync(ChangesRequest period)
    {
        long after = await _reader.ReadAsync(new(period) { UntilRevision = Reached }, (stamp, change) =>
        {
            if (IsSelected(stamp, change))
                _revisions.Add(stamp, change, change.Kv.Key.Length <= KeyBytesMax ? _keysMax : 0);
        });
        Reached = Math.Max(after, _revisions.EndStep(Math.Max(_start, after)));
    }

    private bool IsSelected(Stamp stamp, Event change)
    {
        if (stamp.Time < _earliest)
            _start = Math.Max(_start, stamp.Revision);
        bool? isSelected = stamp.Revision > _start ? _selection.Has(stamp, change) : false;
        _hasUnknownAuthors |= isSelected is null;
        return isSelected == true;
    }

    /// <summary>A revision without a time is after the start only if an older one is. The others are in doubt, and a list must not pass them off as selected.</summary>
    private void KeepWhatIsAfterStart()
    {
        int certain = Count;
        while (certain > 0 && !(At(certain - 1).Stamp.Time >= _earliest))
            certain--;
        if (certain == Count)
            return;
        Stamp newestCut = At(certain).Stamp;
        _revisions.Keep(certain);
        Reached = newestCut.Revision;
        _hasUnknownTimes = newestCut.Time is null;
        if (_hasUnknownTimes)
            Lack = $"no member that answers knows the time of that revision, so it may be before '{_selection.Start!.Text}'. Start from a revision instead";
        else
            (_start, Lack) = (Reached, null);
    }
}
