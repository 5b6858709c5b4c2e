using System.Buffers.Binary;
using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.Foundation.Checksums;
using Tenet.Wal.Segments;

namespace Tenet.Wal.Records;

/// <summary>
/// Reads the records of segments in order and verifies the running checksum. Checksum records are used and not returned
/// (docs/spec/storage.md, 2.5 and 2.9). Damage that a power failure can cause ends the reading as torn, any other damage throws.
/// </summary>
/// <remarks>
/// Segments are read in large blocks, and records are decoded in place. A block for which <see cref="KeepData"/> was called is never
/// reused, so entries can keep slices of it; it is freed with the last of them.
/// </remarks>
internal sealed class RecordReader(IReadOnlyList<Segment> segments)
{
    private const int PieceBytes = 1 << 20;
    private const int FrameHeaderBytes = sizeof(ulong);
    private const int SectorBytes = 512;

    // Type, checksum, and the tag and length of the data.
    private const int RecordHeaderBytesMax = 14;

    private int _current;
    private byte[] _piece = [];
    private bool _pieceIsKept;
    private bool _isChained;

    // The bytes of the block that are not decoded yet. They start at Offset in the segment.
    private int _start;
    private int _end;

    /// <summary>The reason why <see cref="Next"/> returned false.</summary>
    public ReadEnd End { get; private set; }

    /// <summary>The problem with the incomplete record.</summary>
    public string TornBecause { get; private set; } = "";

    /// <summary>The segment being read, or the last one.</summary>
    public Segment Segment => segments[_current];

    /// <summary>True if that is the last segment.</summary>
    public bool IsLastSegment => _current == segments.Count - 1;

    /// <summary>The end of the last valid record in this segment.</summary>
    public long Offset { get; private set; }

    /// <summary>The running checksum after the last valid record.</summary>
    public uint Checksum { get; private set; }

    /// <summary>
    /// Keeps the data of the last returned record valid permanently, instead of until the next call of <see cref="Next"/>.
    /// </summary>
    public void KeepData() => _pieceIsKept = true;

    /// <summary>Reads the next record.</summary>
    /// <exception cref="CorruptionException">Durable data has changed.</exception>
    public bool Next(out Record record)
    {
        record = default;
        while (End == ReadEnd.None)
        {
            int available = Fill(FrameHeaderBytes);
            ulong header = available < FrameHeaderBytes ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(_piece.AsSpan(_start));
            if (available is > 0 and < FrameHeaderBytes)
                return Torn($"{available} bytes of a frame header");
            if (header == 0)
            {
                ThrowIfHeaderVanished();
                EndSegment();
                continue;
            }

            if (TryRead(header, out record) && record.Type != RecordType.Checksum)
                return true;
        }

        return false;
    }

    /// <summary>Refuses an incomplete record before the last segment, which a power failure cannot have caused.</summary>
    public void ThrowIfTornEarly()
    {
        if (End == ReadEnd.Torn && !IsLastSegment)
            throw new CorruptionException(Segment.Path, Offset, "a whole record", $"{TornBecause} (unexpected EOF)");
    }

    private bool TryRead(ulong header, out Record record)
    {
        record = default;
        long recordBytes = (long)(header & 0x00ff_ffff_ffff_ffff);
        int padding = (long)header < 0 ? (int)(header >> 56) & 7 : 0;
        long left = Segment.Length - Offset - FrameHeaderBytes;
        if (recordBytes + padding > left)
        {
            int ready = Fill(FrameHeaderBytes + RecordHeaderBytesMax);
            ThrowIfLengthIsWrong(_piece.AsSpan(_start, ready)[FrameHeaderBytes..], recordBytes);
            return Torn($"a record of {recordBytes} bytes with {left} left in the file (max entry size limit exceeded)");
        }

        int bodyBytes = checked((int)(recordBytes + padding));
        if (Fill(FrameHeaderBytes + bodyBytes) < FrameHeaderBytes + bodyBytes)
            return Torn("a record that the file ends in");

        ReadOnlyMemory<byte> body = _piece.AsMemory(_start + FrameHeaderBytes, bodyBytes);
        string? malformed = Parse(body.Span[..(int)recordBytes], out RecordType type, out uint checksum, out Range data);
        if (malformed is not null)
            return Damaged(body.Span, recordBytes, "a record", malformed);

        record = new Record(type, body[data], Segment.Path, Offset);
        if (type == RecordType.Checksum)
        {
            // There is no previous checksum to compare at the start.
            if (_isChained && Checksum != checksum)
                throw record.Corrupt($"a segment that continues checksum {Checksum:x8}", $"{checksum:x8} (walpb: crc mismatch)");
            Checksum = checksum;
            _isChained = true;
        }
        else
        {
            uint computed = Crc32C.Update(Checksum, record.Data.Span);
            if (computed != checksum)
                return Damaged(body.Span, recordBytes, $"checksum {checksum:x8}", $"{computed:x8} (walpb: crc mismatch)");
            Checksum = computed;
        }

        ulong canonical = RecordEncoder.FrameHeader((int)recordBytes);
        if (header != canonical)
            throw record.Corrupt($"frame header {canonical:x16}", $"{header:x16}");
        _start += FrameHeaderBytes + bodyBytes;
        Offset += FrameHeaderBytes + bodyBytes;
        return true;
    }

    /// <returns>The problem with the bytes; null if there is none.</returns>
    private static string? Parse(ReadOnlySpan<byte> bytes, out RecordType type, out uint checksum, out Range data)
    {
        ulong typeNumber = 0;
        type = default;
        checksum = 0;
        data = ..0;
        bool hasChecksum = false;
        bool hasData = false;
        ProtobufReader fields = new(bytes);
        while (fields.Next())
        {
            switch (fields.Field)
            {
                case 1 when fields.HoldsNumber:
                    typeNumber = fields.Number;
                    break;
                case 2 when fields.HoldsNumber && fields.Number <= uint.MaxValue:
                    checksum = (uint)fields.Number;
                    hasChecksum = true;
                    break;
                case 3 when fields.HoldsBytes:
                    data = fields.Range;
                    hasData = true;
                    break;
                case <= 3 when fields.HoldsNumber || fields.HoldsBytes:
                    return $"proto: wrong wireType for field {fields.Field}";
            }
        }

        if (fields.Malformed is not null)
            return fields.Malformed;
        if (typeNumber is < (ulong)RecordType.Metadata or > (ulong)RecordType.Snapshot)
            return $"unexpected block type {typeNumber}";
        type = (RecordType)(int)typeNumber;
        if (!hasChecksum)
            return "a record without checksum";

        // The checksum does not cover the type. A flipped bit in it is detected here.
        return hasData == (type == RecordType.Checksum) ? $"a record of type {type} {(hasData ? "with" : "without")} data" : null;
    }

    /// <summary>
    /// Decides whether a damaged record is torn: a whole sector of it is zero because it was never written. Only the last segment can
    /// contain such a record, because all others were synced before the next one got its name. A sector with nothing but padding proves
    /// nothing: without it the record would be complete.
    /// </summary>
    private bool Damaged(ReadOnlySpan<byte> body, long recordBytes, string expected, string found)
    {
        if (!IsLastSegment || !HasZeroSector(body, recordBytes, Offset + FrameHeaderBytes))
            throw new CorruptionException(Segment.Path, Offset, expected, found);
        ThrowIfLengthIsWrong(body, recordBytes);
        return Torn($"{found} with a sector of zeros");
    }

    private static bool HasZeroSector(ReadOnlySpan<byte> body, long recordBytes, long fileOffset)
    {
        // An empty record consists only of padding.
        for (long at = 0; at < Math.Max(recordBytes, 1) && !body.IsEmpty;)
        {
            int count = Math.Min(body.Length, SectorBytes - (int)((fileOffset + at) % SectorBytes));
            if (!body[..count].ContainsAnyExcept((byte)0))
                return true;
            body = body[count..];
            at += count;
        }

        return false;
    }

    /// <summary>
    /// A length of zero means the end of the log, or a sector that was not written. In both cases the rest of the sector is zero too,
    /// because sectors are written as a whole. Otherwise the length was damaged, and ending here would lose the records after it.
    /// </summary>
    private void ThrowIfHeaderVanished()
    {
        int rest = (int)Math.Min(SectorBytes - Offset % SectorBytes, Segment.Length - Offset);
        int ready = Math.Min(rest, Fill(rest));
        ReadOnlySpan<byte> sector = _piece.AsSpan(_start, ready);
        int found = sector.IndexOfAnyExcept((byte)0);
        if (found >= 0)
            throw new CorruptionException(Segment.Path, Offset, "zeros to the end of the sector", $"byte {sector[found]:x2} at {Offset + found}");
    }

    /// <summary>
    /// Compares the two lengths of a record. If they differ, the one in the frame header is damaged, which a torn write cannot cause,
    /// because the header lies within one sector. A zero byte may be the start of a sector that was not written, and proves nothing.
    /// </summary>
    private void ThrowIfLengthIsWrong(ReadOnlySpan<byte> record, long recordBytes)
    {
        if (record.Length < 4 || record[0] != 1 << 3 || record[1] is < (int)RecordType.Metadata or > (int)RecordType.Snapshot || record[2] != 2 << 3)
            return;
        int position = 3;
        if (!TryNonZeroVarint(record, ref position, out _))
            return;
        long bytes = position;
        if (record[1] != (int)RecordType.Checksum)
        {
            if (position >= record.Length || record[position++] != (3 << 3 | 2) || !TryNonZeroVarint(record, ref position, out ulong data))
                return;
            bytes = position + (long)data;
        }

        if (bytes != recordBytes)
            throw new CorruptionException(Segment.Path, Offset, $"a frame of {bytes} bytes, as its record says", $"{recordBytes} bytes");
    }

    /// <summary>Reads a number of at most 32 bits without a zero byte.</summary>
    private static bool TryNonZeroVarint(ReadOnlySpan<byte> bytes, ref int position, out ulong value)
    {
        int start = position;
        return Varint.TryRead(bytes, ref position, out value) && position - start <= Varint.SizeOf(uint.MaxValue) && !bytes[start..position].Contains((byte)0);
    }

    private bool Torn(string reason)
    {
        TornBecause = reason;
        End = ReadEnd.Torn;
        return false;
    }

    private void EndSegment()
    {
        if (IsLastSegment)
        {
            End = ReadEnd.Finished;
            return;
        }

        _current++;
        Offset = 0;
        _start = _end = 0;
    }

    /// <summary>Reads until this number of bytes from <see cref="Offset"/> on is available, or the segment ends.</summary>
    /// <returns>The number of available bytes.</returns>
    private int Fill(int needed)
    {
        int ready = _end - _start;
        long left = Segment.Length - Offset;
        if (ready >= needed || ready >= left)
            return ready;

        int size = (int)Math.Min(left, Math.Max(needed, PieceBytes));
        byte[] piece = _pieceIsKept || _piece.Length < size ? GC.AllocateUninitializedArray<byte>(size) : _piece;
        _piece.AsSpan(_start, ready).CopyTo(piece);
        int read = Read(piece.AsSpan(ready, size - ready), Offset + ready);
        if (piece != _piece)
            _pieceIsKept = false;
        _piece = piece;
        _start = 0;
        _end = ready + read;
        return _end;
    }

    /// <summary>Reads from the file. A read error is reported as corruption, because the data is lost either way.</summary>
    private int Read(Span<byte> piece, long offset)
    {
        try
        {
            return Segment.File.Read(piece, offset);
        }
        catch (IOException failure)
        {
            throw new CorruptionException(Segment.Path, offset, "data that can be read", failure.Message);
        }
    }
}

/// <summary>The reason why reading ended.</summary>
internal enum ReadEnd
{
    /// <summary>Reading has not ended.</summary>
    None,

    /// <summary>All segments were read.</summary>
    Finished,

    /// <summary>A record is incomplete, as after a power failure during a write (etcd: unexpected EOF).</summary>
    Torn,
}
