using Tenet.Bolt.Checking;
using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Space;
using Tenet.Bolt.Trees;

namespace Tenet.Bolt;

/// <summary>
/// A stable view of a committed state. Spans and memory from it, its buckets and its cursors are valid until it is disposed. They must not
/// be accessed later, because the file may no longer be mapped.
/// </summary>
/// <remarks>Several threads may read with it at the same time, each with its own cursors. Dispose it after all have finished.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public class BoltReadTransaction : IDisposable
{
    private readonly BoltDatabase _database;
    private CommittedSnapshot? _snapshot;

    internal BoltReadTransaction(BoltDatabase database, CommittedSnapshot snapshot)
        : this(database, snapshot, null)
    {
    }

    private protected BoltReadTransaction(BoltDatabase database, CommittedSnapshot snapshot, PageLedger? ledger)
    {
        _database = database;
        _snapshot = snapshot;
        Meta meta = snapshot.Meta;
        Root = new BoltBucket(this, new Tree(snapshot.Pages, ledger, meta.Root), meta.Sequence);
    }

    /// <summary>The transaction ID of the state; for a write transaction, the ID it will commit.</summary>
    public virtual ulong TxId => Snapshot.Meta.TxId;

    /// <summary>The size of all pages that were ever used, in bytes.</summary>
    public long Size => Snapshot.Meta.Size;

    /// <summary>True for a write transaction.</summary>
    public virtual bool IsWritable => false;

    /// <summary>Length in bytes of the snapshot image (docs/spec/storage.md, 7.1).</summary>
    public long ImageLength => Size;

    /// <summary>The root bucket, which contains the top-level buckets.</summary>
    internal BoltBucket Root { get; }

    internal string Path => _database.Path;

    internal CommittedSnapshot Snapshot
    {
        get
        {
            CommittedSnapshot? snapshot = _snapshot;
            ObjectDisposedException.ThrowIf(snapshot is null, this);
            return snapshot;
        }
    }

    private protected BoltDatabase Database => _database;

    /// <summary>Gets a top-level bucket; null if it does not exist.</summary>
    public BoltBucket? Bucket(ReadOnlySpan<byte> name) => Root.Bucket(name);

    /// <summary>Creates a cursor over the names of the top-level buckets.</summary>
    public BoltCursor Cursor() => Root.Cursor();

    /// <summary>Copies a part of the snapshot image, for sending it in chunks.</summary>
    /// <returns>Bytes copied; fewer than asked only at the end of the image.</returns>
    public int ReadImage(long offset, Span<byte> destination)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        return SnapshotImage.Read(Snapshot.Pages, offset, destination);
    }

    /// <summary>Writes the whole snapshot image.</summary>
    public void WriteImage(Stream target)
    {
        byte[] chunk = new byte[64 * 1024];
        long offset = 0;
        for (int length = ReadImage(offset, chunk); length > 0; length = ReadImage(offset, chunk))
        {
            target.Write(chunk, 0, length);
            offset += length;
        }
    }

    /// <summary>Checks every page of the committed state (docs/spec/storage.md, 4.10); a write transaction checks the state that it began from.</summary>
    /// <param name="fromPage">The page whose subtree is checked; 0 checks the whole file.</param>
    public BoltCheckReport Check(ulong fromPage = 0) => ConsistencyCheck.Run(Snapshot.Pages, _database.FreePagesOf(Snapshot), fromPage);

    /// <summary>Reads all pages in use and verifies their checksums, also of those that were verified before.</summary>
    /// <exception cref="Foundation.CorruptionException">A page is damaged.</exception>
    public void Verify() => FreePageScan.Load(Snapshot.Pages.VerifiedAnew());

    /// <summary>Gets the pages below the high water mark that this state does not use, ascending.</summary>
    /// <exception cref="Foundation.CorruptionException">The stored list, or the tree, is damaged.</exception>
    public IReadOnlyList<ulong> FreePages()
    {
        ulong[] free = _database.FreePagesOf(Snapshot) ?? FreePageScan.Load(Snapshot.Pages).ToArray();
        Array.Sort(free);
        return free;
    }

    /// <summary>Ends the transaction. The changes of an uncommitted write transaction are dropped.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _snapshot, null) is { } snapshot)
            End(snapshot);
        GC.SuppressFinalize(this);
    }

    /// <summary>Verifies the state, and begins to read its snapshot image.</summary>
    /// <exception cref="Foundation.CorruptionException">A page is damaged, or cannot be read.</exception>
    internal VerifiedImage OpenImage() => new(Snapshot.Pages, _database.NewPrefetch());

    internal PathPrefetch PrefetchOf(BoltBucket bucket) => new(Snapshot.Pages, _database.NewPrefetch(), bucket.RootPage);

    /// <summary>The same bucket for a reader that verifies each value itself; null if it has no pages of its own.</summary>
    internal BoltBucket? WithoutChecksums(BoltBucket bucket) =>
        bucket.RootPage == 0 ? null : new BoltBucket(this, new Tree(Snapshot.Pages.WithoutChecksums(), null, bucket.RootPage), bucket.Sequence);

    internal void ThrowIfEnded() => ObjectDisposedException.ThrowIf(_snapshot is null, this);

    private protected virtual void End(CommittedSnapshot snapshot) => _database.EndRead(snapshot);
}
