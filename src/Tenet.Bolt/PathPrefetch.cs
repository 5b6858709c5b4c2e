using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Trees;

namespace Tenet.Bolt;

/// <summary>
/// Brings the pages that the deletion of some keys needs into the page cache. A fault in the mapping would read 128 KiB or more around each page,
/// which for some thousand scattered keys is the whole file.
/// </summary>
internal sealed class PathPrefetch(PageSource pages, PagePrefetch prefetch, ulong root)
{
    /// <summary>Fewer adjacent pages are read one by one.</summary>
    private const int RunPagesMin = 3;

    /// <exception cref="Foundation.CorruptionException">A branch is damaged, or a page cannot be read.</exception>
    public void Fetch(AscendingKeys keys)
    {
        if (root != 0 && keys.Count > 0)
            FetchBelow(root, keys, 0, keys.Count, depth: 0);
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

    private void FetchBelow(ulong id, AscendingKeys keys, int from, int to, int depth)
    {
        // Whoever copies from a leaf verifies it.
        if (FetchPage(id).IsLeaf || depth == Tree.DepthMax)
            return;
        List<Child> children = ChildrenOf(pages.Page(id), keys, from, to);
        for (int i = 0, fetched = 0; i < children.Count; i++)
        {
            if (i == fetched)
                fetched += FetchAdjacent(children, i);
            FetchBelow(children[i].Page, keys, children[i].From, children[i].To, depth + 1);
        }
    }

    /// <summary>Reads the first page of a child together with those of the next children that follow it in the file. Returns their number.</summary>
    private int FetchAdjacent(List<Child> children, int first)
    {
        ulong start = children[first].Page;
        pages.ThrowIfOutside(start);
        int count = 1;
        while (first + count < children.Count && children[first + count].Page == start + (ulong)count)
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
