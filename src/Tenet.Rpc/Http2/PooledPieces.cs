using System.Buffers;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Calls;

namespace Tenet.Rpc.Http2;

/// <summary>A byte queue of any length, in pooled pieces. One thread may append while another reads a sequence that it got earlier.</summary>
internal sealed class PooledPieces : IRentedArrayWriter
{
    public const int PieceBytesMin = 4 * 1024;

    /// <summary>Below the size at which the runtime puts arrays on the large object heap.</summary>
    private const int PieceBytesMax = 64 * 1024;

    private Piece? _first;
    private Piece? _last;
    private Piece? _spare;
    private int _start;
    private int _end;

    /// <summary>How many bytes there are.</summary>
    public long Length { get; private set; }

    /// <summary>The memory of all pieces.</summary>
    public long Capacity { get; private set; }

    /// <summary>Adds bytes.</summary>
    /// <param name="bytes">The bytes.</param>
    /// <param name="followingMax">The most that can follow them. A new piece is no larger than that needs.</param>
    public void Write(ReadOnlySpan<byte> bytes, int followingMax = PieceBytesMax)
    {
        while (bytes.Length > 0)
        {
            int most = (int)Math.Clamp((long)bytes.Length + followingMax, PieceBytesMin, PieceBytesMax);
            Span<byte> free = Reserve(1, bytes.Length, most).Span;
            int count = Math.Min(free.Length, bytes.Length);
            bytes[..count].CopyTo(free);
            Advance(count);
            bytes = bytes[count..];
        }
    }

    public void Advance(int count)
    {
        _end += count;
        Length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => Reserve(Math.Max(sizeHint, 1), 0, PieceBytesMax);

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void AddRented(byte[] array, int length)
    {
        Add(array);
        Advance(length);
    }

    /// <summary>Gets the content. It is valid until <see cref="Use"/>.</summary>
    public ReadOnlySequence<byte> Read() => _first is null ? default : new ReadOnlySequence<byte>(_first, _start, _last!, _end);

    /// <summary>Removes the first bytes.</summary>
    public void Use(long count)
    {
        Length -= count;
        if (Length == 0)
        {
            Clear();
            return;
        }

        while (count > 0)
        {
            int here = _first!.Memory.Length - _start;
            if (count < here)
            {
                _start += (int)count;
                return;
            }

            count -= here;
            Piece used = _first;
            (_first, _start) = ((Piece)used.Next!, 0);
            Capacity -= used.Array.Length;
            used.Return();
        }
    }

    /// <summary>Moves the first bytes to <paramref name="target"/>.</summary>
    public void Take(Span<byte> target)
    {
        Read().Slice(0, target.Length).CopyTo(target);
        Use(target.Length);
    }

    /// <summary>Appends the bytes of another queue, and empties that queue. Its pieces are kept if they are well filled.</summary>
    public void TakeOver(PooledPieces other)
    {
        if (other._start == 0 && other.Length > PieceBytesMin && 2 * other.Length >= other.Capacity)
        {
            for (Piece? moved = other._first; moved is not null; moved = (Piece?)moved.Next)
                AddRented(moved.Array, moved == other._last ? other._end : moved.Memory.Length);
            other._first = null;
        }

        foreach (ReadOnlyMemory<byte> piece in other.Read())
            Write(piece.Span);
        other.Clear();
    }

    /// <summary>Moves a short rest into a piece of its own size. Nobody may hold a sequence.</summary>
    public void Trim()
    {
        if (Length > PieceBytesMax || Capacity <= 4 * Length + 512)
            return;
        int length = (int)Length;
        byte[] rest = ArrayPool<byte>.Shared.Rent(length);
        Take(rest.AsSpan(0, length));
        AddRented(rest, length);
    }

    /// <summary>Drops everything.</summary>
    public void Clear()
    {
        for (Piece? piece = _first; piece is not null;)
        {
            Piece used = piece;
            piece = (Piece?)used.Next;
            used.Return();
            _spare = used;
        }

        (_first, _last, _start, _end, Length, Capacity) = (null, null, 0, 0, 0, 0);
    }

    /// <summary>Gets free memory after the last byte.</summary>
    /// <param name="least">The minimum number of contiguous bytes.</param>
    /// <param name="expected">The number of bytes that will be written, if that is known.</param>
    /// <param name="most">The size up to which pieces double.</param>
    private Memory<byte> Reserve(int least, int expected, int most)
    {
        if (_last is null || _last.Array.Length - _end < least)
        {
            int size = Math.Max(least, Math.Min(most, Math.Max(expected, _last is null ? PieceBytesMin : 2 * _last.Array.Length)));
            Add(ArrayPool<byte>.Shared.Rent(size));
        }

        return _last!.Array.AsMemory(_end);
    }

    /// <summary>Begins a new piece.</summary>
    private void Add(byte[] array)
    {
        Piece next = _spare ?? new Piece();
        _spare = null;
        next.Begin(array, _last, _end);
        Capacity += array.Length;
        _first ??= next;
        (_last, _end) = (next, 0);
    }

    private sealed class Piece : ReadOnlySequenceSegment<byte>
    {
        public byte[] Array { get; private set; } = [];

        public void Begin(byte[] array, Piece? previous, int previousLength)
        {
            Array = array;
            Memory = array;
            Next = null;
            RunningIndex = 0;
            if (previous is null)
                return;
            if (previous.Memory.Length != previousLength)
                previous.Memory = previous.Array.AsMemory(0, previousLength);
            previous.Next = this;
            RunningIndex = previous.RunningIndex + previousLength;
        }

        public void Return()
        {
            ReusedBuffers.Return(Array);
            Array = [];
            Memory = default;
            Next = null;
        }
    }
}
