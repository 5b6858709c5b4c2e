using Tenet.Foundation;

namespace Tenet.State.Mvcc.Index;

/// <content>Builds the tree bottom-up from finished leaves.</content>
internal sealed partial class KeyIndex
{
    /// <summary>Takes ascending leaves into an index that has never had a key. The first has an empty separator.</summary>
    public void Load(IEnumerable<PackedLeaf> leaves)
    {
        Invariant.That(Bytes == 0, $"leaves are loaded into an index of {Bytes} bytes");
        List<Subtree> level = BranchesOver(Linked(leaves));
        while (level.Count > 1)
            level = BranchesOver(level);
        if (level is not [Subtree root])
            return;
        (_root, LiveCount) = (root.Node, root.Live);
        ShortenRoot();
    }

    private IEnumerable<Subtree> Linked(IEnumerable<PackedLeaf> leaves)
    {
        IndexLeaf? last = null;
        foreach (PackedLeaf next in leaves)
        {
            AddSums(next);
            last?.Next = next.Leaf;
            last = last is null ? MoveToFirst(next.Leaf) : next.Leaf;
            yield return new Subtree(next.Separator, last);
        }
    }

    private IndexLeaf MoveToFirst(IndexLeaf leaf)
    {
        FirstLeaf.Absorb(leaf);
        Bytes -= IndexLeaf.ObjectBytes;
        return FirstLeaf;
    }

    private void AddSums(in PackedLeaf packed)
    {
        KeyCount += packed.Leaf.Count;
        Bytes += packed.Bytes;
        HistoryBytes += packed.HistoryBytes;
        DeletedKeyBytes += packed.DeletedKeyBytes;
        _keyBytes += packed.KeyBytes;
    }

    private List<Subtree> BranchesOver(IEnumerable<Subtree> level)
    {
        List<Subtree> branches = [];
        foreach (Subtree[] children in level.Chunk(IndexBranch.Capacity))
        {
            IndexBranch branch = new();
            branch.AddFirst(children[0].Node, children[0].Live);
            branch.Summarize(0);
            foreach (Subtree child in children.AsSpan(1))
                branch.InsertAfter(branch.Count - 1, child.Separator, child.Node, child.Live);
            branches.Add(new Subtree(children[0].Separator, branch));
            Bytes += IndexBranch.Bytes;
        }

        return branches;
    }

    private readonly record struct Subtree(byte[] Separator, object Node)
    {
        public int Live => Node is IndexLeaf leaf ? leaf.LiveBefore(leaf.Count) : Branch.LiveBefore(Branch.Count);

        private IndexBranch Branch => (IndexBranch)Node;
    }
}
