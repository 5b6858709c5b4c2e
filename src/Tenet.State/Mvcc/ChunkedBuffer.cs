using System.Buffers;
using Tenet.Protocol.Calls;

namespace Tenet.State.Mvcc;

/// <summary>
/// A buffer of pooled chunks whose size grows, so that a single value needs little memory and a large range needs no huge array.
/// </summary>
internal sealed class ChunkedBuffer : IDisposable
{
    private const int FirstChunk = 512;

    /// <summary>Below the threshold of the large object heap.</summary>
    private const int ChunkMax = 64 * 1024;

    /// <summary>Smaller chunks are copied, because handing over their array would cost more.</summary>
    private const int HandedOverMin = 4 * 1024;

    private readonly List<byte[]> _full = [];
    private readonly List<int> _fullLengths = [];
    private byte[] _chunk = [];
    private int _used;

    public long Length { get; private set; }

    /// <summary>Gets contiguous space for the next bytes, which the caller writes.</summary>
    public Span<byte> Reserve(int size)
    {
        if (_chunk.Length - _used < size)
        {
            int next = Math.Clamp(_chunk.Length * 2, FirstChunk, ChunkMax);
            if (_used > 0)
            {
                _full.Add(_chunk);
                _fullLengths.Add(_used);
            }
            else if (_chunk.Length > 0)
            {
                ArrayPool<byte>.Shared.Return(_chunk);
            }

            (_chunk, _used) = (ArrayPool<byte>.Shared.Rent(Math.Max(size, next)), 0);
        }

        Span<byte> taken = _chunk.AsSpan(_used, size);
        _used += size;
        Length += size;
        return taken;
    }

    /// <summary>The number of chunks. The space of one call is always in a single chunk.</summary>
    public int Pieces => _full.Count + 1;

    public ReadOnlySpan<byte> Piece(int index) => index < _full.Count ? _full[index].AsSpan(0, _fullLengths[index]) : _chunk.AsSpan(0, _used);

    /// <summary>Writes all data and empties the buffer. A writer that can keep whole chunks gets them without a copy.</summary>
    public void MoveTo(IBufferWriter<byte> output)
    {
        for (int i = 0; i < _full.Count; i++)
            Move(_full[i], _fullLengths[i], output);
        _full.Clear();
        _fullLengths.Clear();
        if (_chunk.Length > 0)
            Move(_chunk, _used, output);
        (_chunk, _used, Length) = ([], 0, 0);
    }

    public void Dispose()
    {
        foreach (byte[] chunk in _full)
            ArrayPool<byte>.Shared.Return(chunk);
        _full.Clear();
        if (_chunk.Length > 0)
            ArrayPool<byte>.Shared.Return(_chunk);
        (_chunk, _used, Length) = ([], 0, 0);
    }

    private static void Move(byte[] chunk, int length, IBufferWriter<byte> output)
    {
        if (length >= HandedOverMin && output is IRentedArrayWriter keeper)
        {
            keeper.AddRented(chunk, length);
            return;
        }

        output.Write(chunk.AsSpan(0, length));
        ArrayPool<byte>.Shared.Return(chunk);
    }
}
