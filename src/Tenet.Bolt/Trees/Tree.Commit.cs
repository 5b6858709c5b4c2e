using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Foundation;

namespace Tenet.Bolt.Trees;

/// <summary>Merges small nodes, splits large ones, and assigns new pages to all changed nodes (docs/spec/storage.md, 4.9).</summary>
/// <remarks>
/// Other programs rely on three properties of what is written here: the key of a branch element is exactly the first key of its subtree, a
/// branch has at least two children, and no leaf but a root is empty.
/// </remarks>
internal sealed partial class Tree
{
    private const double FillPercentMin = 0.1;
    private const double FillPercentMax = 1.0;
    private const int ElementsMin = 2;

    /// <summary>Larger records are rare, and are laid out as bbolt does it.</summary>
    private const int AloneBytesMax = 256 * 1024;

    /// <summary><see cref="ElementsMin"/> never makes a page larger than this, so that a page fits into one span.</summary>
    private const long HugePage = 1L << 30;

    /// <summary>
    /// True if the tree is a single leaf without nested buckets that uses at most a quarter of a page (docs/spec/storage.md, 4.4).
    /// </summary>
    public bool FitsInline(int pageSize)
    {
        if (Root is not { IsLeaf: true })
            return false;
        long size = PageHeader.Bytes;
        for (int i = 0; i < Root.Count; i++)
        {
            size += Root[i].ByteSize;
            if ((Root[i].Flags & PageFlags.BucketElement) != 0 || size > pageSize / 4)
                return false;
        }

        return true;
    }

    /// <summary>Turns the changed root leaf into an inline page behind a bucket header of <paramref name="headerBytes"/> bytes.</summary>
    public byte[] ToInline(int headerBytes)
    {
        Invariant.That(Root is { IsLeaf: true }, $"only a leaf can be stored inline");
        byte[] value = new byte[headerBytes + Root.ByteSize];
        NodeWriter.WriteInline(value.AsSpan(headerBytes), Root);
        InlinePage = value.AsMemory(headerBytes);
        RootPage = 0;
        return value;
    }

    /// <summary>Merges nodes that lost entries with their neighbours, and removes root levels with a single child.</summary>
    public void Rebalance(double fillPercent)
    {
        if (Root is null)
            return;
        _tail = null;
        Merging merging = new(this, (long)(_pages.Meta.PageSize * Math.Clamp(fillPercent, FillPercentMin, FillPercentMax) / 2));
        merging.MergeBelow(Root);
        while (Root is { IsLeaf: false, Count: <= 1 })
            Root = Root.Count == 1 ? TakeApartChild(Root, 0) : new Node(isLeaf: true, capacity: 0);
    }

    /// <summary>Assigns one or more pages to each changed node.</summary>
    public void Spill(DirtyPages pages, double fillPercent)
    {
        if (Root is null)
            return;
        long threshold = (long)(pages.PageSize * Math.Clamp(fillPercent, FillPercentMin, FillPercentMax));
        List<NodeEntry> pieces = new();
        SpillNode(Root, pages, threshold, pieces);
        while (pieces.Count > 1)
        {
            Node root = new(isLeaf: false, pieces.Count);
            root.Replace(pieces);
            pieces.Clear();
            Divide(root, pages, threshold, pieces);
        }

        RootPage = pieces[0].Page;
        InlinePage = default;
    }

    /// <summary>Frees all pages of the tree that were not decoded; <paramref name="onBucket"/> receives its nested buckets.</summary>
    public void FreeAll(Action<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> onBucket)
    {
        if (Root is not null)
            FreeNode(Root, onBucket);
        else if (RootPage != 0)
            FreePage(RootPage, onBucket, 0);
        Version++;
    }

    private static void SpillNode(Node node, DirtyPages pages, long threshold, List<NodeEntry> pieces)
    {
        if (!node.IsLeaf)
        {
            List<NodeEntry> children = new(node.Count + 1);
            for (int i = 0; i < node.Count; i++)
            {
                if (node[i].Child is { } child)
                    SpillNode(child, pages, threshold, children);
                else
                    children.Add(node[i]);
            }

            node.Replace(children);
        }

        Divide(node, pages, threshold, pieces);
    }

    /// <summary>Splits a node that does not fit into a page into parts of about the given fill level, and assigns a page to each.</summary>
    private static void Divide(Node node, DirtyPages pages, long threshold, List<NodeEntry> pieces)
    {
        long remaining = node.ByteSize;
        int from = 0;
        do
        {
            int to = node.Count;
            long size = remaining;
            if (remaining > pages.ContentBytes)
                (to, size) = StandsAlone(node, from, pages) ? (from + 1, PageHeader.Bytes + node[from].ByteSize) : EndOfPiece(node, from, remaining, threshold);
            ulong page = pages.Add(node, from, to, size);
            pieces.Add(new NodeEntry { Key = from < to ? node[from].Key : default, Page = page });
            remaining -= size - PageHeader.Bytes;
            from = to;
        }
        while (from < node.Count);
    }

    /// <summary>
    /// True if a record gets a leaf of its own, because to share one with the next record would save no page. Its deletion then only frees the leaf, and
    /// no neighbour is written again.
    /// </summary>
    private static bool StandsAlone(Node node, int index, DirtyPages pages)
    {
        if (!node.IsLeaf || index + 1 == node.Count || node[index].ByteSize > AloneBytesMax)
            return false;
        long own = PageHeader.Bytes + node[index].ByteSize;
        long next = node[index + 1].ByteSize;
        return pages.CountFor(own) + pages.CountFor(PageHeader.Bytes + next) <= pages.CountFor(own + next);
    }

    private static (int End, long Size) EndOfPiece(Node node, int from, long remaining, long threshold)
    {
        bool mayDivide = node.Count - from > 2 * ElementsMin;
        if (!mayDivide && remaining <= HugePage)
            return (node.Count, remaining);
        long size = PageHeader.Bytes;
        int end = from;
        for (; end < node.Count; end++)
        {
            long element = node[end].ByteSize;
            int taken = end - from;
            if (taken >= 1 && size + element > HugePage)
                break;
            if (mayDivide && taken >= ElementsMin && (size + element > threshold || node.Count - end <= ElementsMin))
                break;
            size += element;
        }

        return (end, size);
    }

    private void FreeNode(Node node, Action<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> onBucket)
    {
        for (int i = 0; i < node.Count; i++)
        {
            if (!node.IsLeaf && node[i].Child is { } child)
                FreeNode(child, onBucket);
            else if (!node.IsLeaf)
                FreePage(node[i].Page, onBucket, 0);
            else if ((node[i].Flags & PageFlags.BucketElement) != 0)
                onBucket(node[i].Key, node[i].Value);
        }
    }

    private void FreePage(ulong page, Action<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> onBucket, int depth)
    {
        if (depth == DepthMax)
            ThrowTooDeep(page);
        PageView view = _pages.Page(page);
        for (int i = 0; i < view.Count; i++)
        {
            if (!view.IsLeaf)
                FreePage(view.Child(i), onBucket, depth + 1);
            else if ((view.Flags(i) & PageFlags.BucketElement) != 0)
                onBucket(view.Key(i).ToArray(), ValueMemory(page, view, i, out _));
        }

        _ledger!.Free(page, _pages.CountOf(page));
    }

    private readonly struct Merging(Tree tree, long threshold)
    {
        public void MergeBelow(Node branch)
        {
            if (branch.IsLeaf)
                return;
            for (int i = 0; i < branch.Count; i++)
            {
                if (branch[i].Child is { } child)
                    MergeBelow(child);
            }

            MergeChildren(branch);
        }

        private void MergeChildren(Node branch)
        {
            int index = 0;
            while (index < branch.Count)
            {
                if (branch[index].Child is not { } child || !IsSmall(child))
                {
                    index++;
                }
                else if (child.Count == 0)
                {
                    branch.RemoveEmptyChildren();
                }
                else if (branch.Count == 1)
                {
                    // There is no neighbour: this branch is small too and will be merged, and its children are then checked again.
                    return;
                }
                else
                {
                    index = MergeWithNeighbour(branch, index);
                }
            }
        }

        private int MergeWithNeighbour(Node branch, int index)
        {
            int left = index == 0 ? 0 : index - 1;
            Node target = tree.TakeApartChild(branch, left);
            Node source = tree.TakeApartChild(branch, left + 1);
            if (target.IsLeaf != source.IsLeaf)
                throw new CorruptionException(tree._pages.Path, 0, "leaves at one depth of the tree", "a leaf beside a branch");
            target.AppendAll(source);
            target.Shrunk = false;
            branch.RemoveAt(left + 1);
            if (!target.IsLeaf)
                MergeChildren(target);
            return left;
        }

        private bool IsSmall(Node node)
        {
            if (node.Count < (node.IsLeaf ? 1 : ElementsMin))
                return true;
            return node.Shrunk && (node.ByteSize <= threshold || (!node.IsLeaf && node.Count <= ElementsMin));
        }
    }
}
