using Google.Protobuf;
using Tenet.Client.Prefixes;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client;

/// <summary>The space of the keys below a prefix, or of one key. Bytes are those of the stored records, without the free space of their pages.</summary>
public sealed class PrefixUsage
{
    private readonly SpaceRow _row;
    private readonly ByteString _prefix;
    private readonly bool _knowsHistory;

    internal PrefixUsage(SpaceRow row, KeyPrefix view, bool knowsHistory) => (_row, _prefix, _knowsHistory) = (row, view.Strip(row.Name), knowsHistory);

    /// <summary>The prefix, or the key. One of more than 1,024 bytes is cut.</summary>
    public ReadOnlyMemory<byte> Prefix => _prefix.Memory;

    /// <summary>The prefix, decoded as UTF-8.</summary>
    public string PrefixText => _prefix.ToStringUtf8();

    /// <summary>True if this is one key, and false if it is all keys that begin with the prefix.</summary>
    public bool IsKey => _row.IsKey;

    /// <summary>The number of keys that exist now.</summary>
    public long Keys => _row.Keys;

    /// <summary>The bytes of their current versions. A quota counts the same.</summary>
    public long Bytes => _row.LiveBytes;

    /// <summary>The bytes of older versions and deletions, which a compaction frees. Null from etcd.</summary>
    public long? HistoryBytes => _knowsHistory ? _row.HistoryBytes : null;

    /// <summary>The puts and deletions since the last compaction. Null from etcd.</summary>
    public long? Writes => _knowsHistory ? _row.Writes : null;

    /// <summary>Returns the prefix with its keys and bytes, for logs and debuggers.</summary>
    public override string ToString() => $"{PrintedBytes.Of(_prefix.Span)}: {Keys} keys, {Bytes} bytes";
}
