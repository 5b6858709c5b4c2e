using Tenet.Foundation.Binary;

namespace Tenet.Protocol.Values;

/// <summary>Recognizes what an API server has stored. This needs no names of fields, and takes any bytes.</summary>
internal static class KubernetesObjects
{
    /// <summary>An envelope follows. Its field 1 has apiVersion and kind, and its field 2 the object.</summary>
    public static ReadOnlySpan<byte> ProtobufMark => "k8s\0"u8;

    public static ReadOnlySpan<byte> EncryptionMark => "k8s:enc:"u8;

    private static ReadOnlySpan<byte> CborMark => [0xd9, 0xd9, 0xf7];

    /// <summary>Whether an API server has stored this value, below any root.</summary>
    public static bool IsObject(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        value.StartsWith(ProtobufMark) || value.StartsWith(EncryptionMark) || IsCbor(value) || IsStoredJson(key, value);

    public static bool IsCbor(ReadOnlySpan<byte> value) => !CborMetadata(value, "uid"u8).IsEmpty;

    /// <summary>Whether an object is known to have a deletionTimestamp. That is never known of an encrypted one.</summary>
    public static bool IsTerminating(ReadOnlySpan<byte> value)
    {
        const int Content = 2, Metadata = 1, DeletionTimestamp = 9;
        if (value.StartsWith(ProtobufMark))
            return !ProtobufReader.Find(value[ProtobufMark.Length..], Content, Metadata, DeletionTimestamp).IsEmpty;
        if (value.StartsWith(CborMark))
            return CborMetadata(value, "deletionTimestamp"u8) is [not CborFields.Null, ..];
        return !JsonFields.Text(JsonFields.Find(value, "metadata"u8), "deletionTimestamp"u8).IsEmpty;
    }

    private static ReadOnlySpan<byte> CborMetadata(ReadOnlySpan<byte> value, ReadOnlySpan<byte> name) =>
        value.StartsWith(CborMark) ? CborFields.Find(CborFields.Find(value[CborMark.Length..], "metadata"u8), name) : [];

    /// <summary>A manifest has no uid, and the output of kubectl has a resourceVersion. The API server stores the first and not the second.</summary>
    private static bool IsStoredJson(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!value.StartsWith("{\""u8) || value.IndexOf("\"apiVersion\":"u8) < 0)
            return false;
        ReadOnlySpan<byte> metadata = JsonFields.Find(value, "metadata"u8);
        return !JsonFields.Text(metadata, "uid"u8).IsEmpty
            && JsonFields.Text(metadata, "resourceVersion"u8).IsEmpty
            && JsonFields.Text(metadata, "name"u8).SequenceEqual(key[(key.LastIndexOf((byte)'/') + 1)..]);
    }
}
