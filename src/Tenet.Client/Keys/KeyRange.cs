using Google.Protobuf;
using Tenet.Protocol.Wire;

namespace Tenet.Client;

/// <summary>A key or a range of keys.</summary>
public readonly record struct KeyRange
{
    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    private KeyRange(ByteString key, ByteString end) => (Key, End) = (key, end);

    /// <summary>All keys.</summary>
    public static KeyRange All { get; } = new(Zero, Zero);

    /// <summary>The first key; etcd's <c>key</c>.</summary>
    internal ByteString Key { get; }

    /// <summary>etcd's <c>range_end</c>: empty for a single key, a zero byte for no upper limit.</summary>
    internal ByteString End { get; }

    /// <summary>A single key.</summary>
    public static KeyRange Single(string key) => new(Bytes.Of(key), ByteString.Empty);

    /// <inheritdoc cref="Single(string)"/>
    public static KeyRange Single(ReadOnlyMemory<byte> key) => new(Bytes.Of(key), ByteString.Empty);

    /// <summary>All keys with a prefix.</summary>
    public static KeyRange Prefix(string prefix) => Prefix(Bytes.Of(prefix));

    /// <inheritdoc cref="Prefix(string)"/>
    public static KeyRange Prefix(ReadOnlyMemory<byte> prefix) => Prefix(Bytes.Of(prefix));

    /// <summary>A key and all keys after it.</summary>
    public static KeyRange From(string key) => new(NotEmpty(Bytes.Of(key)), Zero);

    /// <inheritdoc cref="From(string)"/>
    public static KeyRange From(ReadOnlyMemory<byte> key) => new(NotEmpty(Bytes.Of(key)), Zero);

    /// <summary>The keys from <paramref name="from"/> (inclusive) to <paramref name="to"/> (exclusive).</summary>
    public static KeyRange Between(string from, string to) => new(NotEmpty(Bytes.Of(from)), NotEmpty(Bytes.Of(to)));

    /// <inheritdoc cref="Between(string, string)"/>
    public static KeyRange Between(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => new(NotEmpty(Bytes.Of(from)), NotEmpty(Bytes.Of(to)));

    /// <summary>Returns <c>key</c>, <c>prefix*</c>, <c>[from, to)</c>, <c>[from, …)</c> or <c>*</c>, for logs and debuggers.</summary>
    public override string ToString()
    {
        string from = PrintedBytes.Of(Key.Span);
        if (End.IsEmpty)
            return from;
        if (this == All)
            return "*";
        if (this == Prefix(Key))
            return from + "*";
        return End == Zero ? $"[{from}, …)" : $"[{from}, {PrintedBytes.Of(End.Span)})";
    }

    /// <summary>Gets the rest of this range after one of its keys.</summary>
    internal KeyRange After(ByteString key)
    {
        byte[] next = new byte[key.Length + 1];
        key.Span.CopyTo(next);
        return new KeyRange(UnsafeByteOperations.UnsafeWrap(next), End);
    }

    /// <summary>Gets the part of this range before one of its keys, which must not be its first.</summary>
    internal KeyRange Before(ByteString key) => new(Key, key);

    internal static KeyRange Prefix(ByteString prefix) => prefix.IsEmpty ? All : new KeyRange(prefix, PrefixRange.EndOf(prefix));

    private static ByteString NotEmpty(ByteString key) => key.IsEmpty ? Zero : key;
}
