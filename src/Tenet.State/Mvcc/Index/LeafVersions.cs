using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// The newest version of each key of a leaf: one row with main revision, sub revision, create revision and version. Each column has as many bytes as
/// its largest number has needed, from one to eight.
/// </summary>
internal struct LeafVersions()
{
    /// <summary>Numbers are read and written as whole words, so one word follows the last row.</summary>
    private const int Word = sizeof(long);

    private byte[] _rows = [];
    private Widths _widths;
    private int _count;

    public readonly int Count => _count;

    public readonly long HeapBytes => LeafBuffer.HeapBytes(_rows.Length);

    private readonly int Used => _count * _widths.Row + Word;

    public readonly KeyVersion this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            int main = index * _widths.Row;
            int sub = main + _widths.Main;
            int created = sub + _widths.Sub;
            Revision modified = new(Read(main, _widths.Main), Read(sub, _widths.Sub));
            return new KeyVersion(modified, Read(created, _widths.Created), Read(created + _widths.Created, _widths.Version));
        }
    }

    public static LeafVersions Of(ReadOnlySpan<KeyEntry> entries)
    {
        (long mains, long subs, long created, long versions) = (0, 0, 0, 0);
        foreach (ref readonly KeyEntry entry in entries)
        {
            KeyVersion row = entry.Last;
            mains |= row.Modified.Main;
            subs |= row.Modified.Sub;
            created |= row.CreateRevision;
            versions |= row.Version;
        }

        LeafVersions packed = new() { _count = entries.Length, _widths = default(Widths).With(new KeyVersion(new Revision(mains, subs), created, versions)) };
        packed._rows = LeafBuffer.Allocate(packed.Used);
        for (int i = 0; i < entries.Length; i++)
            packed.WriteLast(packed._rows.AsSpan(i * packed._widths.Row), entries[i].Last);
        return packed;
    }

    public static LeafVersions ReadFrom(ref SpillReader reader) =>
        new() { _rows = reader.ReadArray<byte>(), _widths = reader.Read<Widths>(), _count = reader.Read<int>() };

    public readonly void WriteTo(SpillWriter writer)
    {
        writer.WriteArray(_rows);
        writer.Write(_widths);
        writer.Write(_count);
    }

    public void Set(int index, in KeyVersion version)
    {
        if (!_widths.Fit(version))
            Widen(version);
        Write(index, version);
    }

    public void Insert(int index, in KeyVersion version)
    {
        if (!_widths.Fit(version))
            Widen(version);
        LeafBuffer.Splice(ref _rows, Used, index * _widths.Row, 0, _widths.Row);
        _count++;
        Write(index, version);
    }

    public void Remove(int index, int count)
    {
        LeafBuffer.Splice(ref _rows, Used, index * _widths.Row, count * _widths.Row, 0);
        _count -= count;
    }

    /// <summary>Takes away the rows from an index on, and returns them.</summary>
    public LeafVersions SplitAt(int index)
    {
        byte[] rows = LeafBuffer.Copy(_rows.AsSpan((index * _widths.Row)..Used), withSpare: true);
        LeafVersions right = new() { _rows = rows, _widths = _widths, _count = _count - index };
        _count = index;
        Trim(withSpare: true);
        return right;
    }

    public void Trim(bool withSpare) => _rows = LeafBuffer.Copy(_rows.AsSpan(0, Used), withSpare);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly long Read(int offset, int width) =>
        (long)(BinaryPrimitives.ReadUInt64LittleEndian(_rows.AsSpan(offset, Word)) & ulong.MaxValue >> 8 * (Word - width));

    private readonly void Write(int index, in KeyVersion version)
    {
        Span<byte> row = _rows.AsSpan(index * _widths.Row);
        Span<byte> after = row[_widths.Row..];
        long overwritten = BinaryPrimitives.ReadInt64LittleEndian(after);
        WriteLast(row, version);
        BinaryPrimitives.WriteInt64LittleEndian(after, overwritten);
    }

    /// <summary>Writes a row, and overwrites up to one word after it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly void WriteLast(Span<byte> row, in KeyVersion version)
    {
        BinaryPrimitives.WriteInt64LittleEndian(row, version.Modified.Main);
        BinaryPrimitives.WriteInt64LittleEndian(row[_widths.Main..], version.Modified.Sub);
        BinaryPrimitives.WriteInt64LittleEndian(row[(_widths.Main + _widths.Sub)..], version.CreateRevision);
        BinaryPrimitives.WriteInt64LittleEndian(row[(_widths.Row - _widths.Version)..], version.Version);
    }

    private void Widen(in KeyVersion version)
    {
        LeafVersions narrow = this;
        _widths = _widths.With(version);
        _rows = LeafBuffer.Allocate(Used + _widths.Row);
        for (int i = 0; i < _count; i++)
            Write(i, narrow[i]);
    }

    private readonly record struct Widths(byte Main, byte Sub, byte Created, byte Version)
    {
        public int Row => Main + Sub + Created + Version;

        public bool Fit(in KeyVersion row) =>
            Of(row.Modified.Main) <= Main && Of(row.Modified.Sub) <= Sub && Of(row.CreateRevision) <= Created && Of(row.Version) <= Version;

        public Widths With(in KeyVersion row) => new(
            Math.Max(Main, Of(row.Modified.Main)),
            Math.Max(Sub, Of(row.Modified.Sub)),
            Math.Max(Created, Of(row.CreateRevision)),
            Math.Max(Version, Of(row.Version)));

        private static byte Of(long number) => (byte)((BitOperations.Log2((ulong)number) >> 3) + 1);
    }
}
