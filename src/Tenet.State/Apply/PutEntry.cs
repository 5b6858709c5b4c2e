using Google.Protobuf;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Apply;

/// <summary>
/// Encodes and decodes the most frequent entry: a replicated put without a user. The bytes are the same as those of the generated code for
/// InternalRaftRequest, which examines thirty fields and copies key and value when reading.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PutEntry
{
    private const ulong PutTag = (4 << 3) | 2;
    private const ulong HeaderTag = (100 << 3) | 2;
    private const ulong IdTag = 1 << 3;
    private const ulong KeyTag = (1 << 3) | 2;
    private const ulong ValueTag = (2 << 3) | 2;
    private const ulong LeaseTag = 3 << 3;

    /// <summary>Encodes a put.</summary>
    /// <param name="put">The put request.</param>
    /// <param name="header">The header with the request ID.</param>
    /// <param name="bytesMax">The maximum size in bytes.</param>
    /// <returns>The entry's data; null if it would exceed <paramref name="bytesMax"/>.</returns>
    public static byte[]? Encode(PutRequest put, RequestHeader header, long bytesMax) => Encode(put, header, bytesMax, noteBytes: 0);

    /// <summary>Encodes a put, and leaves <paramref name="noteBytes"/> bytes at the end that do not count against the maximum.</summary>
    internal static byte[]? Encode(PutRequest put, RequestHeader header, long bytesMax, int noteBytes)
    {
        int putLength = put.CalculateSize();
        int headerLength = header.CalculateSize();
        long size = SizeOf(PutTag, putLength) + SizeOf(HeaderTag, headerLength);
        if (size > bytesMax)
            return null;
        byte[] data = LargeArrays.AllocateDirty((int)size + noteBytes);
        int at = Write(data, 0, PutTag, put, putLength);
        Write(data, at, HeaderTag, header, headerLength);
        return data;
    }

    /// <summary>Decodes such an entry. Key and value of the request refer to <paramref name="data"/>, which must not change.</summary>
    /// <returns>The request; null if the entry is of another kind or contains anything else.</returns>
    public static InternalRaftRequest? Read(ReadOnlyMemory<byte> data)
    {
        PutRequest? put = null;
        RequestHeader? header = null;
        for (ProtobufReader fields = new(data.Span); !fields.IsAtEnd;)
        {
            if (!fields.Next())
                return null;
            if (fields.Tag == PutTag && put is null)
                put = ReadPut(data[fields.Range]);
            else if (fields.Tag == HeaderTag && header is null)
                header = ReadHeader(fields.Bytes);
            else if (fields.Tag is not (AuthorNote.Tag or WriteNote.Tag))
                return null;
            if (put is null)
                return null;
        }

        return put is null || header is null ? null : new InternalRaftRequest { Put = put, Header = header };
    }

    private static PutRequest? ReadPut(ReadOnlyMemory<byte> data)
    {
        PutRequest put = new();
        ProtobufReader fields = new(data.Span);
        while (fields.Next())
        {
            if (fields.Tag == KeyTag)
                put.Key = UnsafeByteOperations.UnsafeWrap(data[fields.Range]);
            else if (fields.Tag == ValueTag)
                put.Value = UnsafeByteOperations.UnsafeWrap(data[fields.Range]);
            else if (fields.Tag == LeaseTag)
                put.Lease = (long)fields.Number;
            else
                return null;
        }

        return fields.IsAtEnd ? put : null;
    }

    private static RequestHeader? ReadHeader(ReadOnlySpan<byte> data)
    {
        int at = 1;
        return data.Length > 1 && data[0] == IdTag && Varint.TryRead(data, ref at, out ulong id) && at == data.Length ? new RequestHeader { ID = id } : null;
    }

    private static long SizeOf(ulong tag, int length) => Varint.SizeOf(tag) + Varint.SizeOf((ulong)length) + (long)length;

    private static int Write(Span<byte> data, int at, ulong tag, IMessage message, int length)
    {
        at += Varint.Write(data[at..], tag);
        at += Varint.Write(data[at..], (ulong)length);
        message.WriteTo(data.Slice(at, length));
        return at + length;
    }
}
