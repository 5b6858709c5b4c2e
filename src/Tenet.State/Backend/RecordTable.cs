using Tenet.Foundation;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>
/// What bucket <c>key</c> must contain: the revision, length and checksum of each record (docs/spec/storage.md, 6.9). Hashes follow from it without
/// the disk, and the file is checked against it. It has no lock: the backend changes it together with its batch.
/// </summary>
internal sealed class RecordTable
{
    // The rows that fill no block yet. Views share the array, so a row in it never changes.
    private RecordRow[] _newest = [];
    private int _newestCount;
    private long _unprotectedUpTo;

    public RecordBlocks Blocks { get; private set; } = RecordBlocks.Empty;

    /// <summary>The last revision that was added.</summary>
    public Revision Last { get; private set; } = new(-1, 0);

    /// <summary>Records up to this revision may be in pages without a checksum, so each read compares them with the table. Any thread.</summary>
    public long UnprotectedUpTo
    {
        get => Volatile.Read(ref _unprotectedUpTo);
        set => Volatile.Write(ref _unprotectedUpTo, value);
    }

    /// <summary>The length of the longest row that was ever added. Any thread.</summary>
    public int LongestLength { get; private set; }

    public RecordView View() => new(this, Blocks, _newest.AsMemory(0, _newestCount));

    public void Add(in RecordRow row)
    {
        Invariant.That(row.Revision > Last, $"revision {row.Revision} is stored after {Last}");
        if (_newestCount == _newest.Length)
        {
            Pack();
            _newest = new RecordRow[RecordBlock.RowsMax];
        }

        _newest[_newestCount++] = row;
        Last = row.Revision;
        LongestLength = Math.Max(LongestLength, row.Length);
    }

    /// <summary>Gets the blocks, with at least all rows up to a revision in them.</summary>
    public RecordBlocks PackUpTo(Revision revision)
    {
        if (_newestCount > 0 && _newest[0].Revision <= revision)
            Pack();
        return Blocks;
    }

    /// <summary>Replaces blocks from <see cref="PackUpTo"/>, and keeps those that were added since.</summary>
    public void Replace(RecordBlocks before, RecordBlocks after)
    {
        for (int i = before.Count; i < Blocks.Count; i++)
            after = after.With(Blocks[i]);
        Blocks = after;
    }

    private void Pack()
    {
        Blocks = View().All();
        (_newest, _newestCount) = ([], 0);
    }
}

/// <summary>The content of a table at one moment.</summary>
/// <param name="Table">The table; null for a backend that has none.</param>
/// <param name="Packed">All rows but the newest.</param>
/// <param name="Newest">The others.</param>
internal readonly record struct RecordView(RecordTable? Table, RecordBlocks Packed, ReadOnlyMemory<RecordRow> Newest)
{
    public RecordBlocks All() => Newest.IsEmpty ? Packed : Packed.With(new RecordBlock(Newest.Span));

    /// <summary>True if the record may be in a page without a checksum.</summary>
    public bool IsUnprotected(Revision revision) => Table is not null && revision.Main <= Table.UnprotectedUpTo;

    /// <summary>The size of a put's record, without its stored key.</summary>
    public int SizeOf(Revision revision)
    {
        RecordBlock? block = null;
        RecordRow? row = Find(revision, ref block);
        Invariant.That(row is not null, $"the table of records lacks revision {revision}");
        return row.Value.Length - Revision.KeyLength;
    }

    /// <summary>Gets the row of a revision; null if there is none. <paramref name="block"/> is that of the previous search.</summary>
    public RecordRow? Find(Revision revision, ref RecordBlock? block)
    {
        if (Table is null)
            return null;
        ReadOnlySpan<RecordRow> newest = Newest.Span;
        if (!newest.IsEmpty && newest[0].Revision <= revision)
            return newest.BinarySearch(new RowAt(revision)) is >= 0 and int place ? newest[place] : null;
        return Packed.TryFind(revision, ref block, out int index) ? block[index] : null;
    }

    private readonly struct RowAt(Revision revision) : IComparable<RecordRow>
    {
        public int CompareTo(RecordRow other) => revision.CompareTo(other.Revision);
    }
}
