using System.Buffers;
using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.Foundation.Files;

namespace Tenet.Bolt.Files;

/// <summary>
/// Brings pages into the page cache just before they are used through the mapping. Neighbours are read together. An unreadable sector gives an
/// exception here, where the mapping would end the process with a signal.
/// </summary>
internal sealed class PagePrefetch(IFile file, int pageSize)
{
    /// <summary>A cloud's volume reads about so much in the time of one more request.</summary>
    private const int GapBytesMax = 64 << 10;

    private const int ReadBytes = 256 << 10;

    // What was read last.
    private long _from;
    private long _to;

    /// <param name="pages">The page that is needed now, and those that are needed next, ascending.</param>
    /// <param name="count">The length of the first one, in pages.</param>
    /// <exception cref="CorruptionException">A place cannot be read.</exception>
    public void Fetch(ReadOnlySpan<ulong> pages, uint count)
    {
        long from = (long)pages[0] * pageSize;
        long to = from + (long)count * pageSize;
        long gapMax = pages.Length > 1 ? GapBytesMax : 0;
        if (from < _from || from > _to + gapMax)
            _from = _to = from;
        if (to <= _to)
            return;
        foreach (ulong page in pages[1..])
        {
            long next = (long)page * pageSize;
            if (next > to + GapBytesMax || next >= _to + ReadBytes)
                break;
            to = Math.Max(to, next + pageSize);
        }

        ReadUpTo(to);
    }

    private void ReadUpTo(long to)
    {
        byte[] piece = LargeArrays.Create((int)Math.Min(to - _to, ReadBytes), static length => ArrayPool<byte>.Shared.Rent(length));
        try
        {
            while (_to < to && file.Read(piece.AsSpan(0, (int)Math.Min(to - _to, piece.Length)), _to) is var count and > 0)
                _to += count;
        }
        catch (IOException failure)
        {
            throw new CorruptionException(file.Path, _to, "data that can be read", failure.Message);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }
}
