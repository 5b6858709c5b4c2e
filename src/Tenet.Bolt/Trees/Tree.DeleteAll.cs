using Tenet.Bolt.Pages;

namespace Tenet.Bolt.Trees;

/// <content>Deletes many keys in one pass. Each page is visited once, and a leaf that loses all its keys is freed without a look at its values.</content>
internal sealed partial class Tree
{
    /// <summary>Removes those of the keys that exist. None may name a nested bucket.</summary>
    public void DeleteAll(AscendingKeys keys)
    {
        if (keys.Count == 0)
            return;
        Version++;
        _tail = null;
        DeleteBelow(TakeApartRoot(), keys, 0, keys.Count, depth: 0);
    }

    private static void DeleteInLeaf(Node leaf, AscendingKeys keys, int from, int to)
    {
        // From the end, so that the entries of a run are not moved before they go.
        for (int i = to - 1; i >= from; i--)
        {
            int index = leaf.Search(keys[i], out bool found);
            if (!found)
                continue;
            if ((leaf[index].Flags & PageFlags.BucketElement) != 0)
                throw new InvalidOperationException("incompatible value");
            leaf.RemoveAt(index);
        }
    }

    private void DeleteBelow(Node node, AscendingKeys keys, int from, int to, int depth)
    {
        if (depth == DepthMax)
            ThrowTooDeep(RootPage);
        if (node.IsLeaf)
        {
            DeleteInLeaf(node, keys, from, to);
            return;
        }

        while (from < to)
        {
            int index = node.ChildIndex(keys[from]);
            int end = index + 1 == node.Count ? to : keys.LowerBound(node[index + 1].Key.Span, from + 1, to);
            if (node[index].Child is null && HoldsExactly(node[index].Page, keys, from, end))
                EmptyLeaf(ref node[index]);
            else
                DeleteBelow(TakeApartChild(node, index), keys, from, end, depth + 1);
            from = end;
        }
    }

    /// <summary>
    /// True if a page is a leaf with these keys and no others. Nothing of it is copied, so its checksum is not verified. But a damaged header must
    /// neither hide a record nor free a neighbour's page, so the elements have to confirm it.
    /// </summary>
    private bool HoldsExactly(ulong page, AscendingKeys keys, int from, int to)
    {
        PageView leaf = _pages.PageAgain(page);
        if (!leaf.IsLeaf || leaf.Count != to - from)
            return false;
        for (int i = 0; i < leaf.Count; i++)
        {
            if (leaf.Flags(i) != 0 || !leaf.Key(i).SequenceEqual(keys[from + i]))
                return false;
        }

        int pageSize = _pages.Meta.PageSize;
        long unused = (long)_pages.CountOf(page) * pageSize - leaf.ValueRange(leaf.Count - 1).End.Value;
        bool confirmsCount = leaf.KeyStart(0) == PageHeader.Bytes + leaf.Count * PageView.ElementBytes;
        bool confirmsLength = unused >= PageChecksum.Bytes && unused < pageSize;
        return confirmsCount && confirmsLength;
    }

    private void EmptyLeaf(ref NodeEntry entry)
    {
        _ledger!.Free(entry.Page, _pages.CountOf(entry.Page));
        entry.Child = new Node(isLeaf: true, capacity: 0) { Shrunk = true };
    }
}
