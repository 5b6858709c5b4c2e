using Tenet.Archive;

namespace Tenet.Server.Features.Archive;

/// <summary>
/// Merges runs of small objects, so that a day has hundreds of them and not thousands. The small ones are deleted one round later, when the merged one has been
/// read back. So a reader that has just listed them still finds them.
/// </summary>
internal sealed class ArchiveMerge(ArchiveContext archive, ArchiveReadBack readBack)
{
    private const ulong SmallEntriesMax = 500;
    private const int MergedBytesMax = 4 << 20;

    /// <summary>What an item takes in memory beside its bytes.</summary>
    private const int ItemBytes = 128;

    /// <summary>The writer looks for its last objects.</summary>
    private const int UntouchedObjects = 2;

    private readonly CancellationToken _stopping = archive.Member.StoppingToken;
    private readonly int _objectsMin = archive.Member.Options.ArchiveMergeObjects;

    // The objects up to here were too large or had no chain. They are not read again.
    private ulong _passedIndex;

    public IEnumerable<TimeSpan> Run(ArchiveCatalog catalog)
    {
        // Without a retention nothing may be deleted. If deletions fail, a merged object only doubles the space.
        if (archive.Member.Options.ArchiveRetention <= TimeSpan.Zero || archive.Status.IsContested)
            yield break;
        while (readBack.Replaced.TryPeek(out ObjectName? replaced))
        {
            archive.Objects.Store.Delete(replaced.ToString(), _stopping);
            readBack.Replaced.Dequeue();
            yield return TimeSpan.Zero;
        }

        foreach (TimeSpan pause in Runs(catalog.Entries).SelectMany(Merge))
            yield return pause;
        archive.Status.Clear(ArchiveTrouble.Merge);
    }

    public void Failed(Exception failure)
    {
        archive.Status.ReportDeletion(ArchiveTrouble.Merge, failure);

        // An object has gone bad since it was read back.
        if (failure is Foundation.CorruptionException)
            readBack.Forget();
    }

    /// <summary>The runs of small objects that follow each other and overlap no other.</summary>
    private List<List<ObjectName>> Runs(IReadOnlyList<ObjectName> entries)
    {
        List<List<ObjectName>> runs = [];
        ulong covered = 0;
        for (int i = 0; i < entries.Count - UntouchedObjects; i++)
        {
            ObjectName each = entries[i];
            bool isAlone = each.First > covered && entries[i + 1].First > each.Last.Index;
            covered = Math.Max(covered, each.Last.Index);
            if (!isAlone || each.Last.Index - each.First >= SmallEntriesMax || each.First <= _passedIndex || !readBack.HasRead(each))
                continue;
            if (runs.Count == 0 || runs[^1][^1].Last.Index + 1 != each.First)
                runs.Add([]);
            runs[^1].Add(each);
        }

        return runs.FindAll(run => run.Count >= _objectsMin);
    }

    private IEnumerable<TimeSpan> Merge(List<ObjectName> run)
    {
        HistoryCheck check = new(run);
        List<Part> parts = [];
        foreach (ObjectName name in run)
        {
            Part? part = Read(check, name);
            if (part is null || !Fits(parts, part))
            {
                Write(part is null ? WithoutLast(parts) : parts);
                parts.Clear();
                _passedIndex = part is null ? name.Last.Index : name.First - 1;
            }

            if (part is not null)
                parts.Add(part);
            yield return TimeSpan.Zero;
        }

        Write(WithoutLast(parts));
    }

    /// <summary>The object after these may be an older release's. That names the one before it, and that release's verify misses it if it is gone.</summary>
    private static List<Part> WithoutLast(List<Part> parts) => [.. parts.SkipLast(1)];

    private static bool Fits(List<Part> parts, Part next) =>
        parts.Count == 0 || (parts[0].Header.Chain!.Origin == next.Header.Chain!.Origin && parts.Sum(static each => each.Bytes) + next.Bytes <= MergedBytesMax);

    /// <summary>Null if it cannot be merged.</summary>
    private Part? Read(HistoryCheck check, ObjectName name)
    {
        using ArchiveObject content = archive.Objects.Open(name, _stopping);
        if (content.Header.Chain is null)
            return null;
        List<ArchivedItem> items = [];
        long bytes = 0;
        foreach (ArchivedItem item in check.Read(name, content, _stopping))
        {
            items.Add(item);
            bytes += ItemBytes + (item.Bytes?.Length ?? 0);
            if (bytes > MergedBytesMax / 2)
                return null;
        }

        return new Part(name, content.Header, items, bytes);
    }

    private void Write(List<Part> parts)
    {
        if (parts.Count < 2)
            return;
        IEnumerable<ArchivedItem> items = parts.SelectMany(static each => each.Items);
        ObjectHeader header = parts[0].Header with { IsMerged = true, Untimed = ObjectHeader.UntimedOf(items.Where(static item => item.IsMark).Select(static item => item.Mark)) };
        archive.Objects.Write(new ObjectName(archive.Cluster, ObjectKind.Log, parts[0].Name.First, parts[^1].Name.Last), header, body => Copy(items, body), _stopping);
    }

    private static void Copy(IEnumerable<ArchivedItem> items, Stream target)
    {
        using BinaryWriter body = new(target, System.Text.Encoding.UTF8, leaveOpen: true);
        foreach (ArchivedItem item in items)
        {
            if (item.IsMark)
                EntriesObject.WriteMark(body, item.Mark.Point);
            else
                EntriesObject.WriteEntry(body, item.Bytes);
        }
    }

    private sealed record Part(ObjectName Name, ObjectHeader Header, List<ArchivedItem> Items, long Bytes);
}
