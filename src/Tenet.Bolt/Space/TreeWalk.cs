using System.Runtime.InteropServices;
using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Trees;
using Tenet.Foundation;

namespace Tenet.Bolt.Space;

/// <summary>
/// Reads and verifies all pages that the trees of a state reach. A tree is read level by level, and each level in the order of the file. Nearly all
/// pages are leaves, so that is one sequential pass, however scattered they are.
/// </summary>
internal sealed class TreeWalk(PageSource pages, PagePrefetch? prefetch, ILeafVisitor? visitor, MissingChecksums? missing)
{
    private readonly FreePages _reached = new();
    private readonly Queue<ulong> _roots = new([pages.Meta.Root]);
    private ulong _visitedRoot;

    /// <returns>The pages that were reached.</returns>
    public FreePages Run()
    {
        while (_roots.TryDequeue(out ulong root))
        {
            List<ulong> level = [root];
            for (int depth = 0; level.Count > 0; depth++)
            {
                if (depth == Tree.DepthMax)
                    throw new CorruptionException(pages.Path, pages.OffsetOf(level[0]), $"a tree of at most {Tree.DepthMax} levels", $"page {level[0]} still deeper");
                level.Sort();
                level = ReadLevel(root, CollectionsMarshal.AsSpan(level));
            }
        }

        return _reached;
    }

    private List<ulong> ReadLevel(ulong root, ReadOnlySpan<ulong> level)
    {
        List<ulong> below = [];
        pages.ThrowIfOutside(level[^1]);
        for (; !level.IsEmpty; level = level[1..])
        {
            PageView page = Reach(level);
            missing?.Note(pages, root, level[0]);
            if (page.IsLeaf)
            {
                ReadLeaf(root, level[0], page);
                continue;
            }

            for (int i = 0; i < page.Count; i++)
                below.Add(page.Child(i));
        }

        return below;
    }

    private PageView Reach(ReadOnlySpan<ulong> next)
    {
        ulong id = next[0];
        prefetch?.Fetch(next, 1);
        uint count = pages.CountOf(id);
        prefetch?.Fetch(next, count);
        for (ulong page = id; page < id + count; page++)
        {
            if (_reached.Contains(page))
                throw new CorruptionException(pages.Path, pages.OffsetOf(id), "every page in one place of the trees", $"page {page} in two");
        }

        _reached.Add(id, count);
        return pages.Page(id);
    }

    private void ReadLeaf(ulong root, ulong id, PageView leaf)
    {
        ILeafVisitor? wanted = root == _visitedRoot ? visitor : null;
        for (int i = 0; i < leaf.Count; i++)
        {
            wanted?.Visit(leaf.Key(i), leaf.Value(i));
            if ((leaf.Flags(i) & PageFlags.BucketElement) == 0)
                continue;
            ulong nested = BucketHeader.Read(leaf.Value(i), pages.Path, pages.OffsetOf(id)).Root;
            if (nested != 0)
                _roots.Enqueue(nested);
            if (root == pages.Meta.Root && visitor is not null && leaf.Key(i).SequenceEqual(visitor.BucketName))
                _visitedRoot = nested;
        }

        wanted?.EndLeaf();
    }
}
