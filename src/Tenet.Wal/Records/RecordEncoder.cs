using System.Buffers.Binary;
using System.Numerics;
using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.Foundation.Checksums;
using Tenet.Raft;
using Tenet.Raft.Wire;

namespace Tenet.Wal.Records;

/// <summary>
/// Encodes records into a reusable buffer that is written in one piece. It contains the running checksum, which links each record to all
/// records before it, also across segments (docs/spec/storage.md, 2.3 to 2.5). The buffer always contains complete frames.
/// </summary>
internal sealed class RecordEncoder(uint checksum)
{
    private const int FrameHeaderBytes = sizeof(ulong);
    public const int FrameAlignment = 8;

    // The sizes of type and checksum include their tags. The overhead also counts the tag (1) and the length (5) of the data.
    private const int TypeBytes = 2;
    private const int ChecksumBytesMax = 6;
    private const int OverheadBytesMax = FrameHeaderBytes + TypeBytes + ChecksumBytesMax + 1 + 5 + FrameAlignment;

    private const int KeptBytes = 256 * 1024;
    private const int KeptBytesMax = 4 * 1024 * 1024;

    private byte[] _buffer = LargeArrays.Allocate(KeptBytes);

    /// <summary>The number of bytes to write.</summary>
    public int Length { get; private set; }

    /// <summary>The running checksum after the last record.</summary>
    public uint Checksum { get; private set; } = checksum;

    /// <summary>The bytes to write.</summary>
    public ReadOnlySpan<byte> Bytes => _buffer.AsSpan(0, Length);

    /// <summary>Empties the buffer after its bytes were written.</summary>
    public void Clear()
    {
        Length = 0;
        if (_buffer.Length > KeptBytesMax)
            _buffer = LargeArrays.Allocate(KeptBytes);
    }

    public void Append(in Entry entry)
    {
        int size = RaftCodec.SizeOf(entry);
        RaftCodec.Write(entry, Reserve(size));
        Finish(RecordType.Entry, size);
    }

    public void Append(in HardState state)
    {
        int size = RaftCodec.SizeOf(state);
        RaftCodec.Write(state, Reserve(size));
        Finish(RecordType.State, size);
    }

    public void Append(WalSnapshot snapshot)
    {
        int size = SnapshotRecord.SizeOf(snapshot);
        SnapshotRecord.Write(snapshot, Reserve(size));
        Finish(RecordType.Snapshot, size);
    }

    public void AppendMetadata(ReadOnlySpan<byte> metadata)
    {
        metadata.CopyTo(Reserve(metadata.Length));
        Finish(RecordType.Metadata, metadata.Length);
    }

    /// <summary>Appends the first record of a segment: the checksum with which it starts.</summary>
    public void AppendChecksum()
    {
        Reserve(0);
        Span<byte> record = _buffer.AsSpan(Length + FrameHeaderBytes);
        Frame(WriteTypeAndChecksum(record, RecordType.Checksum));
    }

    /// <summary>Gets the frame header: the length of the record and of the padding after it (docs/spec/storage.md, 2.3).</summary>
    public static ulong FrameHeader(int recordBytes)
    {
        int padding = Aligned(recordBytes) - recordBytes;
        return padding == 0 ? (uint)recordBytes : (uint)recordBytes | (0x80UL | (uint)padding) << 56;
    }

    /// <summary>The maximum size of the checksum and metadata records together. Any further record has at least 16 bytes.</summary>
    public static long HeaderBytesMax(int metadataBytes)
    {
        int metadataRecord = TypeBytes + ChecksumBytesMax + 1 + Varint.SizeOf((uint)metadataBytes) + metadataBytes;
        return FrameHeaderBytes + FrameAlignment + FrameHeaderBytes + Aligned(metadataRecord);
    }

    /// <summary>Gets space for the data of the next record. Its position leaves space for the longest checksum before it.</summary>
    private Span<byte> Reserve(int size)
    {
        long needed = (long)Length + OverheadBytesMax + size;
        if (needed > _buffer.Length)
            LargeArrays.Grow(ref _buffer, checked((int)BitOperations.RoundUpToPowerOf2((ulong)needed)));
        return _buffer.AsSpan(Length + FrameHeaderBytes + TypeBytes + ChecksumBytesMax + 1 + Varint.SizeOf((uint)size), size);
    }

    /// <summary>Writes the other fields of the record around the data from <see cref="Reserve"/>.</summary>
    private void Finish(RecordType type, int size)
    {
        int lengthBytes = Varint.SizeOf((uint)size);
        Span<byte> record = _buffer.AsSpan(Length + FrameHeaderBytes);
        Span<byte> data = record.Slice(TypeBytes + ChecksumBytesMax + 1 + lengthBytes, size);
        Checksum = Crc32C.Update(Checksum, data);
        int position = WriteTypeAndChecksum(record, type);

        // One checksum in sixteen is shorter than the reserved space.
        if (position < TypeBytes + ChecksumBytesMax)
            data.CopyTo(record[(position + 1 + lengthBytes)..]);
        record[position++] = 3 << 3 | 2;
        position += Varint.Write(record[position..], (uint)size);
        Frame(position + size);
    }

    private int WriteTypeAndChecksum(Span<byte> record, RecordType type)
    {
        record[0] = 1 << 3;
        record[1] = (byte)type;
        record[2] = 2 << 3;
        return 3 + Varint.Write(record[3..], Checksum);
    }

    private void Frame(int recordBytes)
    {
        int padding = Aligned(recordBytes) - recordBytes;
        BinaryPrimitives.WriteUInt64LittleEndian(_buffer.AsSpan(Length), FrameHeader(recordBytes));
        _buffer.AsSpan(Length + FrameHeaderBytes + recordBytes, padding).Clear();
        Length += FrameHeaderBytes + recordBytes + padding;
        Invariant.That(Length % FrameAlignment == 0, $"a frame ends at byte {Length} of the buffer");
    }

    private static int Aligned(int bytes) => (bytes + FrameAlignment - 1) & -FrameAlignment;
}
