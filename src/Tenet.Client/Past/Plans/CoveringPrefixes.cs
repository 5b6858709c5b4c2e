using Google.Protobuf;

namespace Tenet.Client.Past.Plans;

/// <summary>A few prefixes that cover some keys, and few others: one for each first segment of a path, or one for all if those are too many.</summary>
internal sealed class CoveringPrefixes
{
    private const int CountMax = 10;

    private readonly Dictionary<ByteString, ByteString> _bySegment = [];
    private ByteString? _common;

    public IReadOnlyList<ByteString> All => _bySegment.Count > CountMax ? [_common!] : [.. _bySegment.Values.Where(prefix => !IsCovered(prefix))];

    public void Add(ByteString key)
    {
        _common = CommonPrefix(_common ?? key, key);
        if (_bySegment.Count > CountMax)
            return;
        int slash = key.Span[1..].IndexOf((byte)'/');
        ByteString segment = slash < 0 ? key : ByteString.CopyFrom(key.Span[..(slash + 2)]);
        _bySegment[segment] = CommonPrefix(_bySegment.GetValueOrDefault(segment, key), key);
    }

    private static ByteString CommonPrefix(ByteString prefix, ByteString key)
    {
        int length = prefix.Span.CommonPrefixLength(key.Span);
        return length == prefix.Length ? prefix : ByteString.CopyFrom(prefix.Span[..length]);
    }

    private bool IsCovered(ByteString prefix) => _bySegment.Values.Any(other => other.Length < prefix.Length && prefix.Span.StartsWith(other.Span));
}
