using System.Collections;
using Tenet.State.Backends;

namespace Tenet.State.Mvcc;

/// <summary>Some records of a table, as one bit for each row of the blocks that they are in. Ten million take about 5 MB.</summary>
internal sealed class RecordSet(RecordBlocks table)
{
    private readonly Dictionary<RecordBlock, BitArray> _marks = [];
    private RecordBlock? _recent;

    public RecordBlocks Table => table;

    /// <summary>Adds the records up to a main revision. Those that are not in the table are ignored.</summary>
    public void Add(IEnumerable<StoredRevision> records, long upTo)
    {
        foreach ((Revision revision, _) in records)
        {
            if (revision.Main > upTo || !table.TryFind(revision, ref _recent, out int index))
                continue;
            if (!_marks.TryGetValue(_recent, out BitArray? marks))
                _marks[_recent] = marks = new BitArray(_recent.Count);
            marks[index] = true;
        }
    }

    /// <summary>Gets the bits of a block; null if none is set.</summary>
    public BitArray? MarksOf(RecordBlock block) => _marks.GetValueOrDefault(block);

    /// <summary>The blocks that have records of the set, ascending.</summary>
    public IEnumerable<MarkedBlock> InOrder() =>
        _marks.Select(static pair => new MarkedBlock(pair.Key, pair.Value)).OrderBy(static marked => marked.Block.First);
}

/// <summary>The part of a <see cref="RecordSet"/> that is in one block.</summary>
internal sealed record MarkedBlock(RecordBlock Block, BitArray Marks)
{
    public IEnumerable<StoredRevision> Records()
    {
        for (int i = 0; i < Block.Count; i++)
        {
            if (Marks[i])
                yield return Block[i].Key;
        }
    }
}
