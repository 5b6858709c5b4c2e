using System.Buffers.Binary;
using Tenet.Foundation.Binary;

namespace Tenet.Peer.Framing;

/// <summary>
/// Reads frames from a stream. Returned memory stays valid, because no part of a block is written twice. Messages keep slices of it, so
/// entries are passed from the socket to the log without another copy. Memory grows with the data that arrives, not with the lengths that
/// are announced.
/// </summary>
internal sealed class FrameSource(Stream stream)
{
    /// <summary>Below the size at which the runtime puts arrays on the large object heap.</summary>
    private const int BlockBytes = 64 * 1024;

    /// <summary>The minimum free space in a block for another read from the socket.</summary>
    private const int RestBytesMin = 2 * 1024;

    private byte[] _block = new byte[BlockBytes];
    private int _start;
    private int _end;

    /// <summary>The number of bytes received.</summary>
    public long Received { get; private set; }

    /// <summary>The number of bytes returned.</summary>
    public long Taken => Received - (_end - _start);

    /// <summary>Waits for another byte; false at the end of the stream.</summary>
    public ValueTask<bool> HasMoreAsync(CancellationToken cancellation) =>
        _end > _start ? ValueTask.FromResult(true) : FillAsync(1, cancellation);

    /// <summary>Gets the next bytes.</summary>
    /// <exception cref="EndOfStreamException">The stream ends before.</exception>
    public ValueTask<ReadOnlyMemory<byte>> ReadBytesAsync(int count, CancellationToken cancellation) =>
        _end - _start >= count ? ValueTask.FromResult(Take(count)) : TakeSlowlyAsync(count, cancellation);

    /// <summary>Gets the next byte.</summary>
    /// <exception cref="EndOfStreamException">The stream ends before.</exception>
    public async ValueTask<byte> ReadByteAsync(CancellationToken cancellation) => (await ReadBytesAsync(1, cancellation)).Span[0];

    /// <summary>Gets the next eight bytes as a big-endian number.</summary>
    /// <exception cref="EndOfStreamException">The stream ends before.</exception>
    public async ValueTask<ulong> ReadNumberAsync(CancellationToken cancellation) =>
        BinaryPrimitives.ReadUInt64BigEndian((await ReadBytesAsync(sizeof(ulong), cancellation)).Span);

    /// <summary>Gets the next eight bytes as a length.</summary>
    /// <exception cref="FrameException">The length is larger than <paramref name="max"/>.</exception>
    /// <exception cref="EndOfStreamException">The stream ends before.</exception>
    public async ValueTask<int> ReadLengthAsync(long max, CancellationToken cancellation)
    {
        ulong length = await ReadNumberAsync(cancellation);
        return max >= 0 && length <= (ulong)max ? (int)length : throw FrameException.LimitExceeded();
    }

    /// <summary>Copies received bytes that were not returned yet, or reads from the stream if there are none.</summary>
    /// <returns>The number of bytes; 0 at the end of the stream.</returns>
    public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancellation)
    {
        if (_end == _start)
        {
            int read = await stream.ReadAsync(into, cancellation);
            Received += read;
            return read;
        }

        ReadOnlyMemory<byte> waiting = Take(Math.Min(into.Length, _end - _start));
        waiting.CopyTo(into);
        return waiting.Length;
    }

    private ReadOnlyMemory<byte> Take(int count)
    {
        ReadOnlyMemory<byte> taken = _block.AsMemory(_start, count);
        _start += count;
        return taken;
    }

    private async ValueTask<ReadOnlyMemory<byte>> TakeSlowlyAsync(int count, CancellationToken cancellation)
    {
        if (!await FillAsync(count, cancellation))
            throw new EndOfStreamException("unexpected EOF");
        return Take(count);
    }

    /// <summary>Reads until this number of bytes is available; false if the stream ends before.</summary>
    private async ValueTask<bool> FillAsync(int count, CancellationToken cancellation)
    {
        while (_end - _start < count)
        {
            if (_block.Length - _end < Math.Min(RestBytesMin, count - (_end - _start)) || _end == _block.Length)
                Renew(count);
            int read = await stream.ReadAsync(_block.AsMemory(_end), cancellation);
            if (read == 0)
                return false;
            Received += read;
            _end += read;
        }

        return true;
    }

    /// <summary>
    /// Continues in a new block that starts with the remaining bytes. It is twice as large as they are if a large frame is being received.
    /// </summary>
    private void Renew(int count)
    {
        int left = _end - _start;
        long size = Math.Max(BlockBytes, Math.Min(count, Math.Max(left * 2L, BlockBytes)));
        byte[] next = LargeArrays.Allocate((int)size);
        _block.AsSpan(_start, left).CopyTo(next);
        (_block, _start, _end) = (next, 0, left);
    }
}
