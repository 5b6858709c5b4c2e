using Tenet.Archive;
using Tenet.Offline.Output;

namespace Tenet.Offline.Archives;

/// <summary>What the examination of a timeline has found.</summary>
/// <param name="Objects">The number of objects that were read.</param>
/// <param name="Problems">What keeps a state from being restored. A missing object at the end cannot be noticed.</param>
/// <param name="Notes">What a person should know, although all states can be restored by their revisions.</param>
/// <param name="Sides">After a fork, the objects of each history; otherwise empty.</param>
internal sealed record ArchiveFindings(int Objects, IReadOnlyList<string> Problems, IReadOnlyList<string> Notes, IReadOnlyList<IReadOnlyList<ObjectName>> Sides);

/// <summary>Reads a timeline whole, compares all digests, and checks that its objects have one history.</summary>
internal sealed class ArchiveExamination
{
    /// <summary>When so many objects in a row cannot be read, the cause is not in them.</summary>
    private const int UnreadableMax = 20;

    private const int SetbacksMax = 10;

    private readonly List<string> _problems = [];
    private readonly ForkSides _sides = new();
    private readonly HistoryCheck _check;

    private ArchiveExamination(IEnumerable<ObjectName> objects) => _check = new HistoryCheck(objects) { Claimed = _sides.Add };

    /// <exception cref="IOException">The store does not answer, or the key is wrong.</exception>
    public static ArchiveFindings Verify(ArchiveObjects archive, ArchiveCatalog catalog, IProgressLine progress, CancellationToken cancellation, bool isParallel = true)
    {
        List<ObjectName> all = [.. catalog.Entries, .. catalog.Bases];
        ArchiveExamination examination = new(all);
        using FetchAhead entries = new(archive, catalog.Entries, isParallel, cancellation);
        int unencrypted = archive.UnencryptedRead;
        List<ObjectName> gone = [];
        List<UnreadableObjectException> unreadable = [];
        for (int i = 0; i < all.Count; i++)
        {
            ObjectName name = all[i];
            IOException? failure = examination.Read(name, () => name.Kind == ObjectKind.Log ? entries.OpenNext() : archive.Open(name, cancellation), cancellation);
            if (failure?.InnerException is FileNotFoundException)
                gone.Add(name);
            else if (failure is not null)
                examination._problems.Add(failure.Message);
            unreadable = failure is UnreadableObjectException { InnerException: not FileNotFoundException } refusal ? [.. unreadable, refusal] : [];
            if (unreadable.Count == Math.Min(UnreadableMax, all.Count))
                throw unreadable[0];
            progress.Report("reading", i + 1, all.Count);
        }

        // A writer deletes what has expired or has been merged. That is a problem only if it leaves a gap.
        ArchiveCatalog present = gone.Count == 0 ? catalog : ArchiveCatalog.Read(archive, catalog.Cluster, cancellation);
        List<string> notes = [.. Setbacks(catalog)];
        if (archive.UnencryptedRead > unencrypted)
            notes.Add($"{archive.UnencryptedRead - unencrypted} objects are not encrypted");
        return new ArchiveFindings(all.Count - gone.Count, [.. examination._problems, .. Gaps(present)], notes, examination._sides.Sides());
    }

    /// <summary>The states that cannot be restored, for people.</summary>
    private static IEnumerable<string> Gaps(ArchiveCatalog catalog)
    {
        IReadOnlyList<RestoreWindow> windows = catalog.Windows();
        foreach ((RestoreWindow before, RestoreWindow after) in windows.Zip(windows.Skip(1)))
            yield return $"nothing can be restored between {before.To} and {after.From}: entry {before.To.Index + 1} is missing";
        if (windows.Count == 0)
            yield return "nothing can be restored: the archive has no copy of the database";
        else if (catalog.End.Index > windows[^1].To.Index)
            yield return $"nothing can be restored after {windows[^1].To}: entry {windows[^1].To.Index + 1} is missing";
    }

    private static IEnumerable<string> Setbacks(ArchiveCatalog catalog) =>
        TimeSearch.Setbacks(catalog.Entries).Concat(TimeSearch.Setbacks(catalog.Bases)).Take(SetbacksMax)
            .Select(static pair => $"a clock has jumped: {pair.After} follows {pair.Before}. Times that this leaves in doubt are refused");

    /// <returns>Why the object is damaged or cannot be read; null if it is sound.</returns>
    private IOException? Read(ObjectName name, Func<ArchiveObject> open, CancellationToken cancellation)
    {
        try
        {
            using ArchiveObject content = open();
            if (name.Kind == ObjectKind.Log)
            {
                _ = _check.Read(name, content, cancellation).Count();
                return null;
            }

            byte[] piece = new byte[64 * 1024];
            while (content.Read(piece) > 0)
                cancellation.ThrowIfCancellationRequested();
            content.Finish();
            _check.AddCopy(name, content.Header);
            return null;
        }
        catch (ArchiveForkException fork)
        {
            // All later objects contradict each other too.
            if (_sides.NoteFork(fork.Common))
                _problems.Add(fork.Message);
            return null;
        }
        catch (IOException failure) when (UnreadableObjectException.Blames(failure, name))
        {
            return failure;
        }
    }
}
