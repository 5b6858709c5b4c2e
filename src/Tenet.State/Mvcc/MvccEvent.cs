using Tenet.Protocol.Mvccpb;

namespace Tenet.State.Mvcc;

/// <summary>A change of a key, in the form that watchers receive. Immutable, so that watchers can share it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MvccEvent
{
    internal MvccEvent(bool isDelete, Revision revision, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> keyValue, long createRevision)
    {
        IsDelete = isDelete;
        Revision = revision;
        Key = key;
        KeyValue = keyValue;
        CreateRevision = createRevision;
    }

    /// <summary>True for a deletion, false for a put.</summary>
    public bool IsDelete { get; }

    /// <summary>The revision of the change.</summary>
    public Revision Revision { get; }

    /// <summary>The encoded mvccpb.KeyValue of the event: the stored record of a put; key and mod_revision for a deletion.</summary>
    public ReadOnlyMemory<byte> KeyValue { get; }

    /// <summary>The revision at which the key was created; 0 for a deletion.</summary>
    public long CreateRevision { get; }

    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key { get; }

    /// <summary>True if the put created the key.</summary>
    public bool IsCreate => !IsDelete && CreateRevision == Revision.Main;

    /// <summary>Decodes <see cref="KeyValue"/>.</summary>
    public KeyValue ToKeyValue() => Protocol.Mvccpb.KeyValue.Parser.ParseFrom(KeyValue.Span);

    /// <summary>Creates the event of a put. The record is canonical: it starts with the key.</summary>
    internal static MvccEvent Put(Revision revision, ReadOnlyMemory<byte> record, int keyLength, long createRevision) =>
        new(false, revision, record.Slice(KeyValueRecord.KeyOffset(keyLength), keyLength), record, createRevision);

    /// <summary>Creates the event of a deletion.</summary>
    internal static MvccEvent Deletion(Revision revision, ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> record)
    {
        byte[] keyValue = KeyValueRecord.EncodeDeletion(key, revision.Main, out int storedLength);
        record = keyValue.AsMemory(0, storedLength);
        return new MvccEvent(true, revision, record.Slice(KeyValueRecord.KeyOffset(key.Length), key.Length), keyValue, 0);
    }
}
