using System.Buffers;
using System.Runtime.InteropServices;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Mvccpb;

namespace Tenet.State.Mvcc;

/// <summary>A change of a key, in the form that watchers receive. Immutable, so that watchers can share it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MvccEvent
{
    /// <summary>A shorter value is copied, which costs less than a record in parts.</summary>
    internal const int SharedValueBytesMin = 1024;

    /// <summary>The encoded KeyValue, without the bytes of <see cref="_shared"/>.</summary>
    private readonly ReadOnlyMemory<byte> _own;

    private SharedValue? _shared;

    internal MvccEvent(bool isDelete, Revision revision, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> keyValue, long createRevision)
    {
        IsDelete = isDelete;
        Revision = revision;
        Key = key;
        _own = keyValue;
        CreateRevision = createRevision;
    }

    /// <summary>True for a deletion, false for a put.</summary>
    public bool IsDelete { get; }

    /// <summary>The revision of the change.</summary>
    public Revision Revision { get; }

    /// <summary>The encoded mvccpb.KeyValue of the event: the stored record of a put; key and mod_revision for a deletion.</summary>
    public ReadOnlyMemory<byte> KeyValue => _shared is null ? _own : (byte[])[.. Head, .. Middle, .. Tail];

    /// <summary>The revision at which the key was created; 0 for a deletion.</summary>
    public long CreateRevision { get; }

    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key { get; }

    /// <summary>True if the put created the key.</summary>
    public bool IsCreate => !IsDelete && CreateRevision == Revision.Main;

    /// <summary>The length of <see cref="KeyValue"/>.</summary>
    internal int Length => _own.Length + (_shared?.Bytes.Length ?? 0);

    private ReadOnlySpan<byte> Head => _own.Span[.._shared!.Offset];

    private ReadOnlySpan<byte> Middle => _shared!.Bytes.Span;

    private ReadOnlySpan<byte> Tail => _own.Span[_shared!.Offset..];

    /// <summary>Decodes <see cref="KeyValue"/>.</summary>
    public KeyValue ToKeyValue() => Protocol.Mvccpb.KeyValue.Parser.ParseFrom(KeyValue.Span);

    /// <summary>Creates the event of a put. The record is canonical: it starts with the key.</summary>
    internal static MvccEvent Put(Revision revision, ReadOnlyMemory<byte> record, int keyLength, long createRevision) =>
        new(false, revision, record.Slice(KeyValueRecord.KeyOffset(keyLength), keyLength), record, createRevision);

    /// <summary>Creates the event of a put whose record is in reusable memory. A watcher may keep the event for any time, so it refers to none of that.</summary>
    /// <param name="revision">The revision of the put.</param>
    /// <param name="record">The record.</param>
    /// <param name="fields">Its fields.</param>
    /// <param name="lastingValue">Its value in memory that never changes; empty if there is no such copy.</param>
    internal static MvccEvent Put(Revision revision, ReadOnlySpan<byte> record, in KeyValueFields fields, ReadOnlyMemory<byte> lastingValue)
    {
        if (!IsWorthSharing(lastingValue))
            return Put(revision, LargeArrays.Copy(record), fields.Key.Length, fields.CreateRevision);

        int end = record.Length - KeyValueRecord.BytesAfterValue(fields.Lease);
        int start = end - lastingValue.Length;
        byte[] own = [.. record[..start], .. record[end..]];
        MvccEvent put = Put(revision, own, fields.Key.Length, fields.CreateRevision);
        put._shared = new SharedValue(lastingValue, start);
        return put;
    }

    /// <summary>Creates the event of a deletion.</summary>
    internal static MvccEvent Deletion(Revision revision, ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> record)
    {
        byte[] keyValue = KeyValueRecord.EncodeDeletion(key, revision.Main, out int storedLength);
        record = keyValue.AsMemory(0, storedLength);
        return new MvccEvent(true, revision, record.Slice(KeyValueRecord.KeyOffset(key.Length), key.Length), keyValue, 0);
    }

    /// <summary>Writes <see cref="KeyValue"/> without joining its parts first.</summary>
    internal void WriteTo(Span<byte> target)
    {
        if (_shared is null)
        {
            _own.Span.CopyTo(target);
            return;
        }

        Head.CopyTo(target);
        Middle.CopyTo(target[Head.Length..]);
        Tail.CopyTo(target[(Head.Length + Middle.Length)..]);
    }

    /// <inheritdoc cref="WriteTo(Span{byte})"/>
    internal void WriteTo(IBufferWriter<byte> output)
    {
        if (_shared is null)
        {
            output.Write(_own.Span);
            return;
        }

        output.Write(Head);
        output.Write(Middle);
        output.Write(Tail);
    }

    /// <summary>A watcher is charged for the event's length. So the value must fill nearly all of the array that it keeps alive.</summary>
    private static bool IsWorthSharing(ReadOnlyMemory<byte> value) =>
        value.Length >= SharedValueBytesMin && MemoryMarshal.TryGetArray(value, out ArraySegment<byte> part) && part.Array!.Length <= value.Length + value.Length / 8;

    /// <summary>A value that stays in the array in which it arrived, and its offset in the KeyValue.</summary>
    private sealed record SharedValue(ReadOnlyMemory<byte> Bytes, int Offset);
}
