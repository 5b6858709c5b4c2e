using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Trees;

namespace Tenet.Bolt;

/// <summary>
/// Brings the pages on the way to ascending keys into the page cache. A fault in the mapping would read 128 KiB or more around each page, which for
/// some thousand scattered keys is the whole file.
/// </summary>
internal sealed class PathPrefetch(PageSource pages, PagePrefetch prefetch, ulong root)
{
    private readonly ulong[] _path = new ulong[Tree.DepthMax];

    /// <exception cref="Foundation.CorruptionException">A branch is damaged, or a page cannot be read.</exception>
    public void Fetch(ReadOnlySpan<byte> key)
    {
        ulong id = root;
        for (int depth = 0; id != 0 && depth < _path.Length; depth++)
        {
            if (_path[depth] != id)
                FetchPage(id);
            _path[depth] = id;

            // Whoever uses the leaf verifies it.
            if (pages.PageAgain(id).IsLeaf)
                return;
            PageView branch = pages.Page(id);
            id = branch.Child(branch.ChildIndex(key));
        }
    }

    private void FetchPage(ulong id)
    {
        pages.ThrowIfOutside(id);
        prefetch.Fetch([id], 1);
        prefetch.Fetch([id], pages.CountOf(id));
    }
}
