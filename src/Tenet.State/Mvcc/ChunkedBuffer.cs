using System.Buffers;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Calls;

namespace Tenet.State.Mvcc;

/// <summary>
/// A buffer of pooled chunks whose size grows, so that a single value needs little memory and a large range needs no huge array.
/// </summary>
internal sealed class ChunkedBuffer : IBufferWriter<byte>, IDisposable
{
    private const int FirstChunk = 512;

    /// <summary>Below the threshold of the large object heap.</summary>
    public const int ChunkMax = 64 * 1024;

    /// <summary>Smaller chunks are copied, because handing over their array would cost more.</summary>
    private const int HandedOverMin = 4 * 1024;

    private readonly List<byte[]> _full = [];
    private readonly List<int> _fullLengths = [];
    private byte[] _chunk = [];
    private int _used;

    public long Length { get; private set; }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Advance(int count)
    {
        _used += count;
        Length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        int size = Math.Max(1, sizeHint);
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
                ReusedBuffers.Return(_chunk);
            }

            (_chunk, _used) = (ReusedBuffers.Rent(Math.Max(size, next)), 0);
        }

        return _chunk.AsMemory(_used);
    }

    /// <summary>The number of chunks. The space of one call is always in a single chunk.</summary>
    public int Pieces => _full.Count + 1;

    public ReadOnlySpan<byte> Piece(int index) => index < _full.Count ? _full[index].AsSpan(0, _fullLengths[index]) : _chunk.AsSpan(0, _used);

    /// <summary>Writes all data and empties the buffer. A writer that can keep whole chunks gets them without a copy.</summary>
    public void MoveTo(IBufferWriter<byte> output)
    {
        while (Length > 0)
            MoveFirst(output);
    }

    /// <summary>Moves the first chunk, and returns its length.</summary>
    public int MoveFirst(IBufferWriter<byte> output)
    {
        (byte[] chunk, int length) = _full.Count > 0 ? (_full[0], _fullLengths[0]) : (_chunk, _used);
        if (_full.Count > 0)
        {
            _full.RemoveAt(0);
            _fullLengths.RemoveAt(0);
        }
        else
        {
            (_chunk, _used) = ([], 0);
        }

        Length -= length;
        Move(chunk, length, output);
        return length;
    }

    public void Dispose()
    {
        foreach (byte[] chunk in _full)
            ReusedBuffers.Return(chunk);
        _full.Clear();
        _fullLengths.Clear();
        if (_chunk.Length > 0)
            ReusedBuffers.Return(_chunk);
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
        ReusedBuffers.Return(chunk);
    }
}
