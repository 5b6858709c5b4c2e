using Google.Protobuf;
using Tenet.Client.Prefixes;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client;

/// <summary>The quota of a prefix, and how much of it is used. Bytes are those of the current versions of the keys.</summary>
public sealed class QuotaStatus
{
    private readonly QuotaFill _fill;
    private readonly ByteString _prefix;

    internal QuotaStatus(QuotaFill fill, KeyPrefix view) => (_fill, _prefix) = (fill, view.Strip(fill.Quota.Prefix));

    /// <summary>The prefix. In a view, it is empty for the quota of the whole view.</summary>
    public ReadOnlyMemory<byte> Prefix => _prefix.Memory;

    /// <summary>The prefix, decoded as UTF-8.</summary>
    public string PrefixText => _prefix.ToStringUtf8();

    /// <summary>The limit for the bytes; null for none.</summary>
    public long? BytesMax => _fill.Quota.Bytes > 0 ? _fill.Quota.Bytes : null;

    /// <summary>The limit for the number of keys; null for none.</summary>
    public long? KeysMax => _fill.Quota.Keys > 0 ? _fill.Quota.Keys : null;

    /// <summary>The bytes that are used. Null while the member still counts a new quota; it refuses no write until then.</summary>
    public long? Bytes => _fill.IsCounted ? _fill.Bytes : null;

    /// <summary>The number of keys. Null like <see cref="Bytes"/>.</summary>
    public long? Keys => _fill.IsCounted ? _fill.Keys : null;

    /// <summary>Returns the prefix with its use and limits, for logs and debuggers.</summary>
    public override string ToString() => $"{PrintedBytes.Of(_prefix.Span)}: {Part(Keys, KeysMax, "keys")}, {Part(Bytes, BytesMax, "bytes")}";

    private static string Part(long? used, long? max, string unit) => (used is null ? "?" : $"{used}") + (max is null ? $" {unit}" : $" of {max} {unit}");
}
