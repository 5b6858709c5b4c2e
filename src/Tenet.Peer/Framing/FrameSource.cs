using System.Buffers.Binary;
using Tenet.Foundation.Binary;

namespace Tenet.Peer.Framing;

/// <summary>
/// Reads frames from a stream. Each gets an array of its own, so an entry that is kept keeps no other alive. Memory grows with the data that
/// arrives, not with the lengths that are announced.
/// </summary>
internal sealed class FrameSource(Stream stream)
{
    /// <summary>Below the size at which the runtime puts arrays on the large object heap.</summary>
    private const int BlockBytes = 64 * 1024;

    private readonly byte[] _block = new byte[BlockBytes];
    private int _start;
    private int _end;

    /// <summary>The number of bytes received.</summary>
    public long Received { get; private set; }

    /// <summary>The number of bytes returned.</summary>
    public long Taken => Received - (_end - _start);

    /// <summary>Waits for another byte; false at the end of the stream.</summary>
    public ValueTask<bool> HasMoreAsync(CancellationToken cancellation) =>
        _end > _start ? ValueTask.FromResult(true) : FillAsync(1, cancellation);

    /// <summary>Gets the next bytes, in memory that never changes.</summary>
    /// <exception cref="EndOfStreamException">The stream ends before.</exception>
    public ValueTask<ReadOnlyMemory<byte>> ReadBytesAsync(int count, CancellationToken cancellation) =>
        _end - _start >= count ? new(LargeArrays.Copy(Take(count).Span)) : ReadLongAsync(count, cancellation);

    /// <summary>Gets the next byte.</summary>
    /// <exception cref="EndOfStreamException">The stream ends before.</exception>
    public async ValueTask<byte> ReadByteAsync(CancellationToken cancellation) => (await TakeAsync(1, cancellation)).Span[0];

    /// <summary>Gets the next eight bytes as a big-endian number.</summary>
    /// <exception cref="EndOfStreamException">The stream ends before.</exception>
    public async ValueTask<ulong> ReadNumberAsync(CancellationToken cancellation) =>
        BinaryPrimitives.ReadUInt64BigEndian((await TakeAsync(sizeof(ulong), cancellation)).Span);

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

    private static EndOfStreamException UnexpectedEnd() => new("unexpected EOF");

    private ReadOnlyMemory<byte> Take(int count)
    {
        ReadOnlyMemory<byte> taken = _block.AsMemory(_start, count);
        _start += count;
        return taken;
    }

    /// <summary>Gets a few bytes, which are valid until the next read.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> TakeAsync(int count, CancellationToken cancellation) =>
        _end - _start >= count || await FillAsync(count, cancellation) ? Take(count) : throw UnexpectedEnd();

    /// <summary>Reads the rest of a frame directly into its array.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> ReadLongAsync(int count, CancellationToken cancellation)
    {
        byte[] frame = LargeArrays.AllocateDirty(Math.Min(count, BlockBytes));
        for (int filled = 0; filled < count;)
        {
            if (filled == frame.Length)
                LargeArrays.Grow(ref frame, (int)Math.Min(count, 2L * filled));
            int read = await ReadAsync(frame.AsMemory(filled), cancellation);
            filled += read > 0 ? read : throw UnexpectedEnd();
        }

        return frame;
    }

    /// <summary>Reads until a few bytes are available; false if the stream ends before.</summary>
    private async ValueTask<bool> FillAsync(int count, CancellationToken cancellation)
    {
        _block.AsSpan(_start.._end).CopyTo(_block);
        (_start, _end) = (0, _end - _start);
        while (_end < count)
        {
            int read = await stream.ReadAsync(_block.AsMemory(_end), cancellation);
            if (read == 0)
                return false;
            Received += read;
            _end += read;
        }

        return true;
    }
}
