using System.Collections;
using Tenet.Foundation.Binary;
using Tenet.State.Backends;

namespace Tenet.State.Mvcc;

/// <summary>Some records of a table, as one bit for each row of the blocks that they are in. Ten million take about 5 MB.</summary>
internal sealed class RecordSet(RecordBlocks table)
{
    private readonly Revision[] _ends = table.Ends();
    private readonly MarkedBlock?[] _marked = LargeArrays.Create(table.Count, static count => new MarkedBlock?[count]);

    public RecordBlocks Table => table;

    /// <summary>Adds the records up to a main revision. Those that are not in the table are ignored.</summary>
    public void Add(IEnumerable<StoredRevision> records, long upTo)
    {
        foreach ((Revision revision, _) in records)
        {
            if (revision.Main <= upTo)
                Add(revision);
        }
    }

    /// <summary>Gets the bits of the block at a place of the table; null if it has none.</summary>
    public BitArray? MarksAt(int place) => _marked[place]?.Marks;

    /// <summary>The blocks that have records of the set, ascending.</summary>
    public IEnumerable<MarkedBlock> InOrder() => _marked.OfType<MarkedBlock>();

    private void Add(Revision revision)
    {
        int found = _ends.AsSpan().BinarySearch(revision);
        int place = found < 0 ? ~found : found;
        if (place < _ends.Length)
            (_marked[place] ??= new MarkedBlock(table[place])).Mark(revision);
    }
}

/// <summary>The part of a <see cref="RecordSet"/> that is in one block.</summary>
internal sealed class MarkedBlock(RecordBlock block)
{
    private int _next;

    public BitArray Marks { get; } = new(block.Count);

    public int Count { get; private set; }

    /// <summary>Marks the row of a revision that is not after the block, if there is one. Keys that were deleted together come row by row.</summary>
    public void Mark(Revision revision)
    {
        bool isNext = _next < block.Count && block.RevisionAt(_next) == revision;
        int index = isNext ? _next : block.LowerBound(revision);
        if (Marks[index] || block.RevisionAt(index) != revision)
            return;
        Marks[index] = true;
        Count++;
        _next = index + 1;
    }

    public IEnumerable<StoredRevision> Records()
    {
        for (int i = 0; i < block.Count; i++)
        {
            if (Marks[i])
                yield return block[i].Key;
        }
    }
}
