using Tenet.Foundation.Binary;

namespace Tenet.Raft.Wire;

/// <summary>Writes protocol buffer fields into a span that is known to be large enough.</summary>
internal ref struct WireWriter(Span<byte> into)
{
    private readonly Span<byte> _into = into;

    /// <summary>Bytes written so far.</summary>
    public int Position { get; private set; }

    /// <summary>The encoded size of a varint field; field numbers are below 16.</summary>
    public static int SizeOfNumber(ulong value) => 1 + Varint.SizeOf(value);

    /// <summary>The encoded size of a bytes field of this length.</summary>
    public static int SizeOfBytes(int length) => 1 + Varint.SizeOf((ulong)length) + length;

    /// <summary>A field with a number.</summary>
    public void Number(int field, ulong value)
    {
        Write((ulong)field << 3);
        Write(value);
    }

    /// <summary>Writes the tag and length of a bytes field. The caller writes the content next.</summary>
    public void Begin(int field, int length)
    {
        Write((ulong)field << 3 | 2);
        Write((ulong)length);
    }

    /// <summary>A field with bytes.</summary>
    public void Bytes(int field, ReadOnlySpan<byte> value)
    {
        Begin(field, value.Length);
        value.CopyTo(_into[Position..]);
        Position += value.Length;
    }

    private void Write(ulong value) => Position += Varint.Write(_into[Position..], value);
}
