using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Trees;

namespace Tenet.Bolt;

/// <summary>
/// Brings the pages that the deletion of some keys needs into the page cache. A fault in the mapping would read 128 KiB or more around each page,
/// which for some thousand scattered keys is the whole file. It also counts the pages that the deletion will decode.
/// </summary>
internal sealed class PathPrefetch(PageSource pages, PagePrefetch prefetch, ulong root)
{
    /// <summary>Fewer adjacent pages are read one by one.</summary>
    private const int RunPagesMin = 3;

    private long _pagesLeft;

    /// <summary>Stops after the leaf with which the deletion would decode <paramref name="pagesMax"/> pages.</summary>
    /// <returns>How many of the keys it has passed, which is at least one, and the pages that their deletion decodes.</returns>
    /// <exception cref="Foundation.CorruptionException">A branch is damaged, or a page cannot be read.</exception>
    public (int Keys, long Pages) Fetch(AscendingKeys keys, long pagesMax)
    {
        if (root == 0 || keys.Count == 0)
            return (keys.Count, 0);
        _pagesLeft = pagesMax;
        int end = FetchBelow(root, keys, 0, keys.Count, depth: 0);
        return (end, pagesMax - _pagesLeft);
    }

    private static List<Child> ChildrenOf(PageView branch, AscendingKeys keys, int from, int to)
    {
        List<Child> children = [];
        while (from < to)
        {
            int index = branch.ChildIndex(keys[from]);
            int end = index + 1 == branch.Count ? to : keys.LowerBound(branch.Key(index + 1), from + 1, to);
            children.Add(new Child(branch.Child(index), from, end));
            from = end;
        }

        return children;
    }

    /// <returns>The first key that it has not passed.</returns>
    private int FetchBelow(ulong id, AscendingKeys keys, int from, int to, int depth)
    {
        // Whoever copies from a leaf verifies it.
        PageView page = FetchPage(id);
        bool isOnlyFreed = page.IsLeaf && page.Count == to - from;
        _pagesLeft -= isOnlyFreed ? 0 : 1;
        if (page.IsLeaf || depth == Tree.DepthMax)
            return to;
        List<Child> children = ChildrenOf(pages.Page(id), keys, from, to);
        for (int i = 0, fetched = 0; i < children.Count; i++)
        {
            if (i == fetched)
                fetched += FetchAdjacent(children, i);
            int end = FetchBelow(children[i].Page, keys, children[i].From, children[i].To, depth + 1);
            if (_pagesLeft <= 0)
                return end;
        }

        return to;
    }

    /// <summary>Reads the first page of a child together with those of the next children that follow it in the file. Returns their number.</summary>
    private int FetchAdjacent(List<Child> children, int first)
    {
        ulong start = children[first].Page;
        pages.ThrowIfOutside(start);
        int count = 1;
        while (count < _pagesLeft && first + count < children.Count && children[first + count].Page == start + (ulong)count)
            count++;
        if (count >= RunPagesMin)
            prefetch.Fetch([start], (uint)count);
        return count;
    }

    private PageView FetchPage(ulong id)
    {
        pages.ThrowIfOutside(id);
        prefetch.Fetch([id], 1);
        PageView page = pages.PageAgain(id);

        // The rest of a leaf with one record is its value, which a deletion does not read.
        if (page.Count > 1)
            prefetch.Fetch([id], pages.CountOf(id));
        return page;
    }

    /// <summary>A page, and the keys that are below it.</summary>
    private readonly record struct Child(ulong Page, int From, int To);
}
