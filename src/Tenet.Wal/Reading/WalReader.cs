using System.Buffers.Binary;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Wal.Records;
using Tenet.Wal.Segments;

namespace Tenet.Wal.Reading;

/// <summary>
/// Reads segments record by record without a lock or changes, for tools that inspect a log. A log that is in use is read up to an
/// incomplete record.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WalReader : IDisposable
{
    private readonly List<Segment> _segments;
    private readonly RecordReader _reader;

    private WalReader(List<Segment> segments)
    {
        _segments = segments;
        _reader = new RecordReader(segments);
    }

    /// <summary>Opens consecutive segments of a log. The running checksum is verified from the start of the first one.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="segments">At least one.</param>
    /// <exception cref="IOException">A segment cannot be opened.</exception>
    public static WalReader Open(IFileSystem files, IReadOnlyList<WalSegment> segments)
    {
        string directory = segments[0].Path[..segments[0].Path.LastIndexOf('/')];
        return new WalReader(SegmentDirectory.OpenForReading(files, directory, [.. segments.Select(static segment => segment.Name)]));
    }

    /// <summary>True if reading ended at an incomplete record.</summary>
    public bool IsTorn => _reader.End == ReadEnd.Torn;

    /// <summary>The problem with that record.</summary>
    public string TornBecause => _reader.TornBecause;

    /// <summary>
    /// True if the last segment is being read. An incomplete record in any other segment is damage, because a segment is synced before the
    /// next one begins.
    /// </summary>
    public bool IsLastSegment => _reader.IsLastSegment;

    /// <summary>The path of the current file.</summary>
    public string Path => _reader.Segment.Path;

    /// <summary>The end of the last complete record in that file.</summary>
    public long Offset => _reader.Offset;

    /// <summary>The length of that file when it was opened.</summary>
    public long Length => _reader.Segment.Length;

    /// <summary>Reads the next record.</summary>
    /// <exception cref="CorruptionException">Durable data has changed.</exception>
    public bool Next(out WalRecord record)
    {
        bool read = _reader.Next(out Record found);
        record = new WalRecord(found);
        return read;
    }

    /// <summary>After the last record. A sector of zeros looks like the end of the log, but only zeros follow a true end.</summary>
    /// <exception cref="CorruptionException">There is more than the rest of one incomplete record.</exception>
    internal void ThrowIfDataFollows()
    {
        IFile file = _reader.Segment.File;
        byte[] piece = new byte[64 * 1024];
        file.Read(piece.AsSpan(0, sizeof(ulong)), Offset);
        long incomplete = sizeof(ulong) + (long)BinaryPrimitives.ReadUInt32LittleEndian(piece);
        for (long at = Offset + incomplete; file.Read(piece, at) is var count and > 0; at += count)
        {
            if (piece.AsSpan(0, count).ContainsAnyExcept((byte)0))
                throw new CorruptionException(Path, Offset, "a record or the end of the log", "a gap with data after it");
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _segments.ForEach(static segment => segment.Dispose());
}
