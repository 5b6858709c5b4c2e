using System.Buffers;
using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Mvcc;

/// <summary>
/// The result of a range request, already encoded as in a RangeResponse: stored records are copied into it without parsing. Dispose it to
/// release its buffers; codecs do that after writing it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RangeResult : IDisposable
{
    internal const byte KvTag = 0x12;
    private const byte HeaderTag = 0x0a;
    private const byte MoreTag = 0x18;
    private const byte CountTag = 0x20;

    private readonly ChunkedBuffer _kvs;

    /// <param name="kvs">The records, as a <see cref="RecordSink"/> writes them. The result owns the buffer.</param>
    internal RangeResult(ChunkedBuffer kvs) => _kvs = kvs;

    /// <summary>The revision of the store when it was read.</summary>
    public long Revision { get; internal set; }

    /// <summary>The number of keys in the range, regardless of limit and filters.</summary>
    public long Count { get; internal set; }

    /// <summary>True if the limit excluded some keys.</summary>
    public bool More { get; internal set; }

    /// <summary>The number of keys and values in the result.</summary>
    public int KvCount { get; internal set; }

    /// <summary>The response header, which the server fills in; null for none.</summary>
    public ResponseHeader? Header { get; set; }

    /// <summary>The encoded size of the response in bytes.</summary>
    public int EncodedLength => checked((int)_kvs.Length) + HeaderLength + (More ? 2 : 0) + (Count == 0 ? 0 : 1 + Varint.SizeOf((ulong)Count));

    private int HeaderLength
    {
        get
        {
            int length = Header?.CalculateSize() ?? 0;
            return Header == null ? 0 : 1 + Varint.SizeOf((ulong)length) + length;
        }
    }

    /// <summary>Writes the response into a span of exactly <see cref="EncodedLength"/> bytes.</summary>
    public void WriteTo(Span<byte> output)
    {
        int at = 0;
        if (Header != null)
        {
            int length = Header.CalculateSize();
            at = WriteTagged(output, at, HeaderTag, (ulong)length);
            Header.WriteTo(output.Slice(at, length));
            at += length;
        }

        for (int i = 0; i < _kvs.Pieces; i++)
        {
            _kvs.Piece(i).CopyTo(output[at..]);
            at += _kvs.Piece(i).Length;
        }

        if (More)
            at = WriteTagged(output, at, MoreTag, 1);
        if (Count != 0)
            WriteTagged(output, at, CountTag, (ulong)Count);
    }

    /// <summary>Writes the response in pieces.</summary>
    public void WriteTo(IBufferWriter<byte> output)
    {
        WriteHeader(output);
        for (int i = 0; i < _kvs.Pieces; i++)
            output.Write(_kvs.Piece(i));
        WriteCounts(output);
    }

    /// <summary>Writes the response and releases the buffers. A writer that can keep them gets them, so large ranges are not copied again.</summary>
    internal void MoveTo(IBufferWriter<byte> output)
    {
        WriteHeader(output);
        _kvs.MoveTo(output);
        WriteCounts(output);
    }

    private void WriteHeader(IBufferWriter<byte> output)
    {
        if (Header != null)
        {
            WriteTagged(output, HeaderTag, (ulong)Header.CalculateSize());
            Header.WriteTo(output);
        }
    }

    private void WriteCounts(IBufferWriter<byte> output)
    {
        if (More)
            WriteTagged(output, MoreTag, 1);
        if (Count != 0)
            WriteTagged(output, CountTag, (ulong)Count);
    }

    /// <summary>Creates the generated message.</summary>
    public RangeResponse ToResponse()
    {
        RangeResponse response = new() { Header = Header, More = More, Count = Count };
        response.Kvs.Capacity = KvCount;
        RecordSink.Parse(_kvs, response.Kvs);
        return response;
    }

    /// <summary>Releases the buffers.</summary>
    public void Dispose() => _kvs.Dispose();

    /// <summary>Takes back a RangeResponse that this member has encoded. Its records are copied without parsing.</summary>
    internal static RangeResult Decode(ReadOnlyMemory<byte> encoded)
    {
        ReadOnlySpan<byte> bytes = encoded.Span;
        RangeResult result = new(new ChunkedBuffer());
        RecordSink records = new() { Output = result._kvs, Tag = KvTag };
        for (int at = 0; at < bytes.Length;)
        {
            byte tag = bytes[at++];
            bool isReadable = Varint.TryRead(bytes, ref at, out ulong number);
            Invariant.That(isReadable && tag is HeaderTag or KvTag or MoreTag or CountTag, $"an encoded range has a field that no range writes");
            switch (tag)
            {
                case HeaderTag:
                    result.Header = ResponseHeader.Parser.ParseFrom(bytes.Slice(at, (int)number));
                    result.Revision = result.Header.Revision;
                    at += (int)number;
                    break;
                case KvTag:
                    records.Add(bytes.Slice(at, (int)number));
                    result.KvCount++;
                    at += (int)number;
                    break;
                case MoreTag:
                    result.More = true;
                    break;
                default:
                    result.Count = (long)number;
                    break;
            }
        }

        return result;
    }

    internal static int WriteTagged(Span<byte> output, int at, byte tag, ulong number)
    {
        output[at++] = tag;
        return at + Varint.Write(output[at..], number);
    }

    internal static void WriteTagged(IBufferWriter<byte> output, byte tag, ulong number)
    {
        Span<byte> bytes = output.GetSpan(11);
        bytes[0] = tag;
        output.Advance(1 + Varint.Write(bytes[1..], number));
    }

    /// <summary>Gets the last key.</summary>
    internal ReadOnlySpan<byte> LastKey()
    {
        ReadOnlySpan<byte> piece = _kvs.Piece(_kvs.Pieces - 1);
        int at = 0;
        ulong length = 0;
        while (at < piece.Length && Varint.TryRead(piece, ref at, out _) && Varint.TryRead(piece, ref at, out length))
            at += (int)length;
        KeyValueRecord.TryRead(piece[^(int)length..], out KeyValueFields fields);
        return fields.Key;
    }
}
