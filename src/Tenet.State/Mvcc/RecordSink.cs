using System.Buffers;
using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Mvccpb;

namespace Tenet.State.Mvcc;

/// <summary>Receives the records of a read as a repeated field of a message. It encodes them, or only counts their bytes.</summary>
internal sealed class RecordSink
{
    /// <summary>The bytes that a step reads unless it is told otherwise.</summary>
    public const int StepBytes = ReadLimits.DefaultStepBytes;

    /// <summary>Where the bytes go; null to count them only. A <see cref="ChunkedBuffer"/> gets each record in one piece.</summary>
    public IBufferWriter<byte>? Output { get; set; }

    /// <summary>The tag of the field.</summary>
    public byte Tag { get; set; }

    /// <summary>A step ends when it has added this many bytes.</summary>
    public long StepBytesMax { get; set; } = StepBytes;

    public long Length { get; private set; }

    /// <summary>The size of the largest record, with its tag and length.</summary>
    public int Largest { get; private set; }

    /// <summary>Parses the records in a buffer that a sink has filled.</summary>
    public static void Parse(ChunkedBuffer records, ICollection<KeyValue> into)
    {
        for (int i = 0; i < records.Pieces; i++)
        {
            ReadOnlySpan<byte> piece = records.Piece(i);
            for (int at = 0; at < piece.Length;)
            {
                bool readable = Varint.TryRead(piece, ref at, out _) & Varint.TryRead(piece, ref at, out ulong length);
                Invariant.That(readable, $"a buffer of records holds bytes that no sink has written");
                into.Add(KeyValue.Parser.ParseChecked(piece.Slice(at, (int)length)));
                at += (int)length;
            }
        }
    }

    /// <summary>Adds a stored record.</summary>
    public void Add(ReadOnlySpan<byte> record)
    {
        int size = Count(record.Length);
        if (Output is not { } output)
            return;
        // A large record would need a large array of its own.
        bool isSplit = size > ChunkedBuffer.ChunkMax / 4 && output is not ChunkedBuffer;
        Span<byte> space = output.GetSpan(isSplit ? size - record.Length : size);
        int at = RangeResult.WriteTagged(space, 0, Tag, (ulong)record.Length);
        if (!isSplit)
            record.CopyTo(space[at..]);
        output.Advance(isSplit ? at : size);
        if (isSplit)
            output.Write(record);
    }

    /// <summary>Adds a record that is made of fields.</summary>
    public void Add(in KeyValueFields fields)
    {
        int length = KeyValueRecord.SizeOf(fields);
        int size = Count(length);
        if (Output is not { } output)
            return;
        Span<byte> space = output.GetSpan(size)[..size];
        KeyValueRecord.Write(space[RangeResult.WriteTagged(space, 0, Tag, (ulong)length)..], fields);
        output.Advance(size);
    }

    /// <summary>Adds a message without a tag.</summary>
    public void AddFields(IMessage message)
    {
        int size = message.CalculateSize();
        message.WriteTo(Output!.GetSpan(size)[..size]);
        Output.Advance(size);
        Length += size;
    }

    /// <summary>Adds the tag and the length of a nested message.</summary>
    public void AddHead(byte tag, long length)
    {
        RangeResult.WriteTagged(Output!, tag, (ulong)length);
        Length += 1 + Varint.SizeOf((ulong)length);
    }

    /// <summary>Counts bytes that the caller has written to <see cref="Output"/> itself.</summary>
    public void Added(int bytes)
    {
        Length += bytes;
        Largest = Math.Max(Largest, bytes);
    }

    /// <summary>Counts a record of this length, and returns its size as a field.</summary>
    public int Count(int length)
    {
        int size = 1 + Varint.SizeOf((ulong)length) + length;
        Added(size);
        return size;
    }
}
