using Tenet.Foundation.Files;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>Reads blocks through a buffer, and verifies each.</summary>
internal sealed class BlockReader(IFile file)
{
    /// <summary>A damaged length must not exhaust the memory. Only a key of this size makes a block as large.</summary>
    public const int BlockBytesMax = 16 << 20;

    private const int BufferBytes = 80_000;

    private byte[] _buffer = new byte[BufferBytes];
    private long _bufferAt;
    private int _buffered;

    /// <summary>Reads the block at a position, and moves that past it. The block is valid until the next call.</summary>
    /// <param name="position">Where it begins.</param>
    /// <param name="end">Nothing after this offset is read.</param>
    /// <exception cref="IOException">It is damaged or incomplete, or cannot be read.</exception>
    public Block Read(ref BlockPosition position, long end)
    {
        long offset = position.Offset;
        long size = Block.SizeOf(Fetch(offset, Block.HeaderBytes, end).Span);
        return Block.Read(Fetch(offset, size, end), ref position) ?? throw Damaged(offset);
    }

    private static IOException Damaged(long offset) => new($"the checkpoint is damaged, or of another state, at offset {offset}");

    private ReadOnlyMemory<byte> Fetch(long offset, long length, long end)
    {
        if (length > Math.Min(BlockBytesMax, end - offset))
            throw Damaged(offset);
        if (offset < _bufferAt || offset + length > _bufferAt + _buffered)
        {
            if (length > _buffer.Length)
                _buffer = new byte[length];
            _buffered = file.Read(_buffer.AsSpan(0, (int)Math.Min(_buffer.Length, end - offset)), offset);
            _bufferAt = offset;
        }

        return length <= _buffered ? _buffer.AsMemory((int)(offset - _bufferAt), (int)length) : throw Damaged(offset);
    }
}
