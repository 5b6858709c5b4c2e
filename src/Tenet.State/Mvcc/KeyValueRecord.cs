using Tenet.Foundation.Binary;

namespace Tenet.State.Mvcc;

/// <summary>
/// The canonical encoding of mvccpb.KeyValue, which is what is stored and hashed: fields ascending, zeros left out, shortest varints
/// (docs/spec/storage.md, 5.2).
/// </summary>
internal static class KeyValueRecord
{
    private const byte KeyTag = 0x0a;
    private const byte CreateTag = 0x10;
    private const byte ModTag = 0x18;
    private const byte VersionTag = 0x20;
    private const byte ValueTag = 0x2a;
    private const byte LeaseTag = 0x30;

    public static int SizeOf(in KeyValueFields fields) =>
        SizeOfBytes(fields.Key.Length) + SizeOfNumber(fields.CreateRevision) + SizeOfNumber(fields.ModRevision) + SizeOfNumber(fields.Version)
        + SizeOfBytes(fields.Value.Length) + SizeOfNumber(fields.Lease);

    /// <summary>Encodes into a span of exactly <see cref="SizeOf"/> bytes.</summary>
    public static void Write(Span<byte> target, in KeyValueFields fields)
    {
        int at = WriteBytes(target, 0, KeyTag, fields.Key);
        at = WriteNumber(target, at, CreateTag, fields.CreateRevision);
        at = WriteNumber(target, at, ModTag, fields.ModRevision);
        at = WriteNumber(target, at, VersionTag, fields.Version);
        at = WriteBytes(target, at, ValueTag, fields.Value);
        WriteNumber(target, at, LeaseTag, fields.Lease);
    }

    public static byte[] Encode(in KeyValueFields fields)
    {
        byte[] record = LargeArrays.AllocateDirty(SizeOf(fields));
        Write(record, fields);
        return record;
    }

    /// <summary>
    /// The KeyValue of a deletion's event: key and mod_revision. Its first <paramref name="storedLength"/> bytes are the record that is
    /// stored, which holds the key only.
    /// </summary>
    public static byte[] EncodeDeletion(ReadOnlySpan<byte> key, long modRevision, out int storedLength)
    {
        storedLength = SizeOfBytes(key.Length);
        return Encode(new KeyValueFields { Key = key, ModRevision = modRevision });
    }

    /// <summary>Gets the offset of the key's bytes in a record with a key.</summary>
    public static int KeyOffset(int keyLength) => keyLength == 0 ? 0 : 1 + Varint.SizeOf((ulong)keyLength);

    /// <summary>Gets the number of bytes that follow the value in a record.</summary>
    public static int BytesAfterValue(long lease) => SizeOfNumber(lease);

    /// <summary>Decodes a record; false if it is malformed. Unknown fields are skipped.</summary>
    public static bool TryRead(ReadOnlySpan<byte> record, out KeyValueFields fields)
    {
        fields = default;
        ProtobufReader reader = new(record);
        while (reader.Next())
        {
            switch (reader.Tag)
            {
                case KeyTag:
                    fields.Key = reader.Bytes;
                    break;
                case CreateTag:
                    fields.CreateRevision = (long)reader.Number;
                    break;
                case ModTag:
                    fields.ModRevision = (long)reader.Number;
                    break;
                case VersionTag:
                    fields.Version = (long)reader.Number;
                    break;
                case ValueTag:
                    fields.Value = reader.Bytes;
                    break;
                case LeaseTag:
                    fields.Lease = (long)reader.Number;
                    break;
                case < LeaseTag + 8:
                    // A known field of another wire type.
                    return false;
            }
        }

        return reader.IsAtEnd;
    }

    private static int SizeOfBytes(int length) => length == 0 ? 0 : 1 + Varint.SizeOf((ulong)length) + length;

    private static int SizeOfNumber(long number) => number == 0 ? 0 : 1 + Varint.SizeOf((ulong)number);

    private static int WriteBytes(Span<byte> target, int at, byte tag, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return at;
        target[at++] = tag;
        at += Varint.Write(target[at..], (ulong)bytes.Length);
        bytes.CopyTo(target[at..]);
        return at + bytes.Length;
    }

    private static int WriteNumber(Span<byte> target, int at, byte tag, long number)
    {
        if (number == 0)
            return at;
        target[at++] = tag;
        return at + Varint.Write(target[at..], (ulong)number);
    }
}

/// <summary>The fields of a record. Those of a decoded one refer to its bytes.</summary>
internal ref struct KeyValueFields
{
    public ReadOnlySpan<byte> Key;
    public ReadOnlySpan<byte> Value;
    public long CreateRevision;
    public long ModRevision;
    public long Version;
    public long Lease;
}
