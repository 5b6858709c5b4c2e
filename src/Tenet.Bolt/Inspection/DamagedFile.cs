using Tenet.Bolt.Pages;
using Tenet.Bolt.Space;
using Tenet.Foundation.Files;

namespace Tenet.Bolt.Inspection;

/// <summary>A committed state: the root page of its root bucket, and the note of the file's owner, if it has one.</summary>
internal sealed record FoundState(ulong Root, byte[]? Note);

/// <summary>Reads whatever a file still has. It maps nothing, because an unreadable sector of a mapping ends the process.</summary>
internal sealed class DamagedFile
{
    private const int SectorBytes = 512;
    private const int NodeBytesMax = 1 << 30;
    private const int DepthMax = 64;

    /// <summary>A value can look like the header of a page. So many headers settle the size.</summary>
    private const int HeadersEnough = 64;

    private readonly IFile? _file;
    private readonly long _length;
    private readonly int _pageBytes;

    /// <param name="file">Null for a file that is gone.</param>
    public DamagedFile(IFile? file)
    {
        (_file, _length) = (file, file?.Length ?? 0);
        List<Meta> metas = [];
        for (long at = 0; at <= Meta.PageSizeMax; at = Math.Max(Meta.PageSizeMin, 2 * at))
        {
            if (Meta.TryRead(Read(at, Meta.Bytes, out _), out Meta meta, out _) && (at == 0 || at == meta.PageSize))
                metas.Add(meta);
        }

        _pageBytes = metas.Count > 0 ? metas[0].PageSize : PageBytesByHeaders();
        States = [.. metas.OrderByDescending(static meta => meta.TxId).Select(meta => new FoundState(meta.Root, NoteOf(meta)))];
    }

    /// <summary>Those of the valid meta pages, newest first.</summary>
    public IReadOnlyList<FoundState> States { get; }

    /// <summary>The pages in which one flipped bit was corrected.</summary>
    public SortedSet<ulong> Corrected { get; } = [];

    public SortedSet<ulong> Damaged { get; } = [];

    /// <summary>The leaves of a tree, in order. A damaged one stands wherever something may be missing.</summary>
    public IEnumerable<FoundPage> Leaves(ulong root) => Walk(root, firstKey: null, seen: [], depth: 0);

    /// <summary>The leaves of the bucket that an element names.</summary>
    public IEnumerable<FoundPage> Leaves(FoundItem bucket)
    {
        if (!bucket.IsBucket || bucket.Value.Length < BucketHeader.Bytes)
            return [FoundPage.Lost];
        ulong root = BucketHeader.Read(bucket.Value.Span, "", 0).Root;
        return root == 0 ? [FoundPage.Parse(bucket.Value[BucketHeader.Bytes..], fitsChecksum: true)] : Leaves(root);
    }

    /// <summary>Every well-formed leaf of the file. Some are free pages, with what was deleted or replaced long ago.</summary>
    public IEnumerable<FoundPage> AllLeaves()
    {
        for (ulong id = 2; Holds(id); id++)
        {
            PageHeader header = HeaderOf(id);
            if (header.Id == id && header.Flags == PageFlags.Leaf && ReadPage(id, out _) is { Trust: not Trust.Damaged } leaf)
                yield return leaf;
        }
    }

    private IEnumerable<FoundPage> Walk(ulong id, ReadOnlyMemory<byte>? firstKey, HashSet<ulong> seen, int depth)
    {
        bool isCorrected = false;
        FoundPage page = Holds(id) && depth < DepthMax && seen.Add(id) ? ReadPage(id, out isCorrected) : FoundPage.Lost;

        // A write that the disk has dropped leaves an older page with a good checksum.
        if (firstKey is { } expected && !(page.Items is [var first, ..] && first.Key.Span.SequenceEqual(expected.Span)))
            page = page.AtBest(Trust.Damaged);
        if (page.Trust == Trust.Damaged)
            Damaged.Add(id);
        else if (isCorrected)
            Corrected.Add(id);
        if (page.IsLeaf)
            return [page];
        IEnumerable<FoundPage> below = page.Items.SelectMany(item => Walk(item.Child, item.Key, seen, depth + 1));
        if (page.Trust != Trust.Sound)
            below = below.Select(static leaf => leaf.AtBest(Trust.Unchecked));
        return page.Trust == Trust.Damaged ? below.Append(FoundPage.Lost) : below;
    }

    /// <summary>A page begins with its number, so its place tells the size. Without any page, no size finds one.</summary>
    private int PageBytesByHeaders()
    {
        Dictionary<long, int> headers = new() { [Meta.PageSizeMin] = 0 };
        for (long at = 0; at < _length && !headers.ContainsValue(HeadersEnough); at += Meta.PageSizeMin)
        {
            PageHeader header = PageHeader.Read(Read(at, PageHeader.Bytes, out _));
            if (header is not { Id: >= 2, Flags: PageFlags.Leaf or PageFlags.Branch } || (ulong)at % header.Id != 0)
                continue;
            long size = (long)((ulong)at / header.Id);
            if (size is >= Meta.PageSizeMin and <= Meta.PageSizeMax && long.IsPow2(size))
                headers[size] = headers.GetValueOrDefault(size) + 1;
        }

        return (int)headers.MaxBy(static each => each.Value).Key;
    }

    private bool Holds(ulong id) => id >= 2 && id < (ulong)(_length / _pageBytes);

    private PageHeader HeaderOf(ulong id) => PageHeader.Read(Read((long)id * _pageBytes, PageHeader.Bytes, out _));

    private FoundPage ReadPage(ulong id, out bool isCorrected)
    {
        long offset = (long)id * _pageBytes;
        long claimed = (HeaderOf(id).Overflow + 1L) * _pageBytes;
        byte[] bytes = Read(offset, claimed <= Math.Min(NodeBytesMax, _length - offset) ? (int)claimed : _pageBytes, out bool isWhole);
        bool fits = PageChecksum.Fits(bytes);
        FoundPage? corrected = !fits && isWhole ? FoundPage.Correct(bytes) : null;
        isCorrected = corrected is not null;
        FoundPage page = corrected ?? FoundPage.Parse(bytes, fits);
        return PageHeader.Read(bytes).Id == id && (isWhole || fits) ? page : page.AtBest(Trust.Damaged);
    }

    private byte[]? NoteOf(in Meta meta) => PageMap.NoteIn(Read((long)(meta.TxId % 2) * meta.PageSize, meta.PageSize, out _), meta);

    /// <summary>An unreadable sector gives zeros.</summary>
    private byte[] Read(long offset, int length, out bool isWhole)
    {
        byte[] bytes = new byte[length];
        isWhole = TryRead(bytes, offset);
        for (int at = 0; !isWhole && at < length; at += SectorBytes)
            TryRead(bytes.AsSpan(at, Math.Min(SectorBytes, length - at)), offset + at);
        return bytes;
    }

    private bool TryRead(Span<byte> bytes, long offset)
    {
        try
        {
            return _file?.Read(bytes, offset) == bytes.Length;
        }
        catch (IOException)
        {
            bytes.Clear();
            return false;
        }
    }
}
