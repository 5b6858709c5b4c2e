using Google.Protobuf;

namespace Tenet.Protocol.Wire;

/// <summary>The range of all keys that begin with a prefix.</summary>
public static class PrefixRange
{
    /// <summary>
    /// Gets the first key after the range by incrementing the last byte below 0xff. If there is no such byte, returns a zero byte, which means no
    /// limit.
    /// </summary>
    public static ByteString EndOf(ByteString prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        int grows = prefix.Span.LastIndexOfAnyExcept((byte)0xff);
        if (grows < 0)
            return ByteString.CopyFrom(0);
        byte[] end = prefix.Span[..(grows + 1)].ToArray();
        end[grows]++;
        return UnsafeByteOperations.UnsafeWrap(end);
    }
}
