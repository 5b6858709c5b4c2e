using Google.Protobuf;
using Tenet.Protocol.Wire;

namespace Tenet.Client.Past.Selecting;

/// <summary>A range of keys as a request has it: an empty end means one key, and a zero byte means no end.</summary>
internal readonly record struct KeySpan(ByteString Key, ByteString End)
{
    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    public static KeySpan All => new(Zero, Zero);

    /// <summary>The order of keys.</summary>
    public static Comparer<ByteString> Order { get; } = Comparer<ByteString>.Create(static (one, other) => one.Span.SequenceCompareTo(other.Span));

    public static KeySpan Single(ByteString key) => new(key, ByteString.Empty);

    public static KeySpan Prefix(ByteString prefix) => prefix.IsEmpty ? All : new(prefix, PrefixRange.EndOf(prefix));

    public bool Contains(ByteString key) => End.IsEmpty ? key == Key : Order.Compare(key, Key) >= 0 && (End == Zero || Order.Compare(key, End) < 0);

    /// <summary>The part that is in another range too; null if there is none. Both have an end.</summary>
    public KeySpan? Within(KeySpan other)
    {
        bool endsFirst = other.End == Zero || (End != Zero && Order.Compare(End, other.End) < 0);
        KeySpan common = new(Order.Compare(Key, other.Key) > 0 ? Key : other.Key, endsFirst ? End : other.End);
        return common.Contains(common.Key) ? common : null;
    }

    /// <summary>The smallest range that has this one and another, which does not begin earlier.</summary>
    public KeySpan Through(KeySpan later)
    {
        if (End == Zero || later == this)
            return this;
        ByteString end = later.End.IsEmpty ? ByteString.CopyFrom([.. later.Key.Span, 0]) : later.End;
        return end == Zero || Order.Compare(end, End) > 0 ? new(Key, end) : this;
    }
}
