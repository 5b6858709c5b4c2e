using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;

namespace Tenet.Wal.Segments;

/// <summary>Finds and opens the segments of a log (docs/spec/storage.md, 2.8).</summary>
internal static class SegmentDirectory
{
    /// <summary>Gets the names of all segments in order.</summary>
    /// <exception cref="FileNotFoundException">There are no segments.</exception>
    public static List<SegmentName> Names(IFileSystem files, string directory, ILog log)
    {
        List<SegmentName> names = new();
        foreach (string name in files.List(directory))
        {
            if (SegmentName.TryParse(name, out SegmentName? segment))
                names.Add(segment.Value);
            else if (!name.EndsWith(".tmp", StringComparison.Ordinal) && !LogDirectory.IsExpected(name))
                log.Warn("ignored file in WAL directory", new LogField("path", name));
        }

        if (names.Count == 0)
            throw new FileNotFoundException($"wal: file not found: no segment in {directory}");
        return names;
    }

    /// <summary>Gets the segments with the entries after an index: the last one that starts at or before it, and all later ones.</summary>
    /// <exception cref="FileNotFoundException">The log starts after the index, or there are no segments.</exception>
    /// <exception cref="CorruptionException">A segment between them is missing.</exception>
    public static List<SegmentName> NamesFrom(IFileSystem files, string directory, ulong index, ILog log)
    {
        List<SegmentName> names = Names(files, directory, log);
        int first = names.FindLastIndex(name => name.Index <= index);
        if (first < 0)
            throw new FileNotFoundException($"wal: file not found which matches the snapshot index '{index}' in {directory}");
        names.RemoveRange(0, first);
        for (int i = 1; i < names.Count; i++)
        {
            if (names[i].Sequence != names[i - 1].Sequence + 1)
            {
                throw new CorruptionException(
                    $"{directory}/{names[i]}",
                    0,
                    $"segment number {names[i - 1].Sequence + 1}",
                    $"{names[i].Sequence} (wal: file sequence numbers (starting from {names[0].Sequence}) do not increase continuously)");
            }
        }

        return names;
    }

    public static List<Segment> OpenForReading(IFileSystem files, string directory, List<SegmentName> names) =>
        Open(names, name => new Segment(files.Open($"{directory}/{name}", FileOpenMode.Existing, FileAccess.Read), directory, name));

    /// <summary>Opens and locks the segments.</summary>
    /// <exception cref="IOException">Another process has locked a segment.</exception>
    public static List<Segment> OpenForAppending(IFileSystem files, string directory, List<SegmentName> names) =>
        Open(names, name => new Segment(OpenLocked(files, $"{directory}/{name}", FileOpenMode.Existing), directory, name));

    /// <summary>Opens a file for reading and writing with the kind of lock that etcd's tools use.</summary>
    public static IFile OpenLocked(IFileSystem files, string path, FileOpenMode mode)
    {
        IFile file = files.Open(path, mode, FileAccess.ReadWrite);
        try
        {
            return file.TryLock(FileLockKind.OpenFileDescription)
                ? file
                : throw new IOException($"fileutil: file already locked: {path}");
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private static List<Segment> Open(List<SegmentName> names, Func<SegmentName, Segment> open)
    {
        List<Segment> segments = new(names.Count);
        try
        {
            foreach (SegmentName name in names)
                segments.Add(open(name));
            return segments;
        }
        catch
        {
            segments.ForEach(segment => segment.Dispose());
            throw;
        }
    }
}
