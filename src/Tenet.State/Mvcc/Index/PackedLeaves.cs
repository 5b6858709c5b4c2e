namespace Tenet.State.Mvcc.Index;

/// <summary>A queue of leaves in key order, which have no branches yet. It is kept in short pieces, whose memory is free as soon as they are taken.</summary>
internal sealed class PackedLeaves
{
    private const int PieceLeaves = 256;

    private readonly Queue<Queue<PackedLeaf>> _pieces = new();
    private Queue<PackedLeaf>? _newest;

    public long Bytes { get; private set; }

    /// <summary>All leaves are added before the first is taken.</summary>
    public void Add(in PackedLeaf leaf)
    {
        if (_newest is null or { Count: PieceLeaves })
            _pieces.Enqueue(_newest = new Queue<PackedLeaf>());
        _newest.Enqueue(leaf);
        Bytes += leaf.Bytes;
    }

    /// <summary>Takes each leaf when it is enumerated.</summary>
    public IEnumerable<PackedLeaf> TakeAll()
    {
        while (TryTake(out PackedLeaf leaf))
            yield return leaf;
    }

    public bool TryTake(out PackedLeaf leaf)
    {
        leaf = default;
        if (!_pieces.TryPeek(out Queue<PackedLeaf>? oldest))
            return false;
        leaf = oldest.Dequeue();
        Bytes -= leaf.Bytes;
        if (oldest.Count == 0)
            _pieces.Dequeue();
        return true;
    }
}

/// <summary>A leaf with the separator before it, and its share of the sums of a <see cref="KeyIndex"/>.</summary>
internal readonly record struct PackedLeaf(IndexLeaf Leaf, byte[] Separator, long KeyBytes, long DeletedKeyBytes, long HistoryBytes)
{
    public long Bytes => Leaf.Bytes + LeafBuffer.HeapBytes(Separator.Length) + HistoryBytes;
}
