using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>
/// Neighbouring rows of the <see cref="RecordTable"/>, packed. Each column has as many bytes as its largest value needs, so a row usually takes 7 or
/// 8. A block never changes.
/// </summary>
internal sealed class RecordBlock
{
    public const int RowsMax = 256;

    /// <summary>This object, the header of its array, and its node in the list of blocks.</summary>
    private const int OverheadBytes = 160;

    private readonly byte[] _rows;
    private readonly long _firstMain;
    private readonly byte _mainWidth;
    private readonly byte _subWidth;
    private readonly byte _sizeWidth;

    /// <param name="rows">From one to <see cref="RowsMax"/> rows, ascending.</param>
    public RecordBlock(ReadOnlySpan<RecordRow> rows)
    {
        (long subs, long sizes) = (0, 0);
        foreach (ref readonly RecordRow row in rows)
        {
            subs |= row.Revision.Sub;
            sizes |= SizeOf(row);
            Run = Run.Then(row.Run);
        }

        Count = rows.Length;
        _firstMain = rows[0].Revision.Main;
        (_mainWidth, _subWidth, _sizeWidth) = (WidthOf(rows[^1].Revision.Main - _firstMain), WidthOf(subs), WidthOf(sizes));

        // Each field is read and written as eight bytes, so the last one needs padding.
        _rows = new byte[Count * RowWidth + sizeof(uint)];
        int at = 0;
        foreach (ref readonly RecordRow row in rows)
        {
            Write(ref at, row.Revision.Main - _firstMain, _mainWidth);
            Write(ref at, row.Revision.Sub, _subWidth);
            Write(ref at, SizeOf(row), _sizeWidth);
            Write(ref at, row.Checksum, sizeof(uint));
        }
    }

    public int Count { get; }

    /// <summary>All records of the block, one after the other.</summary>
    public RunChecksum Run { get; }

    public Revision First => RevisionAt(0);

    public Revision Last => RevisionAt(Count - 1);

    /// <summary>About its memory.</summary>
    public int Bytes => _rows.Length + OverheadBytes;

    private int RowWidth => _mainWidth + _subWidth + _sizeWidth + sizeof(uint);

    public RecordRow this[int index]
    {
        get
        {
            int at = index * RowWidth + _mainWidth + _subWidth;
            long size = Read(at, _sizeWidth);
            return new RecordRow(new StoredRevision(RevisionAt(index), (size & 1) != 0), (int)(size >> 1), (uint)Read(at + _sizeWidth, sizeof(uint)));
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Revision RevisionAt(int index)
    {
        int at = index * RowWidth;
        return new Revision(_firstMain + Read(at, _mainWidth), Read(at + _mainWidth, _subWidth));
    }

    /// <summary>Gets the index of the first row that is not before a revision.</summary>
    public int LowerBound(Revision revision)
    {
        int low = 0;
        int high = Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (RevisionAt(middle) < revision)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    /// <summary>Adds the rows to a list, except those of some ascending keys.</summary>
    public void CopyTo(List<RecordRow> rows, ReadOnlySpan<StoredRevision> except = default)
    {
        for (int i = 0; i < Count; i++)
        {
            Revision revision = RevisionAt(i);
            while (!except.IsEmpty && except[0].Revision < revision)
                except = except[1..];
            if (except.IsEmpty || except[0].Revision != revision)
                rows.Add(this[i]);
        }
    }

    private static long SizeOf(in RecordRow row) => 2L * row.Length + (row.Key.IsTombstone ? 1 : 0);

    private static byte WidthOf(long value) => (byte)(sizeof(long) - BitOperations.LeadingZeroCount((ulong)value) / 8);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private long Read(int at, int width)
    {
        long word = BinaryPrimitives.ReadInt64LittleEndian(_rows.AsSpan(at));
        return width == sizeof(long) ? word : word & ((1L << (8 * width)) - 1);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Write(ref int at, long value, int width)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_rows.AsSpan(at), value);
        at += width;
    }
}
