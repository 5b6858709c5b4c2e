using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Tenet.Foundation.Binary;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>Blocks in the order of their revisions. A change gives a new list that shares the rest, so readers need no lock.</summary>
internal sealed class RecordBlocks
{
    private readonly ImmutableList<Entry> _entries;
    private readonly Sums _sums;

    private RecordBlocks(ImmutableList<Entry> entries, Sums sums)
    {
        _entries = entries;
        _sums = sums;
    }

    public static RecordBlocks Empty { get; } = new([], default);

    public int Count => _entries.Count;

    /// <summary>About their memory.</summary>
    public long Bytes => _sums.Memory;

    /// <summary>The number of records, and their length with their stored keys.</summary>
    public (long Records, long Length) Total => (_sums.Records, _sums.Length);

    public RecordBlock this[int index] => _entries.ItemRef(index).Block!;

    /// <summary>Gets the index of the first block that does not end before a revision.</summary>
    public int LowerBound(Revision revision)
    {
        int found = _entries.BinarySearch(new Entry(revision, null), ByLast.Instance);
        return found < 0 ? ~found : found;
    }

    /// <summary>Finds the row of a revision.</summary>
    /// <param name="revision">The revision.</param>
    /// <param name="block">The block of the previous search, which is tried first, or null. Afterwards the block of the row.</param>
    /// <param name="index">The place of the row in it.</param>
    public bool TryFind(Revision revision, [NotNullWhen(true)] ref RecordBlock? block, out int index)
    {
        if (block is null || revision < block.First || revision > block.Last)
        {
            int place = LowerBound(revision);
            block = place < Count ? this[place] : null;
        }

        index = block?.LowerBound(revision) ?? 0;
        return block is not null && block.RevisionAt(index) == revision;
    }

    /// <summary>The last revision of each block. An array is faster to search many times.</summary>
    public Revision[] Ends()
    {
        Revision[] ends = LargeArrays.Create(Count, static count => new Revision[count]);
        int place = 0;
        foreach (Entry entry in _entries)
            ends[place++] = entry.Last;
        return ends;
    }

    /// <summary>The rows from a revision on.</summary>
    public IEnumerable<RecordRow> From(Revision revision)
    {
        for (int place = LowerBound(revision); place < Count; place++)
        {
            RecordBlock block = this[place];
            for (int i = block.LowerBound(revision); i < block.Count; i++)
                yield return block[i];
        }
    }

    /// <summary>The length of the records from a revision on.</summary>
    public long LengthFrom(Revision first) => RunsFrom(first).Sum(static run => run.Length);

    /// <summary>The revision with which the records from <paramref name="first"/> on reach a length; null if they do not.</summary>
    public long? RevisionAfter(Revision first, long length)
    {
        foreach ((Revision start, long run) in RunsFrom(first))
        {
            if (run >= length)
                return RowReaching(start, length);
            length -= run;
        }

        return null;
    }

    /// <summary>Appends a block.</summary>
    public RecordBlocks With(RecordBlock block) => new(_entries.Add(new Entry(block.Last, block)), _sums + block);

    /// <summary>Removes the rows of some ascending keys. A key without a row is ignored.</summary>
    public RecordBlocks Without(ReadOnlySpan<StoredRevision> keys)
    {
        RecordBlocks blocks = this;
        List<RecordRow> rows = [];
        while (!keys.IsEmpty && blocks.LowerBound(keys[0].Revision) is var place && place < blocks.Count)
        {
            Revision last = blocks[place].Last;
            int count = 1;
            while (count < keys.Length && keys[count].Revision <= last)
                count++;
            blocks = blocks.Shrink(place, keys[..count], rows);
            keys = keys[count..];
        }

        return blocks;
    }

    /// <summary>Where the rows of each block start, and their length. Only the first block is unpacked.</summary>
    private IEnumerable<(Revision Start, long Length)> RunsFrom(Revision first)
    {
        for (int place = LowerBound(first); place < Count; place++)
        {
            RecordBlock block = this[place];
            yield return block.First >= first
                ? (block.First, block.Run.Length)
                : (first, From(first).TakeWhile(row => row.Revision <= block.Last).Sum(static row => (long)row.Length));
        }
    }

    private long? RowReaching(Revision start, long length)
    {
        foreach (RecordRow row in From(start))
        {
            length -= row.Length;
            if (length <= 0)
                return row.Revision.Main;
        }

        return null;
    }

    /// <summary>Joins what is left of a block with the neighbours that fit, so that blocks stay about half full or more.</summary>
    private RecordBlocks Shrink(int place, ReadOnlySpan<StoredRevision> keys, List<RecordRow> rows)
    {
        rows.Clear();
        this[place].CopyTo(rows, keys);
        (int first, int end, int count) = (place, place + 1, rows.Count);
        while (first > 0 && count + this[first - 1].Count <= RecordBlock.RowsMax)
            count += this[--first].Count;
        while (end < Count && count + this[end].Count <= RecordBlock.RowsMax)
            count += this[end++].Count;
        if (rows.Count == 0 && end - first <= 2)
            return new RecordBlocks(_entries.RemoveAt(place), _sums - this[place]);
        if (end - first == 1)
            return Replace(place, new RecordBlock(CollectionsMarshal.AsSpan(rows)));
        rows.Clear();
        Sums sums = _sums;
        for (int i = first; i < end; i++)
        {
            this[i].CopyTo(rows, keys);
            sums -= this[i];
        }

        ImmutableList<Entry> others = _entries.RemoveRange(first, end - first);
        RecordBlock joined = new(CollectionsMarshal.AsSpan(rows));
        return new RecordBlocks(others.Insert(first, new Entry(joined.Last, joined)), sums + joined);
    }

    private RecordBlocks Replace(int place, RecordBlock block) => new(_entries.SetItem(place, new Entry(block.Last, block)), _sums - this[place] + block);

    private readonly record struct Sums(long Memory, long Records, long Length)
    {
        public static Sums operator +(Sums sums, RecordBlock block) => new(sums.Memory + block.Bytes, sums.Records + block.Count, sums.Length + block.Run.Length);

        public static Sums operator -(Sums sums, RecordBlock block) => new(sums.Memory - block.Bytes, sums.Records - block.Count, sums.Length - block.Run.Length);
    }

    /// <summary>The block is null only in what is searched for.</summary>
    private readonly record struct Entry(Revision Last, RecordBlock? Block);

    private sealed class ByLast : IComparer<Entry>
    {
        public static readonly ByLast Instance = new();

        public int Compare(Entry x, Entry y) => x.Last.CompareTo(y.Last);
    }
}
