using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Logging;

namespace Tenet.Server.Features.Archive;

/// <summary>Reads each object after the last copy of the database once, and finds damage, gaps and forks. What the log still has is written again.</summary>
internal sealed class ArchiveReadBack(ArchiveContext archive)
{
    private const int StepBytes = 64 * 1024;

    private readonly CancellationToken _stopping = archive.Member.StoppingToken;
    private readonly HashSet<ObjectName> _read = [];
    private readonly HashSet<(ulong First, ulong Last)> _knownHoles = [];
    private readonly HashSet<ObjectName> _lost = [];
    private ulong? _readFrom;
    private ObjectName? _reading;
    private ObjectName? _unreadable;

    /// <summary>The objects that a merged one replaces, now that both have been read and compared.</summary>
    public Queue<ObjectName> Replaced { get; } = [];

    /// <summary>True if an object has been read back.</summary>
    public bool HasRead(ObjectName name) => _read.Contains(name);

    /// <summary>Begins anew, because others may have written.</summary>
    public void Forget()
    {
        _read.Clear();
        _lost.Clear();
        _knownHoles.Clear();
        Replaced.Clear();
        _readFrom = null;
    }

    /// <summary>Looks for missing objects. That needs only the names.</summary>
    public IEnumerable<TimeSpan> FindHoles(ArchiveCatalog catalog)
    {
        if (archive.Newest(catalog.Bases) is { } newest && catalog.Reach(newest) is var reach && reach.Index < catalog.End.Index)
            archive.Status.Report(ArchiveTrouble.Damage, $"the entries after {reach} are missing");
        _knownHoles.IntersectWith(catalog.Holes);
        foreach ((ulong first, ulong last) in catalog.Holes.Where(_knownHoles.Add))
        {
            Mend(catalog, first, last);
            yield return TimeSpan.Zero;
        }
    }

    /// <summary>Reads the objects that are new, with those that they overlap or continue.</summary>
    public IEnumerable<TimeSpan> Read(ArchiveCatalog catalog)
    {
        if (archive.Newest(catalog.Bases) is not { } newest)
            yield break;

        // A pass that does not end leaves this unset, so the next one begins with the newest copy. That gets past damage, and past a fork if a person wants it.
        ulong from = Math.Min(_readFrom ?? ulong.MaxValue, newest.Last.Index);
        _readFrom = null;
        List<ObjectName> all = catalog.Covering(from, ulong.MaxValue);
        _lost.IntersectWith(all);
        all.RemoveAll(_lost.Contains);
        _read.IntersectWith(all);
        List<ObjectName> objects = all.Find(each => !_read.Contains(each)) is { } unread ? all.FindAll(each => each.Last.Index >= unread.First - 1) : [];
        HistoryCheck check = new(objects);
        List<ObjectName> merged = [];
        foreach (ObjectName name in objects)
        {
            _reading = name;
            using ArchiveObject content = archive.Objects.Open(name, _stopping);
            foreach (TimeSpan pause in Steps(check.Read(name, content, _stopping)))
                yield return pause;
            if (content.Header.IsMerged)
                merged.Add(name);
        }

        foreach (ObjectName name in objects.Where(each => merged.Exists(other => Replaces(other, each)) && !Replaced.Contains(each)))
            Replaced.Enqueue(name);
        _read.UnionWith(objects);
        (_readFrom, _unreadable) = (newest.Last.Index, null);
        archive.Status.Clear(ArchiveTrouble.Fork);
        archive.Status.Clear(ArchiveTrouble.ReadBack);
    }

    /// <summary>Deals with what has ended <see cref="Read"/>.</summary>
    public void Failed(ArchiveCatalog catalog, Exception failure)
    {
        if (failure is ArchiveForkException)
        {
            archive.Status.Report(ArchiveTrouble.Fork, failure.Message);
            return;
        }

        // A store may fail once. An object that it refuses twice in a row is as good as lost.
        ObjectName? blamed = _reading is { } name && UnreadableObjectException.Blames(failure, name) ? name : null;
        bool isLost = blamed is not null && (failure is CorruptionException or UnreadableObjectException { IsLasting: true } || blamed == _unreadable);
        _unreadable = blamed;
        if (!isLost)
        {
            archive.Status.Report(ArchiveTrouble.ReadBack, failure.Message);
            return;
        }

        _lost.Add(blamed!);
        if (blamed!.Last.Index > archive.Newest(catalog.Bases)!.Last.Index)
            archive.Status.Report(ArchiveTrouble.Damage, failure.Message);
        if (failure is CorruptionException && IsStillDamaged(blamed))
            Mend(catalog, blamed.First, blamed.Last.Index);
    }

    private static bool Replaces(ObjectName merged, ObjectName other) =>
        other.First >= merged.First && other.Last.Index <= merged.Last.Index && other.Last.Index - other.First < merged.Last.Index - merged.First;

    private static IEnumerable<TimeSpan> Steps(IEnumerable<ArchivedItem> items)
    {
        long bytes = 0;
        foreach (ArchivedItem item in items)
        {
            bytes += item.Bytes?.Length ?? 0;
            if (bytes < StepBytes)
                continue;
            bytes = 0;
            yield return TimeSpan.Zero;
        }

        yield return TimeSpan.Zero;
    }

    /// <summary>Mending replaces the object, with fewer marks perhaps. So it must not be only its download that was damaged.</summary>
    private bool IsStillDamaged(ObjectName name)
    {
        try
        {
            using ArchiveObject content = archive.Objects.Open(name, _stopping);
            content.Finish();
            return false;
        }
        catch (IOException failure)
        {
            return failure is CorruptionException;
        }
    }

    private void Mend(ArchiveCatalog catalog, ulong first, ulong last)
    {
        ObjectName? before = catalog.Entries.FirstOrDefault(each => each.Last.Index == first - 1);
        ObjectName? after = catalog.Entries.FirstOrDefault(each => each.First == last + 1);
        LogField[] fields = [archive.Field, new("first-index", first), new("last-index", last)];
        try
        {
            if (before is not null && after is not null && new EntryCopier(archive).TryMend(before, after, _stopping))
                archive.Member.Log.Warn("wrote lost entries of the archive again", fields);
        }
        catch (IOException failure)
        {
            _knownHoles.Remove((first, last));
            archive.Member.Log.Warn("failed to write lost entries of the archive again", [.. fields, new("error", failure.Message)]);
        }
    }
}
