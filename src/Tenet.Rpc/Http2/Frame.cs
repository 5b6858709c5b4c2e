using System.Buffers.Binary;

namespace Tenet.Rpc.Http2;

/// <summary>The header of a frame.</summary>
/// <param name="Length">The length of the payload.</param>
/// <param name="Type">The frame type.</param>
/// <param name="Flags">The flags; their meaning depends on the type.</param>
/// <param name="Stream">The stream that it concerns; 0 for the connection.</param>
internal readonly record struct Frame(int Length, FrameType Type, byte Flags, int Stream)
{
    /// <summary>The size of the header.</summary>
    public const int HeadBytes = 9;

    /// <summary>The largest frame that callers may send: the default of HTTP/2.</summary>
    public const int LengthMax = 16 * 1024;

    public const byte EndStream = 1;
    public const byte Ack = 1;
    public const byte EndHeaders = 4;
    public const byte Padded = 8;
    public const byte WithPriority = 32;

    public bool Has(byte flag) => (Flags & flag) != 0;

    public static Frame Read(ReadOnlySpan<byte> head)
    {
        uint first = BinaryPrimitives.ReadUInt32BigEndian(head);
        return new Frame((int)(first >> 8), (FrameType)(byte)first, head[4], BinaryPrimitives.ReadInt32BigEndian(head[5..]) & int.MaxValue);
    }

    public void Write(Span<byte> head)
    {
        BinaryPrimitives.WriteUInt32BigEndian(head, (uint)Length << 8 | (byte)Type);
        head[4] = Flags;
        BinaryPrimitives.WriteInt32BigEndian(head[5..], Stream);
    }
}
