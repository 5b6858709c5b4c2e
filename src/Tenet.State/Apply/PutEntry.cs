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
        byte[] data = LargeArrays.Allocate((int)size + noteBytes);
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
        for (int at = 0; at < data.Length;)
        {
            if (!TryReadPart(data, ref at, out ulong tag, out ReadOnlyMemory<byte> part))
                return null;
            if (tag == PutTag && put is null)
                put = ReadPut(part);
            else if (tag == HeaderTag && header is null)
                header = ReadHeader(part.Span);
            else if (tag != AuthorNote.Tag)
                return null;
            if (put is null)
                return null;
        }

        return put is null || header is null ? null : new InternalRaftRequest { Put = put, Header = header };
    }

    private static PutRequest? ReadPut(ReadOnlyMemory<byte> data)
    {
        PutRequest put = new();
        for (int at = 0; at < data.Length;)
        {
            if (data.Span[at] == LeaseTag)
            {
                at++;
                if (!Varint.TryRead(data.Span, ref at, out ulong lease))
                    return null;
                put.Lease = (long)lease;
                continue;
            }

            if (!TryReadPart(data, ref at, out ulong tag, out ReadOnlyMemory<byte> part))
                return null;
            if (tag == KeyTag)
                put.Key = UnsafeByteOperations.UnsafeWrap(part);
            else if (tag == ValueTag)
                put.Value = UnsafeByteOperations.UnsafeWrap(part);
            else
                return null;
        }

        return put;
    }

    private static RequestHeader? ReadHeader(ReadOnlySpan<byte> data)
    {
        int at = 1;
        return data.Length > 1 && data[0] == IdTag && Varint.TryRead(data, ref at, out ulong id) && at == data.Length ? new RequestHeader { ID = id } : null;
    }

    private static bool TryReadPart(ReadOnlyMemory<byte> data, ref int at, out ulong tag, out ReadOnlyMemory<byte> part)
    {
        part = default;
        ReadOnlySpan<byte> bytes = data.Span;
        if (!Varint.TryRead(bytes, ref at, out tag) || (tag & 7) != 2 || !Varint.TryRead(bytes, ref at, out ulong length) || length > (ulong)(bytes.Length - at))
            return false;
        part = data.Slice(at, (int)length);
        at += (int)length;
        return true;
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
