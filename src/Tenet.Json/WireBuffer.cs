using System.Buffers;
using Tenet.Foundation.Binary;

namespace Tenet.Json;

/// <summary>A buffer in which a protobuf message is built. Dispose it to return its memory to the pool.</summary>
internal sealed class WireBuffer : IDisposable
{
    private const int LengthDelimited = 2;

    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(1024);

    /// <summary>How many bytes have been written.</summary>
    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
    }

    /// <summary>Gets free space of at least this number of bytes. Call <see cref="Advance"/> with the number that was used.</summary>
    public Span<byte> GetSpan(int bytes)
    {
        if (_bytes.Length - Length < bytes)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(checked(Length + bytes), Length * 2));
            _bytes.AsSpan(0, Length).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }

        return _bytes.AsSpan(Length);
    }

    public void Advance(int bytes) => Length += bytes;

    public void WriteNumber(int field, ulong value)
    {
        WriteVarint((ulong)field << 3);
        WriteVarint(value);
    }

    public void WriteBytes(int field, ReadOnlySpan<byte> value)
    {
        WriteVarint(((ulong)field << 3) | LengthDelimited);
        WriteVarint((ulong)value.Length);
        value.CopyTo(GetSpan(value.Length));
        Length += value.Length;
    }

    /// <summary>Begins a field whose length is not known yet.</summary>
    /// <returns>Where its content begins, for <see cref="End"/>.</returns>
    public int Begin(int field)
    {
        WriteVarint(((ulong)field << 3) | LengthDelimited);
        return Length;
    }

    /// <summary>Ends the field: shifts its content and inserts the length before it.</summary>
    public void End(int start)
    {
        int content = Length - start;
        Span<byte> length = stackalloc byte[Varint.BytesMax];
        length = length[..Varint.Write(length, (ulong)content)];
        GetSpan(length.Length);
        _bytes.AsSpan(start, content).CopyTo(_bytes.AsSpan(start + length.Length));
        length.CopyTo(_bytes.AsSpan(start));
        Length += length.Length;
    }

    private void WriteVarint(ulong value) => Length += Varint.Write(GetSpan(Varint.BytesMax), value);
}
