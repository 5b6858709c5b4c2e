using Tenet.Foundation.Files;

namespace Tenet.Wal.Segments;

/// <summary>
/// Writes zeros into a segment's reserved space. The first write to a reserved block changes an extent, so its fdatasync must commit the file system's
/// journal too. A write over zeros needs only the write itself and a flush.
/// </summary>
/// <remarks>
/// Reserved space reads as zeros anyway, so a crash or a failure here changes no byte. Only the file's one writer may call this, or zeros could
/// overtake a record.
/// </remarks>
internal sealed class ZeroFill(IFile file)
{
    /// <summary>Linux caches a write in one folio of its size, and each later fdatasync walks over all of that.</summary>
    private static readonly byte[] s_zeros = new byte[16 * 1024];

    private long _limit = file.OverwritesInPlace ? file.Length : 0;

    /// <summary>The offset up to which zeros have been written.</summary>
    public long End { get; private set; }

    public bool IsFinished => End >= _limit;

    /// <summary>Writes zeros from an offset on, and never extends the file.</summary>
    /// <param name="from">No record may lie at or after it.</param>
    /// <param name="bytes">About how many. They end at a multiple of the page size.</param>
    /// <param name="sends">True to send them to the disk now, and not with the file's next sync.</param>
    public void Write(long from, int bytes, bool sends)
    {
        long to = Math.Min((from + bytes) / s_zeros.Length * s_zeros.Length, _limit);
        try
        {
            for (End = from; End < to;)
            {
                int count = (int)Math.Min(s_zeros.Length - End % s_zeros.Length, to - End);
                file.Write(s_zeros.AsSpan(0, count), End);
                End += count;
            }

            if (sends && !file.TryWriteBehind())
                file.SyncData();
        }
        catch (IOException)
        {
            // The zeros are optional. If the disk is broken, the next record says so.
            _limit = 0;
        }
    }
}
