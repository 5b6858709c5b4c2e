using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Threads;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Archive;

/// <summary>How far a replay has come.</summary>
/// <param name="CopiedBytes">The bytes of the copy that have been written.</param>
/// <param name="Applied">The entries that have been applied; null while the copy is being written.</param>
internal readonly record struct ReplayProgress(long CopiedBytes, ulong? Applied);

/// <summary>
/// Makes a database from an archive: a copy, and then every entry up to the wanted state, applied as a member applies them. So it has keys, leases, users and
/// alarms exactly as they were. A restore and a member's proof run the same code.
/// </summary>
/// <param name="archive">The archive.</param>
/// <param name="way">What to read.</param>
/// <param name="files">Where the database is made.</param>
/// <param name="isGentle">True to use one thread, little memory and small steps, beside a member that serves. False to be fast.</param>
internal sealed class ArchiveReplay(ArchiveObjects archive, RestoreWay way, IFileSystem files, bool isGentle) : IDisposable
{
    private const long SyncBytes = 32 << 20;
    private const int StepEntries = 16;

    private readonly BackgroundStep _writes = new(isParallel: !isGentle);
    private readonly HistoryReader _history = new(archive, way, fetchesAhead: !isGentle);
    private ObjectHeader _copyHeader = new();
    private Backend? _backend;

    /// <summary>The state, once the copy has been written. It can be read until this is disposed.</summary>
    public MemberData? Data { get; private set; }

    /// <summary>Builds the key index.</summary>
    public IParallelRunner Runner { get; init; } = isGentle ? SequentialRunner.Instance : PoolRunner.Instance;

    /// <summary>Called with the state before each entry is applied to it.</summary>
    public Action<MemberData, Entry>? Applying { get; init; }

    /// <summary>What is in the database, after the last step.</summary>
    public ArchivePoint Result { get; private set; } = way.Base.Last;

    /// <summary>Writes the database to a new file. If a step fails, what is in the file must not be used.</summary>
    /// <exception cref="IOException">The archive is damaged, has two histories, or cannot be read.</exception>
    public IEnumerable<ReplayProgress> Run(string path, CancellationToken cancellation) => CopyBase(path, cancellation).Concat(ApplyEntries(path, cancellation));

    public void Dispose()
    {
        _writes.Dispose();
        Data?.Store.Dispose();
        _backend?.Dispose();
    }

    private IEnumerable<ReplayProgress> CopyBase(string path, CancellationToken cancellation)
    {
        using ArchiveObject content = archive.Open(way.Base, cancellation);
        using IFile file = files.Open(path, FileOpenMode.CreateNew, FileAccess.ReadWrite);
        using BackgroundStep syncs = new();
        byte[] piece = new byte[isGentle ? 64 * 1024 : 1 << 20];
        CopySpace space = CopySpace.Beside(files, path);
        long written = 0;
        while (content.Read(piece) is var read and > 0)
        {
            cancellation.ThrowIfCancellationRequested();
            if (written == 0)
                space.Require(ReceivedImage.LengthOf(piece.AsSpan(0, read)));
            space.Take(read);
            if (isGentle)
                file.WriteGently(piece.AsSpan(0, read), written);
            else
                file.Write(piece.AsSpan(0, read), written);
            if (!isGentle && written / SyncBytes != (written + read) / SyncBytes)
                syncs.Start(file.SyncData);
            written += read;
            yield return new ReplayProgress(written, null);
        }

        content.Finish();
        _copyHeader = content.Header;

        // A failed sync must fail the restore: the system reports lost pages only once, so the last sync could succeed without them.
        syncs.Wait();
        file.Sync();
    }

    private IEnumerable<ReplayProgress> ApplyEntries(string path, CancellationToken cancellation)
    {
        Backend backend = _backend = Backend.Open(files, path, isGentle ? new BackendOptions { BatchLimit = 1_000, BatchBytes = 1 << 20 } : new BackendOptions());
        MemberData data = Data = EntryReplay.Open(backend, files, Runner);
        if (backend.ConsistentIndex != way.Base.Last.Index)
            throw new CorruptionException(archive.PathOf(way.Base.ToString()), 0, $"the state after entry {way.Base.Last.Index}", $"that after entry {backend.ConsistentIndex}");
        IEnumerable<ArchivedItem> items = _history.Read(_copyHeader, cancellation);
        (ulong applied, ulong timed, DateTimeOffset time) = (0, 0, way.Base.Last.Time);
        foreach (ArchivedItem item in isGentle ? items : ReadAhead.Of(items))
        {
            // The first mark after an entry tells when it had been applied.
            if (item.IsMark && timed < applied)
                (time, timed) = (item.Mark.Point.Time, applied);
            if (item.IsMark || data.Store.CurrentRevision >= way.Revision)
                continue;
            Applying?.Invoke(data, item.Entry);
            Apply(data, item.Entry, cancellation);
            applied++;

            // Otherwise the database would hold the history of a whole day, which may be many times the quota.
            while (data.Store.RunCompactionBatch(isGentle ? 500 : 10_000))
            {
                _writes.Wait();
                backend.CommitNow();
                yield return new ReplayProgress(0, applied);
            }

            CommitIfFull(backend);
            if (applied % StepEntries == 0)
                yield return new ReplayProgress(0, applied);
        }

        _writes.Wait();
        backend.CommitNow();
        Result = new ArchivePoint(way.Base.Last.Index + applied, data.Store.CurrentRevision, time);
        if (way.Revision is { } wanted && Result.Revision != wanted)
            throw new ArchiveException($"the archive contradicts itself: revision {wanted} was wanted, and its entries lead to {Result.Revision}");
        yield return new ReplayProgress(0, applied);
    }

    private void CommitIfFull(Backend backend)
    {
        if (!backend.WantsCommit)
            return;
        _writes.Wait();
        if (backend.Seal() is { } batch)
            _writes.Start(() => backend.Commit(batch));
    }

    private void Apply(MemberData data, in Entry entry, CancellationToken cancellation)
    {
        try
        {
            EntryReplay.Apply(data, entry);
        }
        catch (Exception failure) when (failure is not (IOException or OutOfMemoryException))
        {
            // Entries are applied before the digest at the end of their object has been compared. If that is right, they are of a later version.
            _history.Verify(entry.Index, cancellation);
            throw new ArchiveException($"entry {entry.Index} of the archive cannot be applied: {failure.Message}");
        }
    }
}
