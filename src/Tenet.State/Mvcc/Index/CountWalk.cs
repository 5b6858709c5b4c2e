namespace Tenet.State.Mvcc.Index;

/// <summary>
/// Counts the keys that a range had at a position of the history. A node in which no key was created or deleted since then has the same number
/// today, so the walk visits only the other nodes and the two ends of the range.
/// </summary>
/// <param name="before">The count includes the changes before this position.</param>
/// <param name="limit">The walk ends after about this many keys.</param>
internal struct CountWalk(Revision before, int limit)
{
    /// <summary>Entering a node costs as much as visiting so many keys.</summary>
    private const int KeysPerNode = 8;

    private int _count;
    private int _visited;
    private byte[]? _next;

    public CountedSlice Run(object root, KeyRange range)
    {
        Visit(root, range, hasTurnover: true);
        return new CountedSlice(_count, _visited, _next);
    }

    private void Visit(object node, KeyRange range, bool hasTurnover)
    {
        _visited += KeysPerNode;
        if (node is IndexBranch branch)
            VisitBranch(branch, range);
        else
            VisitLeaf(((IndexLeaf)node).ForReading(), range, hasTurnover);
    }

    private void VisitBranch(IndexBranch branch, KeyRange range)
    {
        // The children in which the range starts and ends. They lie outside the branch if the range covers that side.
        int first = range.Start.IsEmpty ? -1 : branch.Find(range.Start);
        int last = range.IsUnbounded ? branch.Count : branch.Find(range.End);
        int lowest = Math.Max(first, 0);
        for (int slot = lowest; slot <= last && slot < branch.Count && _next is null; slot++)
        {
            bool hasTurnover = branch.TurnoverAt(slot) >= before.Main;
            if (!hasTurnover && slot != first && slot != last)
            {
                _count += branch.LiveAt(slot);
            }
            else if (_visited >= limit && slot > lowest)
            {
                _next = branch.SeparatorAfter(slot - 1);
            }
            else
            {
                KeyRange part = slot == last ? range : KeyRange.All;
                Visit(branch.ChildAt(slot), part.From(slot == first ? range.Start : []), hasTurnover);
            }
        }
    }

    private void VisitLeaf(IndexLeaf leaf, KeyRange range, bool hasTurnover)
    {
        (int start, int end) = leaf.PlacesOf(range);
        if (!hasTurnover)
        {
            _count += leaf.LiveBefore(end) - leaf.LiveBefore(start);
            return;
        }

        _visited += end - start;
        for (int index = start; index < end; index++)
        {
            if (leaf[index].ExistsBefore(before))
                _count++;
        }
    }
}

/// <summary>The count of the first part of a range.</summary>
/// <param name="Count">The number of keys in that part.</param>
/// <param name="Visited">The work that it took, in keys.</param>
/// <param name="Next">The start of the rest, which must not be changed; null if the whole range is counted.</param>
internal readonly record struct CountedSlice(int Count, int Visited, byte[]? Next)
{
    /// <summary>The number of keys in the whole range; −1 if a part is left.</summary>
    public int Total => Next is null ? Count : -1;
}
