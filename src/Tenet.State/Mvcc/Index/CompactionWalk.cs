using Tenet.State.Backends;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// One slice of a compaction's way through the index. A compaction drops nothing of a key that has only one put, so the walk leaves such keys out
/// as soon as it knows that a revision is kept. The keys that it visits before were all deleted, or created after the compaction's revision.
/// </summary>
/// <param name="at">The revision of the compaction.</param>
/// <param name="limit">The slice ends after this many keys.</param>
/// <param name="prunes">False to leave the index as it is.</param>
/// <param name="dropped">Receives the revisions that the compaction drops.</param>
internal sealed class CompactionWalk(long at, int limit, bool prunes, List<StoredRevision>? dropped)
{
    /// <summary>So many dropped revisions count as one key, so that long histories make short slices.</summary>
    private const int DroppedPerKey = 16;

    /// <summary>A slice also ends when it has collected this many bytes of keys, which can take far more memory here than in the index.</summary>
    private const int GoneBytesMax = 1 << 20;

    private LeafKeyReader _keys = new();
    private int _visited;
    private long _goneBytes;

    // The run of keys in this leaf that is not in Gone yet.
    private int _runEnd;
    private int _runCount;

    /// <summary>True if a revision at or before that of the compaction is kept.</summary>
    public bool AnyKept { get; set; }

    /// <summary>The key to continue at; null at the end.</summary>
    public byte[]? Next { get; private set; }

    /// <summary>The keys of which nothing remains. The caller removes them.</summary>
    public List<GoneRun> Gone { get; } = [];

    /// <summary>The memory that pruning has freed in leaves.</summary>
    public long FreedLeafBytes { get; private set; }

    /// <summary>The same for histories, with those of <see cref="Gone"/>.</summary>
    public long FreedHistoryBytes { get; private set; }

    /// <summary>Visits the keys below a node from <paramref name="start"/> on.</summary>
    public void Visit(object node, ReadOnlySpan<byte> start)
    {
        if (node is not IndexBranch branch)
        {
            var leaf = (IndexLeaf)node;
            VisitLeaf(prunes ? leaf.ForWriting() : leaf.ForReading(), start);
            return;
        }

        for (int slot = branch.Find(start); slot < branch.Count && Next == null; slot++, start = [])
        {
            if (AnyKept && !branch.HasChangesAt(slot))
                continue;
            Visit(branch.ChildAt(slot), start);
            if (prunes)
                branch.RefreshChanges(slot);
        }
    }

    private void VisitLeaf(IndexLeaf leaf, ReadOnlySpan<byte> start)
    {
        _keys.Restart();
        for (int index = leaf.Keys.Find(start).Index; index < leaf.Count; index++)
        {
            if (AnyKept && !leaf.HasChangesAt(index))
                continue;
            if (_visited++ >= limit || _goneBytes > GoneBytesMax)
            {
                EndRun(leaf);
                Next = _keys.KeyAt(leaf, index).ToArray();
                return;
            }

            VisitKey(leaf, index);
        }

        EndRun(leaf);
    }

    private void AddToRun(IndexLeaf leaf, int index)
    {
        if (index != _runEnd)
            EndRun(leaf);
        _runEnd = index + 1;
        _runCount++;
    }

    private void EndRun(IndexLeaf leaf)
    {
        if (_runCount == 0)
            return;
        byte[] last = _keys.KeyAt(leaf, _runEnd - 1).ToArray();
        Gone.Add(new GoneRun(last, _runCount));
        _goneBytes += last.Length;
        _runCount = 0;
    }

    private void VisitKey(IndexLeaf leaf, int index)
    {
        KeyEntry entry = leaf[index];
        CompactionChoice choice = entry.Choose(at);
        AnyKept |= choice.HasKept;
        int count = choice.RemoveKey ? entry.CountUpTo(at) : choice.Drop;
        _visited += count / DroppedPerKey;
        for (int i = 0; dropped != null && i < count; i++)
            dropped.Add(new StoredRevision(entry.RevisionAt(i), entry.IsDeletionAt(i)));
        if (!prunes || count == 0)
            return;
        if (choice.RemoveKey)
        {
            FreedHistoryBytes += entry.HistoryBytes;
            AddToRun(leaf, index);
            return;
        }

        (long leafBefore, long historyBefore) = (leaf.Bytes, entry.HistoryBytes);
        entry.DropOldest(count);
        leaf.Set(index, entry);
        FreedLeafBytes += leafBefore - leaf.Bytes;
        FreedHistoryBytes += historyBefore - entry.HistoryBytes;
    }
}

/// <summary>Neighbouring keys of one leaf. A compaction joins leaves and splits none, so they stay neighbours.</summary>
internal readonly record struct GoneRun(byte[] LastKey, int Count);
