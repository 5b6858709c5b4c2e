using System.Buffers;
using Tenet.Foundation.Binary;

namespace Tenet.Json;

/// <summary>A buffer in which a protobuf message is built. Dispose it to return its memory to the pool.</summary>
/// <param name="bytesMax">A longer message is only counted, and holds no memory.</param>
internal sealed class WireBuffer(int bytesMax = int.MaxValue) : IDisposable
{
    private const int LengthDelimited = 2;
    private const int FirstBytes = 1024;

    private readonly int _bytesMax = Math.Min(bytesMax, Array.MaxLength);
    private byte[] _bytes = [];

    /// <summary>How many bytes have been written.</summary>
    public long Length { get; private set; }

    public bool IsTooLong => Length > _bytesMax;

    /// <summary>The message, unless it is too long.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, (int)Length);

    public void Dispose() => Replace([]);

    public void Write(ReadOnlySpan<byte> bytes) => Insert(Length, bytes);

    public void WriteNumber(int field, ulong value)
    {
        InsertVarint(Length, (ulong)field << 3);
        InsertVarint(Length, value);
    }

    /// <summary>Begins a field whose length is not known yet.</summary>
    /// <returns>Where its content begins, for <see cref="End"/>.</returns>
    public long Begin(int field)
    {
        InsertVarint(Length, ((ulong)field << 3) | LengthDelimited);
        return Length;
    }

    /// <summary>Ends the field: shifts its content and inserts the length before it.</summary>
    public void End(long start) => InsertVarint(start, (ulong)(Length - start));

    private void InsertVarint(long at, ulong value)
    {
        Span<byte> bytes = stackalloc byte[Varint.BytesMax];
        Insert(at, bytes[..Varint.Write(bytes, value)]);
    }

    private void Insert(long at, ReadOnlySpan<byte> bytes)
    {
        long before = Length;
        Length += bytes.Length;
        if (IsTooLong)
        {
            Dispose();
            return;
        }

        if (Length > _bytes.Length)
            Grow();
        _bytes.AsSpan((int)at, (int)(before - at)).CopyTo(_bytes.AsSpan((int)at + bytes.Length));
        bytes.CopyTo(_bytes.AsSpan((int)at));
    }

    private void Grow()
    {
        long wanted = Math.Max(Length, Math.Max(FirstBytes, 2L * _bytes.Length));
        byte[] larger = ArrayPool<byte>.Shared.Rent((int)Math.Min(wanted, _bytesMax));
        _bytes.CopyTo(larger, 0);
        Replace(larger);
    }

    private void Replace(byte[] bytes)
    {
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = bytes;
    }
}
