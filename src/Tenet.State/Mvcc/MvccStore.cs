using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Accounting;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// The key-value store with its history (docs/spec/storage.md, 6). Any thread can read and sees one revision; only the apply thread writes.
/// </summary>
/// <remarks>
/// <c>_indexLock</c> protects the key index and the revisions. It is held for a limited
/// number of keys at a time and during I/O only to read a spilled index; the backend's <c>_gate</c> may be taken under it. A read that needs the index in several
/// steps pins its revision, so that no compaction prunes what it still has to visit.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class MvccStore : IDisposable
{
    // The maximum number of keys visited under the lock without a pause: some ten microseconds.
    internal const int SliceKeys = 512;

    private readonly Backend _backend;
    private readonly ILeaseAttachments _leases;
    private KeyIndex _index;
    private readonly ReaderWriterLockSlim _indexLock = new(LockRecursionPolicy.NoRecursion);
    private readonly RevisionPins _pins = new();
    private readonly MvccWrite _write;
    private volatile CountedPrefixes _prefixes;

    /// <summary>True while <see cref="_leases"/> has exactly the leases that the newest records name.</summary>
    private volatile bool _areLeasesAttached;
    private bool _namesMissingLease;
    private long _currentRevision;
    private long _compactRevision;

    private MvccStore(Backend backend, ILeaseAttachments leases)
    {
        _backend = backend;
        _leases = leases;
        _index = new KeyIndex();
        _write = new MvccWrite(this);
        _prefixes = new CountedPrefixes(this, [], earlier: null);
    }

    /// <summary>The revision of the last write transaction that changed something; 1 on an empty store.</summary>
    public long CurrentRevision => Volatile.Read(ref _currentRevision);

    /// <summary>The revision of the last accepted compaction; −1 if there was none.</summary>
    public long CompactRevision => Volatile.Read(ref _compactRevision);

    /// <summary>Receives all writes. Set it once, before the first write.</summary>
    public IMvccObserver? Observer { get; set; }

    /// <summary>The number of existing keys.</summary>
    public int KeyCount
    {
        get
        {
            _indexLock.EnterReadLock();
            try
            {
                return _index.LiveCount;
            }
            finally
            {
                _indexLock.ExitReadLock();
            }
        }
    }

    /// <summary>How answers are read. Set it once, before the first read.</summary>
    internal ReadLimits Limits { get; set; } = ReadLimits.Default;

    /// <summary>
    /// True once a range has met a damaged record. An answer that has begun can only be cut off. So from then on, answers are read in full while they
    /// are measured, and their callers get the reason.
    /// </summary>
    internal bool HasMetDamage { get; set; }

    /// <summary>Counts the operations; null if nobody reads the counts. Set it before the first one.</summary>
    internal StoreMetrics? Metrics { get; set; }

    /// <summary>The prefixes whose keys are counted. Set by the apply thread, between entries.</summary>
    internal CountedPrefixes Prefixes
    {
        get => _prefixes;
        set => _prefixes = value;
    }

    /// <summary>About the memory of the key index. Any thread.</summary>
    internal long IndexBytes => Volatile.Read(ref _index).Bytes;

    /// <summary>About the memory of the key index and the table of records. Any thread.</summary>
    internal long MemoryBytes => IndexBytes + _backend.RecordTableBytes;

    /// <summary>
    /// Rebuilds the index from the backend, and attaches keys to leases, which must be loaded before (docs/spec/storage.md, 6.4).
    /// </summary>
    public static MvccStore Restore(Backend backend, ILeaseAttachments leases, IParallelRunner runner) => Restore(backend, leases, runner, new RestoreMemory());

    /// <exception cref="InsufficientMemoryException">The index needs more than <see cref="RestoreMemory.BytesMax"/>.</exception>
    internal static MvccStore Restore(Backend backend, ILeaseAttachments leases, IParallelRunner runner, RestoreMemory memory)
    {
        HistoryRestore restore = new(backend, runner, memory);
        restore.Run();
        restore.AttachLeases(leases);
        MvccStore store = new(backend, leases);
        store.Take(restore);
        return store;
    }

    /// <summary>
    /// Says that the attachments are those of this index, and may be asked by any thread. It holds until the store is replaced. An older etcd can leave
    /// a key whose lease is gone; lists of keys then go on reading records.
    /// </summary>
    internal void OnLeasesAttached() => _areLeasesAttached = !_namesMissingLease;

    /// <summary>Starts a write transaction; dispose it to end it. Apply thread, one at a time.</summary>
    public MvccWrite BeginWrite()
    {
        _write.Begin(_currentRevision);
        return _write;
    }

    /// <summary>
    /// Gets a copy of the encoded KeyValue of a key at a revision (0: the current one). False if the key did not exist, or if the revision
    /// is compacted or in the future.
    /// </summary>
    public bool TryGetAt(ReadOnlySpan<byte> key, long revision, out ReadOnlyMemory<byte> keyValue)
    {
        keyValue = default;
        FindNow(key, revision, out FoundKey found);
        using BackendRead? read = found.Read;
        if (read is null)
            return false;
        keyValue = LargeArrays.Copy(LoadRecord(read, found.Version.Modified));
        return true;
    }

    /// <summary>Releases the store. No call may be running. The backend stays open.</summary>
    public void Dispose()
    {
        _write.Dispose();
        _indexLock.Dispose();
    }

    /// <summary>Opens a view for a read of the member itself. It keeps its index and its file, also if a leader's snapshot replaces them.</summary>
    /// <param name="from">The index keeps what it has from this revision on, and at least the current one.</param>
    /// <param name="holdsCompactions">False if the caller pins its revision in another way.</param>
    internal ReadView OpenView(long from = long.MaxValue, bool holdsCompactions = true)
    {
        _indexLock.EnterReadLock();
        try
        {
            long pinned = holdsCompactions ? Math.Min(from, _currentRevision) : long.MaxValue;
            ReadView view = new(_pins, pinned, _backend.OpenRead())
            {
                Index = _index,
                IndexLock = _indexLock,
                RepeatedDeletions = _repeatedDeletions,
                CurrentRevision = _currentRevision,
                CompactRevision = _compactRevision,
            };
            _pins.Add(pinned);
            return view;
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>Loads the record of a revision that the index refers to.</summary>
    internal ReadOnlySpan<byte> LoadRecord(BackendRead read, Revision revision)
    {
        if (!read.TryGetRecord(new StoredRevision(revision, IsTombstone: false), out ReadOnlySpan<byte> record))
            throw Missing(revision);
        return record;
    }

    internal int PageSize => _backend.PageSize;

    /// <summary>Same as <see cref="LoadRecord"/>, optimised for many records in a row.</summary>
    internal ReadOnlySpan<byte> LoadNextRecord(BackendRead read, Revision revision, int triesMax = 1)
    {
        if (!read.TryGetNextRecord(new StoredRevision(revision, IsTombstone: false), out ReadOnlySpan<byte> record, triesMax))
            throw Missing(revision);
        return record;
    }

    /// <summary>The same for a put or a deletion.</summary>
    internal ReadOnlySpan<byte> LoadNextRecord(BackendRead read, StoredRevision position) =>
        read.TryGetNextRecord(position, out ReadOnlySpan<byte> record) ? record : throw Missing(position.Revision);

    /// <summary>The key in a record.</summary>
    internal ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> record, Revision revision) => ReadUserKey(record, revision);

    private CorruptionException Missing(Revision revision) => new(_backend.Path, 0, $"a record of revision {revision.Main}_{revision.Sub}", "none");
}
