using System.Buffers.Binary;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Space;
using Tenet.Bolt.Trees;
using Tenet.Foundation;

namespace Tenet.Bolt.Files;

/// <summary>The new pages of a commit. Each page is assembled only while it is written, directly from its keys and values.</summary>
internal sealed class DirtyPages(PageLedger ledger, int pageSize, ulong highWater)
{
    /// <summary>A leaf with so few records is soon freed as a whole, and apart from its neighbours.</summary>
    private const int LargeRecordsMax = 4;

    private readonly List<DirtyPage> _pages = [];

    public int PageSize => pageSize;

    /// <summary>The bytes of a page before its checksum.</summary>
    public int ContentBytes => pageSize - PageChecksum.Bytes;

    public long TotalBytes => _pages.Sum(static page => page.Pages) * pageSize;

    /// <summary>The time spent merging nodes.</summary>
    public TimeSpan Merging { get; set; }

    /// <summary>The first page that was never used, after the new pages.</summary>
    public ulong HighWater { get; private set; } = highWater;

    /// <summary>The pages after the old high water mark.</summary>
    public List<PageSpan> Extended { get; } = [];

    /// <summary>The number of pages that a node of this size takes.</summary>
    public long CountFor(long bytes) => (bytes + PageChecksum.Bytes + pageSize - 1) / pageSize;

    /// <summary>Assigns a page to entries of a node.</summary>
    /// <returns>The page.</returns>
    public ulong Add(Node node, int from, int to, long bytes)
    {
        Invariant.That(to - from < FreelistPage.CountInBody, $"{to - from} elements on one page");
        Invariant.That(node.IsLeaf || to - from >= 2, $"a branch page with {to - from} children");
        uint pages = checked((uint)CountFor(bytes));
        ulong id = Allocate(pages);
        _pages.Add(new DirtyPage(id, pages, node, from, to, null));
        return id;
    }

    /// <summary>Assigns pages to the list of free pages. Nothing may be allocated or freed afterwards.</summary>
    public ulong AddFreelist()
    {
        uint pages = (uint)FreelistPage.PagesFor(ledger.StoredCount, pageSize);
        ulong id = Allocate(pages);
        _pages.Add(new DirtyPage(id, pages, null, 0, 0, ledger.StoredIds()));
        return id;
    }

    /// <summary>Assigns pages to bytes that belong to no tree. To other programs they look like an old, empty list of free pages.</summary>
    public ulong AddBytes(byte[] bytes, uint pages)
    {
        ulong id = Allocate(pages);
        _pages.Add(new DirtyPage(id, pages, null, 0, 0, [], bytes));
        return id;
    }

    /// <summary>Writes all pages in ascending order.</summary>
    public void WriteTo(SequentialPageWriter writer, VerifiedPages verified, WriteSteps? steps)
    {
        _pages.Sort(static (left, right) => left.Id.CompareTo(right.Id));
        foreach (DirtyPage page in _pages)
        {
            verified.Remove(page.Id);
            writer.BeginPage((long)page.Id * pageSize);
            if (page.Node is null)
                WriteFreelist(writer, page);
            else
                NodeWriter.WritePage(writer, page.Id, page.Pages - 1, page.Node, page.From, page.To);
            writer.EndPage((long)(page.Id + page.Pages) * pageSize);

            // Linux caches a large write in one large folio, and later treats all of it as dirty when one of its pages is reused.
            if (page.To - page.From <= LargeRecordsMax)
                writer.Flush();
            steps?.Add(writer, (long)page.Id * pageSize);
        }
    }

    private static void WriteFreelist(SequentialPageWriter writer, in DirtyPage page)
    {
        ulong[] ids = page.FreeIds!;
        bool countInBody = ids.Length >= FreelistPage.CountInBody;
        ushort count = countInBody ? (ushort)FreelistPage.CountInBody : (ushort)ids.Length;
        new PageHeader(page.Id, PageFlags.Freelist, count, page.Pages - 1).Write(writer.Take(PageHeader.Bytes));
        if (countInBody)
            BinaryPrimitives.WriteUInt64LittleEndian(writer.Take(sizeof(ulong)), (ulong)ids.Length);
        foreach (ulong id in ids)
            BinaryPrimitives.WriteUInt64LittleEndian(writer.Take(sizeof(ulong)), id);
        writer.Append(page.Bytes);
    }

    private ulong Allocate(uint pages)
    {
        ulong id = ledger.Allocate(pages);
        if (id != 0)
            return id;
        id = HighWater;
        HighWater += pages;
        Extended.Add(new PageSpan(id, pages, 0));
        return id;
    }

    private readonly record struct DirtyPage(ulong Id, uint Pages, Node? Node, int From, int To, ulong[]? FreeIds, byte[]? Bytes = null);
}
