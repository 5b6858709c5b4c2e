using System.Buffers.Binary;
using Tenet.Protocol.Http2;

namespace Tenet.Client.Calls.Http2;

/// <summary>
/// A server that shrinks its header table waits for a size update from the client (RFC 9113, 4.3.1). Requests never use that table, so the first
/// header block of each connection sets its size to 0. That satisfies every setting, now and later.
/// </summary>
internal static class EmptyHeaderTable
{
    /// <summary>A dynamic table size update to 0 (RFC 7541, 6.3).</summary>
    public const byte Update = 0x20;

    private const int FrameHeadBytes = 9, FrameBytesMax = 16 * 1024, TypeOffset = 3, FlagsOffset = 4;
    private const byte EndHeaders = 4;

    /// <summary>Adds the update to the first header block in a write of HttpClient, which sends none itself.</summary>
    /// <param name="frames">Whole frames, without padding or priority, as HttpClient writes them.</param>
    /// <returns>The new frames; null if there is no header block.</returns>
    public static byte[]? Announce(ReadOnlySpan<byte> frames)
    {
        int at = 0;
        while (at < frames.Length && (FrameType)frames[at + TypeOffset] != FrameType.Headers)
            at += FrameHeadBytes + LengthOf(frames[at..]);
        if (at >= frames.Length)
            return null;
        ReadOnlySpan<byte> head = frames.Slice(at, FrameHeadBytes);
        ReadOnlySpan<byte> rest = frames[(at + FrameHeadBytes)..];
        int length = LengthOf(head);
        int flags = head[FlagsOffset];
        if (length < FrameBytesMax)
            return [.. frames[..at], .. Head(head, FrameType.Headers, flags, length + 1), Update, .. rest];

        // A full frame has no room, so it becomes the block's second frame.
        return [.. frames[..at], .. Head(head, FrameType.Headers, flags & ~EndHeaders, 1), Update, .. Head(head, FrameType.Continuation, flags & EndHeaders, length), .. rest];
    }

    private static int LengthOf(ReadOnlySpan<byte> frame) => BinaryPrimitives.ReadInt32BigEndian(frame) >>> 8;

    private static byte[] Head(ReadOnlySpan<byte> ofSameStream, FrameType type, int flags, int length)
    {
        byte[] head = ofSameStream.ToArray();
        BinaryPrimitives.WriteInt32BigEndian(head, length << 8 | (int)type);
        head[FlagsOffset] = (byte)flags;
        return head;
    }
}
