using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Foundation;

namespace Tenet.Bolt.Space;

/// <summary>
/// Finds the free pages of a state: from its stored list, or else as all pages that its trees do not reach (docs/spec/storage.md, 4.5).
/// </summary>
/// <remarks>
/// A list with a duplicate page, or with one that is in use, is refused, because allocating from it would overwrite data. So is a tree that
/// reaches a page twice.
/// </remarks>
internal static class FreePageScan
{
    public static FreePages Load(PageSource pages, PagePrefetch? prefetch = null, ILeafVisitor? visitor = null, MissingChecksums? missing = null) =>
        Rest(pages, new TreeWalk(pages, prefetch, visitor, missing).Run());

    /// <summary>Gets the free pages beside those that the trees reach. The pages of a stored list are added to <paramref name="reached"/>.</summary>
    public static FreePages Rest(PageSource pages, FreePages reached) => pages.Meta.Freelist == Meta.NoFreelist ? Unreached(pages, reached) : ReadStored(pages, reached);

    private static FreePages ReadStored(PageSource pages, FreePages reached)
    {
        Meta meta = pages.Meta;
        ReadOnlySpan<byte> page = pages.Raw(meta.Freelist);
        long offset = pages.OffsetOf(meta.Freelist);
        for (ulong id = meta.Freelist; id < meta.Freelist + (ulong)(page.Length / meta.PageSize); id++)
            reached.Add(ThrowIfReached(pages, reached, offset, id), 1);
        FreePages free = new();
        foreach (ulong id in FreelistPage.Read(page, pages.Path, offset))
        {
            if (id < 2 || id >= meta.HighWater)
                throw new CorruptionException(pages.Path, offset, $"free pages below {meta.HighWater}", $"page {id}");
            if (free.Contains(id))
                throw new CorruptionException(pages.Path, offset, "every free page once", $"page {id} twice");
            free.Add(ThrowIfReached(pages, reached, offset, id), 1);
        }

        return free;
    }

    private static ulong ThrowIfReached(PageSource pages, FreePages reached, long offset, ulong id) =>
        reached.Contains(id) ? throw new CorruptionException(pages.Path, offset, "no page of a tree in the list of free pages", $"page {id}") : id;

    private static FreePages Unreached(PageSource pages, FreePages reached)
    {
        ulong highWater = pages.Meta.HighWater;
        FreePages free = new();
        for (ulong page = 2; page < highWater; page++)
        {
            if (reached.Contains(page))
                continue;
            ulong start = page;
            while (page < highWater && !reached.Contains(page))
                page++;
            free.Add(start, (uint)(page - start));
        }

        return free;
    }
}
