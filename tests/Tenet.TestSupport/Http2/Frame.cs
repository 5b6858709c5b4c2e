using System.Buffers.Binary;

namespace Tenet.TestSupport.Http2;

/// <summary>One frame, as it goes over the wire.</summary>
internal sealed record Frame(FrameType Type, byte Flags, uint Stream, byte[] Payload)
{
    public const byte EndStream = 0x1, Ack = 0x1, EndHeaders = 0x4, Padded = 0x8, Prioritized = 0x20;

    public const int HeaderBytes = 9;

    /// <summary>The default maximum frame size, which both sides must accept.</summary>
    public const int PayloadBytesMax = 16_384;

    public bool Has(byte flag) => (Flags & flag) != 0;

    public uint Number(int at) => BinaryPrimitives.ReadUInt32BigEndian(Payload.AsSpan(at));

    public static byte[] Bytes(FrameType type, byte flags, uint stream, ReadOnlySpan<byte> payload)
    {
        byte[] frame = new byte[HeaderBytes + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, (payload.Length << 8) | (byte)type);
        frame[4] = flags;
        BinaryPrimitives.WriteUInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame.AsSpan(HeaderBytes));
        return frame;
    }
}
