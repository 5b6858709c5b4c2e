using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Space;
using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.Bolt;

/// <summary>A database file: a copy-on-write B+tree for many concurrent readers and one writer.</summary>
/// <remarks>
/// Committed pages are never changed in place. A read transaction sees the state that was newest when it began; readers and writer do not
/// wait for each other. Any thread may begin and end transactions. A read transaction and its buckets may be used by several threads at the
/// same time, a cursor or a write transaction only by one.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BoltDatabase : IDisposable
{
    private static readonly TimeSpan LockRetry = TimeSpan.FromMilliseconds(50);
    private const int WriteBufferBytes = 256 * 1024;

    private readonly IFile _file;
    private readonly BoltOptions _options;
    private string _path;
    private volatile bool _noSync;
    private readonly SemaphoreSlim _writer = new(1, 1);
    private readonly SequentialPageWriter _pageWriter = new(new byte[WriteBufferBytes]);
    private readonly VerifiedPages _verified = new();
    private readonly MissingChecksums _missing = new();
    private PageLedger? _ledger;

    private readonly Lock _lock = new();
    // Protected by _lock: the newest state, all states that are being read (ascending), and whether the database is closed.
    private readonly List<CommittedSnapshot> _read = [];
    private CommittedSnapshot _newest;
    private bool _closed;

    private MappingGeneration _generation;
    private long _fileLength;
    private long _freeBytes;
    private long _pendingBytes;
    private IOException? _poison;
    private Action<IFile>? _takesFile;

    private BoltDatabase(IFile file, BoltOptions options)
    {
        _file = file;
        _path = file.Path;
        _options = options;
        _noSync = options.NoSync;
        Meta meta = MetaSelection.Read(file, out CorruptionException? damage);
        DamagedMeta = damage;
        PageSize = meta.PageSize;
        _fileLength = file.Length;
        if (_fileLength < meta.Size)
            throw new CorruptionException(file.Path, _fileLength, $"{meta.HighWater} pages of {meta.PageSize} bytes", $"{_fileLength} bytes");

        // On Windows a mapping extends the file, so reserving address space would take gigabytes of disk.
        long reserved = OperatingSystem.IsWindows() ? 0 : options.InitialMapBytes;
        _generation = new MappingGeneration(file.Map(FileGrowth.MapBytes(Math.Max(_fileLength, reserved))));
        _fileLength = file.Length;
        _verified.Grow(meta.HighWater);
        _newest = new CommittedSnapshot(meta, _generation, _verified, file.Path);
        _generation.Hold();
        try
        {
            KeepInMemory();
            if (!options.ReadOnly && !options.DefersScan)
                ScanPages();
        }
        catch
        {
            _generation.Mapping.Dispose();
            throw;
        }
    }

    /// <summary>Opens the file, and creates it unless <see cref="BoltOptions.ReadOnly"/> is set. Waits for the file lock, trying every 50 ms.</summary>
    /// <exception cref="TimeoutException">Another process holds the lock.</exception>
    /// <exception cref="CorruptionException">No meta page is valid, or the tree or the list of free pages is damaged.</exception>
    /// <exception cref="IOException">The file cannot be opened, read or mapped.</exception>
    public static BoltDatabase Open(IFileSystem files, string path, BoltOptions options, CancellationToken cancel = default)
    {
        IFile file = options.ReadOnly
            ? files.Open(path, FileOpenMode.Existing, FileAccess.Read)
            : files.Open(path, FileOpenMode.OpenOrCreate, FileAccess.ReadWrite);
        try
        {
            if (!(options.ReadOnly && options.WithoutLock))
                WaitForLock(file, options, cancel);
            if (!options.ReadOnly)
                CreateIfNew(files, file, options);
            BoltDatabase database = new(file, options);
            database.StoreFreelistIfMissing();
            return database;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>The path of the file.</summary>
    public string Path => Volatile.Read(ref _path);

    /// <summary>The page size of the file in bytes.</summary>
    public int PageSize { get; }

    /// <summary>The duration of this process's last commit. Read it on the committing thread.</summary>
    public BoltCommitTimes LastCommit { get; internal set; }

    /// <summary>How long the last commit has waited for its syncs, and the size of its pages. For the committing thread only.</summary>
    internal (TimeSpan Time, long Bytes) LastSyncs { get; private set; }

    /// <summary>True if writes are refused.</summary>
    public bool IsReadOnly => _options.ReadOnly;

    /// <summary>Size of the newest committed state in bytes: pages ever used times page size, not the file's length (docs/spec/storage.md, 4.8).</summary>
    public long Size => Volatile.Read(ref _newest).Meta.Size;

    /// <summary><see cref="Size"/> less the pages that were free when the last write transaction ended.</summary>
    public long SizeInUse => Size - Volatile.Read(ref _freeBytes);

    /// <summary>The part of <see cref="SizeInUse"/> that only readers of older states need. It changes after that size, so read it first.</summary>
    internal long PendingPageBytes => Volatile.Read(ref _pendingBytes);

    /// <summary>The number of open read transactions.</summary>
    public int OpenReads
    {
        get
        {
            lock (_lock)
            {
                int open = 0;
                foreach (CommittedSnapshot snapshot in _read)
                    open += snapshot.Readers;
                return open;
            }
        }
    }

    /// <summary>The ID of the transaction that committed the newest state.</summary>
    public ulong TxId => Volatile.Read(ref _newest).Meta.TxId;

    /// <summary>
    /// The problem with a meta page that could not be used when the file was opened; null if both were valid. The other one is used. A
    /// crash while a meta page was written has the same effect, and no acknowledged write is lost.
    /// </summary>
    public CorruptionException? DamagedMeta { get; }

    /// <summary>Records that the open file was renamed, for error messages. The lock stays with the file.</summary>
    /// <param name="path">The new name.</param>
    /// <param name="noSync">True to omit all syncs from the next commit on, as with <see cref="BoltOptions.NoSync"/>.</param>
    public void Renamed(string path, bool noSync)
    {
        Volatile.Write(ref _path, path);
        _noSync = noSync;
    }

    /// <summary>
    /// Forgets which branch pages were verified, so that the next search for a key verifies them again. Leaves are verified at every read.
    /// </summary>
    public void VerifyAgain() => _verified.Clear();

    /// <summary>Opens a stable view of the newest committed state. Any thread; never waits for the writer.</summary>
    public BoltReadTransaction BeginRead()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_closed, this);
            CommittedSnapshot snapshot = _newest;
            if (snapshot.Readers++ == 0)
                _read.Add(snapshot);
            return new BoltReadTransaction(this, snapshot);
        }
    }

    /// <summary>Begins the write transaction. Waits until the previous one has ended.</summary>
    /// <exception cref="InvalidOperationException">The database was opened read-only.</exception>
    /// <exception cref="IOException">An earlier sync failed. The database refuses all writes since then.</exception>
    public BoltWriteTransaction BeginWrite()
    {
        if (_ledger is null)
            throw new InvalidOperationException("database is in read-only mode");
        _writer.Wait();
        try
        {
            if (_poison is { } poison)
                throw new IOException($"{Path} refuses writes, because what an earlier commit left on disk is not known: {poison.Message}", poison);
            ulong[] readers;
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_closed, this);
                readers = new ulong[_read.Count];
                for (int i = 0; i < readers.Length; i++)
                    readers[i] = _read[i].Meta.TxId;
            }

            _ledger.Begin(_newest.Meta.TxId + 1, readers);
            return new BoltWriteTransaction(this, _newest, _ledger);
        }
        catch
        {
            _writer.Release();
            throw;
        }
    }

    /// <summary>Closes the file. Waits for the write transaction to end. The lock is released when the last reader has ended.</summary>
    public void Dispose() => DisposeInto(null);

    /// <summary>
    /// Same as <see cref="Dispose"/>, but passes the file on instead of closing it, after the last reader has ended and nothing is mapped.
    /// </summary>
    /// <param name="takesFile">
    /// Receives the file, which it then owns. Called once on the thread of the last reader. It must return quickly and not throw.
    /// </param>
    public void DisposeInto(Action<IFile>? takesFile)
    {
        _writer.Wait();
        try
        {
            lock (_lock)
            {
                if (_closed)
                    return;
                _closed = true;
                _takesFile = takesFile;
                if (_read.Count == 0)
                    Close();
            }
        }
        finally
        {
            _writer.Release();
        }
    }

    internal bool StoresFreelist => !_options.NoFreelistSync;

    internal bool IsStrict => _options.Strict;

    /// <summary>The map of the newest state; null if it has none, or if it is not used. Changes under <c>_lock</c>.</summary>
    internal PageMap? Map { get; private set; }

    /// <summary>True if a walk has found a checksum in each page in use. The next commit records that.</summary>
    internal bool HasFoundAllChecksums { get; private set; }

    /// <summary>The number of pages that <see cref="AddChecksums"/> has to change.</summary>
    internal int PagesWithoutChecksum => _missing.Count;

    /// <summary>Finds the free pages by reading and verifying all others once. Only before the first write.</summary>
    /// <exception cref="CorruptionException">A page is damaged, or cannot be read.</exception>
    internal void ScanPages(ILeafVisitor? visitor = null)
    {
        TakeFreePages(FreePageScan.Load(_newest.Pages, NewPrefetch(), visitor, _missing));
        HasFoundAllChecksums = !_missing.HasSeenAny;
    }

    /// <summary>Gives checksums to the pages in which <see cref="ScanPages"/> has found none. Only before the first write.</summary>
    /// <param name="mayGrow">Says whether the file may grow by so many bytes. Only a page that is full to its end needs that.</param>
    /// <exception cref="IOException">Some pages have no checksum yet. The records are unchanged.</exception>
    internal void AddChecksums(Func<long, bool> mayGrow)
    {
        if (_missing.Count == 0)
            return;

        // After this sync only checksums can get lost, so the next one may fail, as on a full disk that copies on write.
        Sync();
        try
        {
            _missing.WriteInPlace(_file, _newest.Pages);
        }
        finally
        {
            if (!_noSync)
                _file.SyncData();
        }

        _missing.Rewrite(this, mayGrow);
        if (_missing.Count > 0)
            return;

        // A wrong claim would make a sound file look damaged, so it rests on a walk of its own.
        MissingChecksums left = new();
        FreePageScan.Load(_newest.Pages, NewPrefetch(), visitor: null, left);
        HasFoundAllChecksums = !left.HasSeenAny;
    }

    /// <summary>Reads and verifies the same pages, and changes nothing.</summary>
    /// <exception cref="CorruptionException">A page is damaged, or cannot be read.</exception>
    internal void VerifyPages() => FreePageScan.Load(_newest.Pages, NewPrefetch());

    /// <summary>Takes the free pages from the stored map, in place of <see cref="ScanPages"/>.</summary>
    /// <param name="accepts">Gets the note that was committed with the map.</param>
    /// <returns>False if there is no map, or if its note was not accepted.</returns>
    /// <exception cref="IOException">The file cannot be read.</exception>
    internal bool TryUseMap(Func<byte[], bool> accepts)
    {
        if (PageMap.Read(_file, _newest.Meta) is not { } map || !accepts(map.Note))
            return false;
        Map = map;
        TakeFreePages(map.ToFreePages(_newest.Meta.HighWater));
        return true;
    }

    /// <summary>Takes the pages that were read out of resident memory, when the next write transaction ends. Only the writer may call it.</summary>
    /// <exception cref="IOException">The file cannot be mapped.</exception>
    internal void UnmapReadPages()
    {
        if (!_options.LockMemory)
            MapAgain(_generation.Mapping.Capacity);
    }

    internal PagePrefetch NewPrefetch() => new(_file, PageSize);

    internal void EndRead(CommittedSnapshot snapshot)
    {
        lock (_lock)
        {
            if (--snapshot.Readers > 0)
                return;
            _read.Remove(snapshot);
            if (snapshot != _newest)
                snapshot.Generation.LetGo();
            if (_closed && _read.Count == 0)
                Close();
        }
    }

    /// <summary>Gets the free and pending pages of this state; null if they are unknown.</summary>
    internal ulong[]? FreePagesOf(CommittedSnapshot snapshot)
    {
        if (_ledger is null)
            return null;
        // The ledger is updated directly after a commit is published, under the same lock, so they are always consistent here.
        lock (_lock)
            return snapshot == _newest ? [.. _ledger.Committed(), .. Map?.OwnPages ?? []] : null;
    }

    /// <summary>Makes a commit durable, in the order of docs/spec/storage.md 4.7: growth, pages, sync, meta, sync.</summary>
    internal void Store(in Meta meta, DirtyPages pages, PageMap? map, Func<bool>? hasTime)
    {
        Meta before = _newest.Meta;
        if (meta.HighWater > before.HighWater)
        {
            Grow(meta);
            _verified.Grow(meta.HighWater);
        }

        _pageWriter.Begin(_file);
        WriteSteps? steps = hasTime is null || _noSync ? null : new(_file, _options.Now, hasTime);
        pages.WriteTo(_pageWriter, _verified, steps);
        _pageWriter.Flush();
        TimeSpan pagesTime = TimedSync() + (steps?.LongestWait ?? default);

        int slot = (int)(meta.TxId % 2);
        Span<byte> page = _pageWriter.Take(PageSize);
        meta.WritePage(page, (ulong)slot);
        map?.WriteDirectory(page);
        try
        {
            _file.Write(page, (long)slot * PageSize);
        }
        catch (IOException failure)
        {
            RestoreMeta(before, slot, failure);
            throw;
        }

        LastSyncs = (pagesTime + TimedSync(), pages.TotalBytes);
    }

    /// <summary>Makes a durable commit visible to new transactions.</summary>
    internal void Publish(in Meta meta, List<PageSpan> extended, PageMap? map)
    {
        CommittedSnapshot snapshot = new(meta, _generation, _verified, Path);
        _generation.Hold();
        lock (_lock)
        {
            CommittedSnapshot before = _newest;
            Volatile.Write(ref _newest, snapshot);
            Map = map;
            _ledger!.Commit(extended, _read.Count > 0);
            if (before.Readers == 0)
                before.Generation.LetGo();
        }
    }

    internal void EndWrite()
    {
        _ledger!.Rollback();
        Volatile.Write(ref _freeBytes, _ledger.FreeCount * PageSize);
        Volatile.Write(ref _pendingBytes, (_ledger.StoredCount - _ledger.FreeCount) * PageSize);
        _writer.Release();
    }

    private static void WaitForLock(IFile file, BoltOptions options, CancellationToken cancel)
    {
        long started = Environment.TickCount64;
        while (!file.TryLock(FileLockKind.Flock, exclusive: !options.ReadOnly))
        {
            if (options.LockTimeout is { } timeout && Environment.TickCount64 - started + LockRetry.TotalMilliseconds > timeout.TotalMilliseconds)
                throw new TimeoutException($"{file.Path} is locked by another process; waited {timeout.TotalSeconds:0.###} s");
            cancel.WaitHandle.WaitOne(LockRetry);
            cancel.ThrowIfCancellationRequested();
        }
    }

    private static void CreateIfNew(IFileSystem files, IFile file, BoltOptions options)
    {
        int pageSize = options.PageSize == 0 ? Math.Min(Environment.SystemPageSize, BoltLimits.PageBytesMax) : options.PageSize;
        if (pageSize is < BoltLimits.PageBytesMin or > BoltLimits.PageBytesMax || !int.IsPow2(pageSize))
            throw new ArgumentException($"a page size is a power of two from {BoltLimits.PageBytesMin} to {BoltLimits.PageBytesMax}, not {pageSize}", nameof(options));

        byte[] image = NewFile.Image(pageSize);
        if (file.Length > image.Length)
            return;
        byte[] content = new byte[file.Length];
        file.Read(content, 0);
        // A complete file is new as well; both meta pages are valid then and there is nothing to do.
        if (content.AsSpan().SequenceEqual(image) || !NewFile.IsUnfinished(content, pageSize))
            return;
        file.Write(image, 0);
        file.SyncData();
        // Without a durable name, all later commits could be lost with it.
        string? directory = System.IO.Path.GetDirectoryName(file.Path);
        files.SyncDirectory(string.IsNullOrEmpty(directory) ? "." : directory);
    }

    /// <summary>
    /// Stores the list of free pages immediately if the file has none and the options require it, so that other programs find it.
    /// </summary>
    private void StoreFreelistIfMissing()
    {
        if (_ledger is null || !StoresFreelist || _newest.Meta.Freelist != Meta.NoFreelist)
            return;
        using BoltWriteTransaction transaction = BeginWrite();
        transaction.Commit();
    }

    private void TakeFreePages(FreePages free)
    {
        _ledger = new PageLedger(free);
        _freeBytes = free.Count * PageSize;
    }

    private void Grow(in Meta meta)
    {
        long needed = meta.Size + PageSize;
        if (needed >= _generation.Mapping.Capacity)
            MapAgain(FileGrowth.MapBytes(needed));
        if (needed <= _fileLength)
            return;
        long length = FileGrowth.FileBytes(needed, _generation.Mapping.Capacity);
        _file.SetLength(length);
        if (!_noSync)
            SyncOrPoison(static file => file.Sync());
        _fileLength = length;
        KeepInMemory();
    }

    private void MapAgain(long capacity)
    {
        MappingGeneration next = new(_file.Map(capacity));
        _generation.LetGo();
        _generation = next;
        // On systems where a mapping cannot exceed the file (Windows), mapping has extended the file.
        _fileLength = Math.Max(_fileLength, _file.Length);
        KeepInMemory();
    }

    private void KeepInMemory()
    {
        if (_options.LockMemory)
            _generation.Mapping.Lock(_fileLength);
    }

    private TimeSpan TimedSync()
    {
        TimeSpan startedAt = _options.Now();
        Sync();
        return _options.Now() - startedAt;
    }

    private void Sync()
    {
        if (!_noSync)
            SyncOrPoison(static file => file.SyncData());
    }

    /// <summary>
    /// Syncs the file, and refuses all further writes if that fails. The content of the disk is then unknown, and another sync would not
    /// reveal it: the kernel may have discarded the pages.
    /// </summary>
    private void SyncOrPoison(Action<IFile> sync)
    {
        try
        {
            sync(_file);
        }
        catch (IOException failure)
        {
            _poison = failure;
            throw;
        }
    }

    /// <summary>
    /// Restores the previous meta page after a failed write. A part of the new one may be on disk, and after a crash it could become the
    /// newest state although its pages were reused. If restoring fails too, the database refuses all further writes.
    /// </summary>
    private void RestoreMeta(in Meta before, int slot, IOException failure)
    {
        try
        {
            Span<byte> page = _pageWriter.Take(PageSize);
            before.WritePage(page, (ulong)slot);
            _file.Write(page, (long)slot * PageSize);
            if (!_noSync)
                _file.SyncData();
        }
        catch (IOException)
        {
            _poison = failure;
        }
    }

    private void Close()
    {
        _newest.Generation.LetGo();
        _generation.LetGo();
        if (_takesFile is null)
            _file.Dispose();
        else
            _takesFile(_file);
    }
}
