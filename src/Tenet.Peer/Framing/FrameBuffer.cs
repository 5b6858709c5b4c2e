using System.Buffers.Binary;
using Tenet.Foundation.Binary;

namespace Tenet.Peer.Framing;

/// <summary>A reusable buffer of frames that wait to be written. Not thread-safe.</summary>
internal sealed class FrameBuffer
{
    /// <summary>The maximum size in bytes that is kept after a large batch. It holds the largest message of ordinary entries.</summary>
    private const int KeptBytes = 1024 * 1024;

    private const int FirstBytes = 16 * 1024;

    private byte[] _bytes = new byte[FirstBytes];

    /// <summary>The number of bytes in the buffer.</summary>
    public int Length { get; private set; }

    /// <summary>The bytes in the buffer.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    /// <summary>Adds space for this number of bytes, which the caller must fill.</summary>
    public Span<byte> Take(int count)
    {
        if (_bytes.Length - Length < count)
            LargeArrays.Grow(ref _bytes, (int)Math.Min(Array.MaxLength, Math.Max(_bytes.Length * 2L, (long)Length + count)));
        Span<byte> taken = _bytes.AsSpan(Length, count);
        Length += count;
        return taken;
    }

    /// <summary>Adds a byte.</summary>
    public void Byte(byte value) => Take(1)[0] = value;

    /// <summary>Adds a number as eight bytes, big-endian.</summary>
    public void Number(ulong value) => BinaryPrimitives.WriteUInt64BigEndian(Take(sizeof(ulong)), value);

    /// <summary>Empties the buffer.</summary>
    public void Clear()
    {
        Length = 0;
        if (_bytes.Length > KeptBytes)
            _bytes = new byte[FirstBytes];
    }
}

/// <summary>The maximum sizes of frames. The connection of a peer that announces a larger one is closed.</summary>
internal static class FrameLimits
{
    /// <summary>The maximum size of a frame on a stream, in bytes (docs/spec/consensus.md, 4.4.1).</summary>
    public const long StreamFrameBytesMax = 512L << 20;

    /// <summary>The maximum size of the message before a snapshot's database, in bytes (docs/spec/consensus.md, 4.6).</summary>
    public const long SnapshotMessageBytesMax = 64L << 20;

    /// <summary>The maximum size of a single message in a request, in bytes.</summary>
    public const long PostBytesMax = StreamFrameBytesMax;
}

/// <summary>A peer sent a malformed frame. The connection is closed; a new one starts from the beginning.</summary>
internal sealed class FrameException(string message) : IOException(message)
{
    /// <summary>Creates the exception for a length above the limit, with etcd's text.</summary>
    public static FrameException LimitExceeded() => new("rafthttp: error limit exceeded");
}
