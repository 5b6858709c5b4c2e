using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Wal.Segments;

namespace Tenet.Wal.Reading;

/// <summary>A segment, with the information from its name.</summary>
/// <param name="Path">The file.</param>
/// <param name="Sequence">Its sequence number in the log.</param>
/// <param name="FirstIndex">The index of the first entry that it may contain.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WalSegment(string Path, ulong Sequence, ulong FirstIndex)
{
    /// <summary>Gets all segments of a log in order, without checking that none is missing.</summary>
    /// <exception cref="FileNotFoundException">There are no segments.</exception>
    public static IReadOnlyList<WalSegment> Of(IFileSystem files, string directory)
    {
        directory = directory.TrimEnd('/');
        return [.. SegmentDirectory.Names(files, directory, NoLog.Instance).Select(name => new WalSegment($"{directory}/{name}", name.Sequence, name.Index))];
    }

    internal SegmentName Name => new(Sequence, FirstIndex);
}
