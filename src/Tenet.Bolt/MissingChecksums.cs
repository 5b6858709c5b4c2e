using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;

namespace Tenet.Bolt;

/// <summary>The pages of one state that bbolt wrote, and the two ways to give them checksums (docs/spec/storage.md, 4.1).</summary>
/// <remarks>They are changed only after the whole state has been read, so a file that is found damaged stays as it is.</remarks>
internal sealed class MissingChecksums
{
    /// <summary>Each commit of a rewrite takes so many bytes of pages. The next one uses the pages that it has freed.</summary>
    private const long StepBytes = 4 << 20;

    /// <summary>A page that is written again may become two, and the branches above it are written too.</summary>
    private const int GrowthFactor = 4;

    private const double FillPercent = 0.9;

    private readonly List<ulong> _withSpace = [];
    private readonly Queue<FullPage> _full = [];

    /// <summary>True if a page had no checksum, also one whose end only damage explains. Such a page gets none.</summary>
    public bool HasSeenAny { get; private set; }

    /// <summary>The number of pages that wait for a checksum.</summary>
    public int Count => _withSpace.Count + _full.Count;

    /// <summary>Looks at a page that has just been read, in the tree with this root.</summary>
    public void Note(PageSource pages, ulong root, ulong id)
    {
        ReadOnlySpan<byte> page = pages.Unverified(id);
        if (PageChecksum.IsPresent(page))
            return;
        HasSeenAny = true;
        if (PageChecksum.IsMissing(page))
            _withSpace.Add(id);
        else if (PageChecksum.HasNoSpace(page))
            _full.Enqueue(new FullPage(root, pages.PageAgain(id).Key(0).ToArray(), page.Length));
    }

    /// <summary>
    /// Writes the checksums for which a page has space, without a sync. The file does not grow. Each lies within one sector and replaces zeros, so after a
    /// crash a page has its checksum or has none.
    /// </summary>
    public void WriteInPlace(IFile file, PageSource pages)
    {
        _withSpace.Sort();
        PagePrefetch prefetch = new(file, pages.Meta.PageSize);
        Span<byte> end = stackalloc byte[PageChecksum.Bytes];
        for (ReadOnlySpan<ulong> next = [.. _withSpace]; !next.IsEmpty; next = next[1..])
        {
            prefetch.Fetch(next, 1);
            ReadOnlySpan<byte> page = pages.Unverified(next[0]);
            prefetch.Fetch(next, pages.CountOf(next[0]));
            PageChecksum.Write(end, Crc32C.Compute(page[..^end.Length]));
            file.Write(end, pages.OffsetOf(next[0]) + page.Length - end.Length);
        }

        _withSpace.Clear();
    }

    /// <summary>Writes the pages without space again, in ordinary commits that change no record. Nothing else may have been committed since they were noted.</summary>
    /// <param name="database">Their database.</param>
    /// <param name="mayGrow">Says before each commit whether the file may grow by so many bytes.</param>
    public void Rewrite(BoltDatabase database, Func<long, bool> mayGrow)
    {
        if (_full.Count == 0)
            return;
        Dictionary<ulong, byte[]> names = BucketsByRoot(database, out ulong top);
        while (NextStep() is [_, ..] step && mayGrow(GrowthFactor * step.Sum(static page => page.Bytes)))
        {
            using BoltWriteTransaction transaction = database.BeginWrite();
            foreach (FullPage page in step)
            {
                // etcd nests no buckets.
                BoltBucket? bucket = page.Root == top ? transaction.Root : names.TryGetValue(page.Root, out byte[]? name) ? transaction.Bucket(name) : null;
                bucket?.FillPercent = FillPercent;
                bucket?.Tree.Touch(page.FirstKey);
            }

            transaction.Commit();
            step.ForEach(_ => _full.Dequeue());
        }
    }

    private static Dictionary<ulong, byte[]> BucketsByRoot(BoltDatabase database, out ulong top)
    {
        using BoltReadTransaction read = database.BeginRead();
        top = read.Root.RootPage;
        Dictionary<ulong, byte[]> names = [];
        for (BoltCursor cursor = read.Cursor(); cursor.Next();)
        {
            if (read.Bucket(cursor.Key) is { } bucket)
                names[bucket.RootPage] = cursor.Key.ToArray();
        }

        return names;
    }

    private List<FullPage> NextStep()
    {
        long bytes = 0;
        return [.. _full.TakeWhile(page => (bytes += page.Bytes) - page.Bytes < StepBytes)];
    }

    private readonly record struct FullPage(ulong Root, byte[] FirstKey, long Bytes);
}
