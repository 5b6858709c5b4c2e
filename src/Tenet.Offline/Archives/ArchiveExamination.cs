using Tenet.Archive;
using Tenet.Offline.Output;

namespace Tenet.Offline.Archives;

/// <summary>Reads an archive whole and compares all digests and links.</summary>
internal static class ArchiveExamination
{
    /// <summary>The time between two states that can be restored, with nothing missing in between.</summary>
    public readonly record struct Window(ArchivePoint From, ArchivePoint To);

    /// <summary>What can be restored, oldest first. There is more than one window if entries are missing in between.</summary>
    public static IReadOnlyList<Window> Windows(ArchiveCatalog catalog)
    {
        List<Window> windows = [];
        foreach (IReadOnlyList<ObjectName> path in catalog.Paths())
        {
            if (windows.Count > 0 && path[0].Last.Index <= windows[^1].To.Index)
                windows[^1] = windows[^1] with { To = path[^1].Last.Index > windows[^1].To.Index ? path[^1].Last : windows[^1].To };
            else
                windows.Add(new Window(path[0].Last, path[^1].Last));
        }

        return windows;
    }

    /// <summary>The states that cannot be restored, for people.</summary>
    public static IEnumerable<string> Gaps(ArchiveCatalog catalog)
    {
        IReadOnlyList<Window> windows = Windows(catalog);
        foreach ((Window before, Window after) in windows.Zip(windows.Skip(1)))
            yield return $"nothing can be restored between {ArchiveCatalog.Text(before.To)} and {ArchiveCatalog.Text(after.From)}";
        if (windows.Count == 0)
            yield return "nothing can be restored: the archive has no copy of the database";
        else if (catalog.End.Index > windows[^1].To.Index)
            yield return $"nothing can be restored after {ArchiveCatalog.Text(windows[^1].To)}";
    }

    /// <summary>Reads every object of a cluster, and looks for those that others name as the one before them.</summary>
    /// <returns>The number of objects, and what is wrong with them. A missing object at the end cannot be noticed.</returns>
    /// <exception cref="IOException">The store does not answer.</exception>
    public static (int Objects, IReadOnlyList<string> Problems) Verify(IArchiveStore store, ArchiveCatalog catalog, IProgressLine progress, CancellationToken cancellation)
    {
        List<string> problems = [];
        List<ObjectName> all = [.. catalog.Bases, .. catalog.Entries];
        ulong oldest = catalog.Bases.Count > 0 ? catalog.Bases[0].Last.Index : 0;
        Dictionary<string, string?> digests = all.ToDictionary(static name => name.ToString(), static _ => (string?)null);
        List<(ObjectName Name, ArchiveLink Previous)> links = [];
        for (int i = 0; i < all.Count; i++)
        {
            try
            {
                using ArchiveObject content = ArchiveObject.Open(store, all[i], cancellation);
                ArchiveLink link = content.ReadToEnd(all[i]);
                digests[link.Name] = link.Digest;

                // Older objects than the first copy of the database have been deleted on purpose.
                if (content.Previous is { } previous && ObjectName.Parse(previous.Name) is { } before && before.Last.Index >= oldest)
                    links.Add((all[i], previous));
            }
            catch (Foundation.CorruptionException damage)
            {
                problems.Add(damage.Message);
            }

            progress.Report("reading", i + 1, all.Count);
        }

        foreach ((ObjectName name, ArchiveLink previous) in links)
        {
            if (!digests.TryGetValue(previous.Name, out string? digest))
                problems.Add($"{previous.Name} is missing: {name} continues it");
            else if (digest is not null && digest != previous.Digest)
                problems.Add($"{previous.Name} is not the object that {name} continues");
        }

        return (all.Count, problems);
    }
}
