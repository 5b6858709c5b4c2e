using System.Diagnostics;
using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Space;
using Tenet.Foundation;

namespace Tenet.Bolt;

/// <summary>
/// The one transaction that changes the file. It is used by one thread at a time and ends with <see cref="Commit"/>, or with
/// <see cref="BoltReadTransaction.Dispose"/>, which rolls back.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BoltWriteTransaction : BoltReadTransaction
{
    private readonly PageLedger _ledger;
    private readonly ByteArena _arena = new();

    internal BoltWriteTransaction(BoltDatabase database, CommittedSnapshot snapshot, PageLedger ledger)
        : base(database, snapshot, ledger)
    {
        _ledger = ledger;
    }

    /// <inheritdoc/>
    public override ulong TxId => base.TxId + 1;

    /// <inheritdoc/>
    public override bool IsWritable => true;

    internal PageLedger Ledger => _ledger;

    /// <summary>16 bytes to commit together with a <see cref="PageMap"/>; null to commit neither. Not for a file that stores bbolt's list of free pages.</summary>
    internal byte[]? Note { get; set; }

    /// <summary>While this says true, the commit leaves the disk to others (<see cref="WriteSteps"/>).</summary>
    internal Func<bool>? HasTime { get; set; }

    /// <summary>Creates a top-level bucket.</summary>
    /// <exception cref="InvalidOperationException">The bucket exists.</exception>
    public BoltBucket CreateBucket(ReadOnlySpan<byte> name) => Root.CreateBucket(name);

    /// <summary>Gets a top-level bucket, which is created if it is missing.</summary>
    public BoltBucket CreateBucketIfMissing(ReadOnlySpan<byte> name) => Root.CreateBucketIfMissing(name);

    /// <summary>Deletes a top-level bucket with its content.</summary>
    /// <exception cref="InvalidOperationException">The bucket does not exist.</exception>
    public void DeleteBucket(ReadOnlySpan<byte> name) => Root.DeleteBucket(name);

    /// <summary>Makes the changes durable and visible to later transactions. After an error the changes are dropped.</summary>
    /// <exception cref="IOException">Writing failed (the database stays usable) or a sync failed (every later write is refused).</exception>
    public void Commit()
    {
        CommittedSnapshot before = Snapshot;
        try
        {
            Meta meta = before.Meta;
            DirtyPages pages = new(_ledger, meta.PageSize, meta.HighWater);
            long startedAt = Stopwatch.GetTimestamp();
            Root.WriteChanges(pages, isRoot: true);
            ulong freelist = ReplaceFreelist(before, pages);
            PageMap? map = Note is null ? null : PageMap.Next(Database.Map, Note, _ledger, pages);
            Database.Map?.Free(_ledger, map);
            long placedAt = Stopwatch.GetTimestamp();
            meta = meta with
            {
                Root = Root.RootPage,
                Sequence = Root.Sequence,
                Freelist = freelist,
                HighWater = pages.HighWater,
                TxId = TxId,
                HasAllChecksums = meta.HasAllChecksums || Database.HasFoundAllChecksums || (NewFile.Is(meta) && Root.RootPage != meta.Root),
            };
            Database.Store(meta, pages, map, HasTime);
            Database.Publish(meta, pages.Extended, map);
            Database.LastCommit = new BoltCommitTimes(
                pages.Merging, Stopwatch.GetElapsedTime(startedAt, placedAt) - pages.Merging, Stopwatch.GetElapsedTime(placedAt));
        }
        finally
        {
            Dispose();
        }

        if (Database.IsStrict)
            CheckCommitted();
    }

    internal ReadOnlyMemory<byte> Keep(ReadOnlySpan<byte> bytes) => _arena.Copy(bytes);

    private protected override void End(CommittedSnapshot snapshot) => Database.EndWrite();

    private ulong ReplaceFreelist(CommittedSnapshot before, DirtyPages pages)
    {
        ulong old = before.Meta.Freelist;
        if (old != Meta.NoFreelist)
            _ledger.Free(old, (uint)(before.Pages.Raw(old).Length / before.Meta.PageSize));
        return Database.StoresFreelist ? pages.AddFreelist() : Meta.NoFreelist;
    }

    private void CheckCommitted()
    {
        using BoltReadTransaction view = Database.BeginRead();
        BoltCheckReport report = view.Check();
        Invariant.That(report.IsSound, $"{Database.Path} after commit {view.TxId}: {report}");
    }
}
