using System.Buffers.Binary;
using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.State.Backends.Checkpoints;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>
/// The member's database file with a batch of writes in memory in front of it (docs/spec/storage.md, 5). The writing thread never waits for
/// the disk: another thread commits a sealed batch in one transaction, and reads see it all the time.
/// </summary>
/// <remarks>
/// There are two locks, taken in this order. <c>_commitGate</c> is held during I/O by a thread that commits or replaces the file; reads and
/// writes do not take it. <c>_gate</c> protects the batches and the reference to the committed state and is never held during I/O.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class Backend : IDisposable
{
    /// <summary>During a slow commit the next batch may grow to this multiple of its limit.</summary>
    public const int WaitFactor = 8;

    private readonly IFileSystem _files;
    private readonly string _path;
    private readonly BackendOptions _options;
    private readonly Lock _commitGate = new();
    private readonly Lock _gate = new();
    private BoltDatabase _database;
    private CommittedState _committed;
    private WriteBatch _open;
    private SealedBatch? _sealed;
    private Exception? _failure;
    private EntryId _lastApplied;
    private ulong _committedIndex;
    private int _sendsUnderWay;
    private bool _disposed;

    private Backend(IFileSystem files, string path, BackendOptions options, BoltDatabase database, Checkpoint? checkpoint)
    {
        _checkpoint = checkpoint;
        _checkpoint?.Discard = Discard;
        _files = files;
        _path = path;
        _options = options;
        BatchBytes = options.BatchBytes;
        _open = NewBatch(before: null);
        _database = database;
        _committed = new CommittedState(database);
        try
        {
            _lastApplied = ReadLastApplied(_committed);
        }
        catch
        {
            _committed.Release();
            throw;
        }

        _committedIndex = ConsistentIndex;
    }

    /// <summary>The file.</summary>
    public string Path => _path;

    /// <summary>The index of the last applied entry whose effects are written, but possibly not committed; 0 if there is none.</summary>
    public ulong ConsistentIndex => _lastApplied.Index;

    /// <summary>The term of that entry.</summary>
    public ulong ConsistentTerm => _lastApplied.Term;

    /// <summary>The consistent index with its term.</summary>
    internal EntryId LastApplied => _lastApplied;

    /// <summary>The consistent index that is durable in the file. Recovery does not need log entries up to it.</summary>
    public ulong CommittedIndex => Volatile.Read(ref _committedIndex);

    /// <summary>The number of puts and deletes in the open batch.</summary>
    public int PendingOperations => _open.Operations;

    /// <summary>True if the open batch has reached its limit and should be sealed.</summary>
    public bool WantsCommit => _open.Operations >= _options.BatchLimit || _open.Bytes >= BatchBytes || DecodedPagesLeft <= 0;

    /// <summary>
    /// True if the open batch has reached its maximum while another one is still being committed. No more entries may be applied until that
    /// is done.
    /// </summary>
    public bool MustWait => Volatile.Read(ref _sealed) != null
        && (_open.Operations >= (long)_options.BatchLimit * WaitFactor || _open.Bytes >= BatchBytes);

    /// <inheritdoc cref="BackendOptions.BatchBytes"/>
    internal long BatchBytes { get; set; }

    /// <summary>The size of the file in bytes.</summary>
    public long Size => Volatile.Read(ref _database).Size;

    /// <summary>The size of the file without its free pages, in bytes.</summary>
    public long SizeInUse => Volatile.Read(ref _database).SizeInUse;

    /// <inheritdoc cref="BoltDatabase.VerifyAgain"/>
    public void VerifyAgain() => Volatile.Read(ref _database).VerifyAgain();

    /// <summary>The duration of each part of the last commit. For the committing thread only.</summary>
    public BoltCommitTimes LastCommit => Volatile.Read(ref _database).LastCommit;

    /// <inheritdoc cref="BoltDatabase.LastSyncs"/>
    internal (TimeSpan Time, long Bytes) LastSyncs => Volatile.Read(ref _database).LastSyncs;

    /// <summary>The number of open read transactions.</summary>
    public int OpenReads => Volatile.Read(ref _database).OpenReads;

    /// <summary>The number of database images that are being sent to followers.</summary>
    public int SendsUnderWay => Volatile.Read(ref _sendsUnderWay);

    /// <summary>
    /// Opens or creates the file, with all buckets in it (but see <see cref="BackendOptions.ReadOnly"/>). A damaged file gives
    /// <see cref="CorruptionException"/>.
    /// </summary>
    public static Backend Open(IFileSystem files, string path, BackendOptions options)
    {
        Checkpoint? checkpoint = options is { ReadOnly: false, Checkpoint: { } kept } ? new Checkpoint(files, kept with { Syncs = !options.UnsafeNoFsync }) : null;
        BoltDatabase database = OpenDatabase(files, path, options, checkpoint);
        try
        {
            if (!options.ReadOnly)
            {
                RemoveLeftovers(files, path);
                CreateBuckets(database, checkpoint?.Note);
            }

            return new Backend(files, path, options, database, checkpoint);
        }
        catch
        {
            checkpoint?.Dispose();
            database.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Writes a record into the open batch. Records of bucket <c>key</c> must be written in ascending order, and only once.
    /// </summary>
    public void Put(Bucket bucket, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (bucket == Bucket.Key)
        {
            bool isRevision = Revision.TryRead(key, out Revision revision, out bool tombstone);
            Invariant.That(isRevision, $"a key of bucket key is a revision, not {Convert.ToHexString(key)}");
            PutRecord(new StoredRevision(revision, tombstone), value.ToArray());
            return;
        }

        byte[] ownKey = key.ToArray();
        byte[] ownValue = value.ToArray();
        lock (_gate)
            _open.Set(bucket, ownKey, ownValue);
    }

    /// <summary>Deletes a record. Does nothing if it does not exist.</summary>
    public void Delete(Bucket bucket, ReadOnlySpan<byte> key)
    {
        if (bucket == Bucket.Key)
        {
            bool isRevision = Revision.TryRead(key, out Revision revision, out bool tombstone);
            Invariant.That(isRevision, $"a key of bucket key is a revision, not {Convert.ToHexString(key)}");
            DeleteRecords([new StoredRevision(revision, tombstone)]);
            return;
        }

        byte[] ownKey = key.ToArray();
        lock (_gate)
            _open.Set(bucket, ownKey, null);
    }

    /// <summary>
    /// Sets the last entry whose effects are in the batch. Its index and term are committed together with them (docs/spec/storage.md, 5.3).
    /// </summary>
    public void SetLastApplied(EntryId entry)
    {
        lock (_gate)
            _lastApplied = entry;
    }

    /// <inheritdoc cref="SetLastApplied"/>
    [Obsolete("Use SetLastApplied.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void SetConsistentIndex(ulong index, ulong term) => SetLastApplied(new EntryId(term, index));

    /// <summary>Sets the configuration as JSON, which is committed with the batch.</summary>
    public void SetConfState(ReadOnlyMemory<byte> json) => Put(Bucket.Meta, MetaKeys.ConfState, json.Span);

    /// <summary>
    /// Closes the open batch for committing. Call it only between entries, so that the effects of an entry are in one transaction. Returns
    /// null if there is nothing to write, or if another sealed batch is not committed yet.
    /// </summary>
    /// <param name="force">True to seal the batch even if only the consistent index has changed.</param>
    public SealedBatch? Seal(bool force = false)
    {
        lock (_gate)
        {
            if (_sealed != null || (_open.Operations == 0 && !(force && ConsistentIndex != CommittedIndex)))
                return null;
            _sealed = new SealedBatch(_open.View(), _open.Operations, _lastApplied) { HistoryBytes = _open.HistoryBytes, InUseBefore = SizeInUse };
            _open = NewBatch(before: _sealed);
            return _sealed;
        }
    }

    /// <summary>
    /// Commits a sealed batch, which is durable afterwards. After a failure the backend is unusable and the member must stop. Does nothing
    /// if <see cref="CommitNow"/> has committed the batch already.
    /// </summary>
    public void Commit(SealedBatch batch)
    {
        lock (_commitGate)
            CommitNeedsGate(batch);
    }

    /// <summary>Says that somebody waits for the commit of the sealed batch. Any thread.</summary>
    internal void HurryCommit() => Volatile.Read(ref _sealed)?.HasTime = false;

    /// <summary>
    /// Seals and commits everything on the caller's thread, which must be the apply thread (recovery, shutdown, forced commits).
    /// </summary>
    public void CommitNow()
    {
        lock (_commitGate)
        {
            if (_sealed is { } waiting)
                CommitNeedsGate(waiting);
            if (Seal(force: true) is { } batch)
                CommitNeedsGate(batch);
        }
    }

    /// <summary>
    /// Frees pages that no reader needs any more, which lowers <see cref="SizeInUse"/>. The next commit does the same; this writes nothing. Waits for
    /// a running commit.
    /// </summary>
    public void ReleasePages()
    {
        lock (_commitGate)
            _database.BeginWrite().Dispose();
    }

    /// <summary>Counts the bytes of free pages. A backend that only reads keeps no list of them, so it may have to walk the file.</summary>
    internal long CountFreeBytes()
    {
        using BackendRead read = OpenRead();
        return (long)read.Committed.FreePages().Count * Volatile.Read(ref _database).PageSize;
    }

    /// <summary>Opens a consistent view of everything written so far.</summary>
    public BackendRead OpenRead()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            _committed.Acquire();
            return new BackendRead(_committed, _sealed?.View ?? BatchView.Empty, _open.View()) { Records = _records?.View() ?? default };
        }
    }

    /// <summary>
    /// Receives a file that was replaced, when no reader or mapping uses it any more and its name is durably gone. If it is null, the file
    /// is closed, which frees all its space at once. It is called on the thread of the last reader, and must return quickly and not throw.
    /// </summary>
    public Action<IFile>? TakesReplaced { get; set; }

    /// <summary>Computes the content hash for Maintenance.Hash (docs/spec/storage.md, 6.7), over everything written so far.</summary>
    public uint Hash()
    {
        using BackendRead read = OpenRead();
        uint hash = 0;
        BoltCursor names = read.Committed.Cursor();
        for (bool any = names.First(); any; any = names.Next())
        {
            hash = Crc32C.Update(hash, names.Key);
            hash = BucketNames.Find(names.Key) is { } known
                ? HashBucket(read, known, hash)
                : HashForeignBucket(read.Committed.Bucket(names.Key), hash);
        }

        return hash;
    }

    /// <summary>
    /// Opens an image of the last commit for Maintenance.Snapshot (docs/spec/storage.md, 7.1). Commit before what it must contain.
    /// </summary>
    /// <param name="forFollower">True if it is sent to another member: see <see cref="SendsUnderWay"/>.</param>
    public BackendImage OpenImage(bool forFollower = false)
    {
        CommittedState committed;
        RecordView records;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            records = _records?.View() ?? default;
            committed = _committed;
            committed.Acquire();
        }

        // Without the batches: the image does not contain them, and it may stay open for a long time.
        if (forFollower)
            Interlocked.Increment(ref _sendsUnderWay);
        return new BackendImage(new BackendRead(committed, BatchView.Empty, BatchView.Empty), records, forFollower ? () => Interlocked.Decrement(ref _sendsUnderWay) : null);
    }

    /// <summary>Closes the file. Uncommitted data is dropped. Open reads keep their data alive.</summary>
    public void Dispose()
    {
        lock (_commitGate)
        {
            CommittedState committed;
            lock (_gate)
            {
                if (_disposed)
                    return;
                _disposed = true;
                committed = _committed;
            }

            _defragmentation?.Dispose();
            _checkpoint?.Dispose();
            committed.CloseDatabaseWithIt();
            committed.Release();
        }
    }

    private static uint HashBucket(BackendRead read, Bucket bucket, uint hash)
    {
        BackendCursor cursor = read.Scan(bucket, []);
        while (cursor.MoveNext())
        {
            if (bucket == Bucket.Meta && (cursor.Key.SequenceEqual(MetaKeys.ConsistentIndex) || cursor.Key.SequenceEqual(MetaKeys.Term)
                || cursor.Key.SequenceEqual(MetaKeys.StorageVersion)))
            {
                continue;
            }

            hash = Crc32C.Update(Crc32C.Update(hash, cursor.Key), cursor.Value);
        }

        return hash;
    }

    private static uint HashForeignBucket(BoltBucket? bucket, uint hash)
    {
        if (bucket?.Cursor() is not { } cursor)
            return hash;
        for (bool any = cursor.First(); any; any = cursor.Next())
            hash = Crc32C.Update(Crc32C.Update(hash, cursor.Key), cursor.Value);
        return hash;
    }

    private static BoltOptions BoltOptionsOf(BackendOptions options) => new()
    {
        Now = options.Now,
        ReadOnly = options.ReadOnly,
        NoSync = options.UnsafeNoFsync,
        LockMemory = options.LockMemory,
        InitialMapBytes = options.InitialMapBytes,
        LockTimeout = options.LockTimeout,
    };

    private static void CreateBuckets(BoltDatabase database, byte[]? note)
    {
        bool complete = true;
        using (BoltReadTransaction read = database.BeginRead())
        {
            for (int i = 0; i < BucketNames.Count; i++)
                complete &= read.Bucket(BucketNames.Of((Bucket)i)) != null;
        }

        if (complete)
            return;
        using BoltWriteTransaction write = database.BeginWrite();
        for (int i = 0; i < BucketNames.Count; i++)
            write.CreateBucketIfMissing(BucketNames.Of((Bucket)i));
        write.Note = note;
        write.Commit();
    }

    private EntryId ReadLastApplied(CommittedState committed) => new(ReadMeta(committed, MetaKeys.Term), ReadMeta(committed, MetaKeys.ConsistentIndex));

    private ulong ReadMeta(CommittedState committed, ReadOnlySpan<byte> key)
    {
        // A file that was opened read-only may lack the bucket.
        if (committed.Bucket(Bucket.Meta) is not { } meta || !meta.TryGet(key, out ReadOnlySpan<byte> value))
            return 0;
        return value.Length == sizeof(ulong)
            ? BinaryPrimitives.ReadUInt64BigEndian(value)
            : throw new CorruptionException(_path, 0, $"8 bytes at meta/{System.Text.Encoding.ASCII.GetString(key)}", $"{value.Length} bytes");
    }

    private void CommitNeedsGate(SealedBatch batch)
    {
        if (batch.IsCommitted)
            return;
        Invariant.That(ReferenceEquals(batch, _sealed), $"only the batch that was sealed last is committed");
        ThrowIfFailed();
        try
        {
            WriteBatchInto(batch);
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }

        batch.IsCommitted = true;
        _defragmentation?.OnCommitted(batch);
        Publish(_database, new CommittedState(_database), batch);
    }

    private void ThrowIfFailed()
    {
        if (_failure != null)
            throw new IOException($"{_path}: nothing is written after a commit failed", _failure);
    }

    // From here on reads do not need the batch: the committed state contains it.
    private void Publish(BoltDatabase database, CommittedState next, SealedBatch? committed)
    {
        CommittedState previous;
        lock (_gate)
        {
            previous = _committed;
            _committed = next;
            _database = database;
            if (committed != null)
            {
                Volatile.Write(ref _committedIndex, committed.ConsistentIndex);
                Volatile.Write(ref _sealed, null);
            }
        }

        committed?.View.Memory?.Release();
        previous.Release();
    }

    private void WriteBatchInto(SealedBatch batch)
    {
        _checkpoint?.Add(_database, batch.View);
        using BoltWriteTransaction transaction = _database.BeginWrite();
        transaction.Note = _checkpoint?.Note;
        transaction.HasTime = () => batch.HasTime;
        WriteHistory(transaction, batch.View);
        for (int i = 0; i < BucketNames.Count; i++)
        {
            if (batch.View.Changes((Bucket)i) is not { } changes)
                continue;
            BoltBucket bucket = transaction.CreateBucketIfMissing(BucketNames.Of((Bucket)i));
            foreach ((byte[] key, byte[]? value) in changes)
            {
                if (value == null)
                    bucket.Delete(key);
                else
                    bucket.PutWithoutCopy(key, value);
            }
        }

        WriteConsistentIndex(transaction, batch);
        transaction.Commit();
    }

    private static void WriteHistory(BoltWriteTransaction transaction, BatchView view)
    {
        if (view.LogCount == 0 && view.Deleted.Length == 0)
            return;
        BoltBucket bucket = transaction.CreateBucketIfMissing(BucketNames.Of(Bucket.Key));
        bucket.FillPercent = 0.9;
        byte[] keys = LargeArrays.Allocate(view.LogCount * Revision.TombstoneKeyLength);
        int used = 0;
        foreach (ref readonly LogRecord record in view.Log)
        {
            if (view.Deletes(record.Key.Revision))
                continue;
            int length = record.Key.Write(keys.AsSpan(used));
            bucket.PutWithoutCopy(keys.AsMemory(used, length), record.Value);
            used += length;
        }

        bucket.DeleteAll(new RecordKeys(view.Deleted));
    }

    // In the same transaction as the effects it covers: otherwise an entry would be applied twice after a crash.
    private static void WriteConsistentIndex(BoltWriteTransaction transaction, SealedBatch batch)
    {
        if (batch.ConsistentIndex == 0)
            return;
        BoltBucket meta = transaction.CreateBucketIfMissing(BucketNames.Of(Bucket.Meta));
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(number, batch.ConsistentIndex);
        meta.Put(MetaKeys.ConsistentIndex, number);
        if (batch.ConsistentTerm == 0)
            return;
        BinaryPrimitives.WriteUInt64BigEndian(number, batch.ConsistentTerm);
        meta.Put(MetaKeys.Term, number);
    }
}
