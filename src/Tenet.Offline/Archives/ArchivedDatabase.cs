using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Output;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.Server.Threads;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Members;

namespace Tenet.Offline.Archives;

/// <summary>
/// Makes a database from an archive: the last copy before the wanted state, and then every entry up to it, applied as a member applies
/// them. So it has keys, leases, users and alarms exactly as they were.
/// </summary>
internal sealed class ArchivedDatabase(IFileSystem files, ILog log, IProgressLine progress)
{
    private const int CompactionBatch = 10_000;

    /// <summary>Writes the database to a new file.</summary>
    /// <param name="store">The archive.</param>
    /// <param name="cluster">The cluster in it.</param>
    /// <param name="target">The wanted state.</param>
    /// <param name="path">The new file. If this fails, it is deleted.</param>
    /// <param name="cancellation">Ends the work.</param>
    /// <returns>What is in the database.</returns>
    /// <exception cref="IOException">The archive does not have this state, is damaged, or cannot be read.</exception>
    public ArchivePoint Build(IArchiveStore store, string cluster, ArchiveTarget target, string path, CancellationToken cancellation)
    {
        ArchiveCatalog catalog = ArchiveCatalog.Read(store, cluster, cancellation);
        List<IReadOnlyList<ObjectName>> ways = [.. catalog.WaysTo(target)];
        while (true)
        {
            IReadOnlyList<ObjectName> way = ways[0];
            ways.RemoveAt(0);
            try
            {
                ArchivePoint restored = Build(store, way, target, path, cancellation);
                if (target.Time > way[^1].Last.Time)
                    log.Warn($"the archive ends with {ArchiveCatalog.Text(way[^1].Last)}: what was written later is not in it");
                if (catalog.End is var end && target.Revision == end.Revision && restored.Index < end.Index)
                    log.Warn($"later entries have not raised the revision, but may have changed users, roles or leases. The latest state is that of --to-index {end.Index}");
                return restored;
            }
            catch (CorruptionException damage)
            {
                ways.RemoveAll(other => other.Any(name => damage.File.EndsWith(name.ToString(), StringComparison.Ordinal)));
                if (ways.Count == 0)
                    throw;
                log.Warn("a part of the archive is damaged; beginning with an earlier copy of the database", new LogField("error", damage.Message));
            }
        }
    }

    private ArchivePoint Build(IArchiveStore store, IReadOnlyList<ObjectName> objects, ArchiveTarget target, string path, CancellationToken cancellation)
    {
        try
        {
            CopyBase(store, objects[0], path, cancellation);
            ArchivePoint restored = Replay(store, objects, target, path, cancellation);
            return target.Revision is null || restored.Revision == target.Revision
                ? restored
                : throw new ArchiveException($"the archive contradicts itself: revision {target.Revision} was wanted, and its entries lead to {restored.Revision}");
        }
        catch
        {
            files.DeleteFile(path);
            throw;
        }
    }

    private void CopyBase(IArchiveStore store, ObjectName name, string path, CancellationToken cancellation)
    {
        using ArchiveObject content = ArchiveObject.Open(store, name, cancellation);
        using IFile file = files.Open(path, FileOpenMode.CreateNew, FileAccess.ReadWrite);
        using BackgroundStep syncs = new();
        using NewFile target = new(file, syncs, progress, cancellation);
        content.CopyTo(target, name);

        // A failed sync must fail the restore: the system reports lost pages only once, so the last sync could succeed without them.
        syncs.Wait();
        file.Sync();
    }

    private ArchivePoint Replay(IArchiveStore store, IReadOnlyList<ObjectName> objects, ArchiveTarget target, string path, CancellationToken cancellation)
    {
        using Backend backend = Backend.Open(files, path, new BackendOptions());
        using BackgroundStep commits = new();
        MemberData data = Open(backend, path);
        ArchiveLink? previous = null;
        DateTimeOffset time = objects[0].Last.Time;
        for (int i = 1; i < objects.Count; i++)
        {
            ulong last = target.Time is { } wanted && i == objects.Count - 1 ? LastBefore(wanted, store, objects[i], cancellation) : target.Index ?? ulong.MaxValue;
            try
            {
                IEnumerable<ArchivedItem> items = EntriesObject.Read(store, objects[i], previous, link => previous = link, cancellation);
                Replay(backend, commits, data, ReadAhead.Of(items), target.Revision, last, ref time);
            }
            catch (Exception failure) when (failure is not (IOException or OperationCanceledException or OutOfMemoryException))
            {
                // Entries are applied before the digest at the end has been compared. If that is right, they are of a later version.
                using ArchiveObject content = ArchiveObject.Open(store, objects[i], cancellation);
                content.ReadToEnd(objects[i]);
                throw new ArchiveException($"{objects[i]}: {failure.Message}");
            }

            ulong first = objects[0].Last.Index;
            progress.Report("applying", (long)(objects[i].Last.Index - first), (long)(objects[^1].Last.Index - first));
        }

        commits.Wait();
        backend.CommitNow();
        return new ArchivePoint(backend.ConsistentIndex, data.Store.CurrentRevision, time);
    }

    private static void Replay(Backend backend, BackgroundStep commits, MemberData data, IEnumerable<ArchivedItem> items, long? revision, ulong last, ref DateTimeOffset time)
    {
        bool hasApplied = false;
        foreach (ArchivedItem item in items)
        {
            // The first mark after an entry tells when it had been applied.
            if (item.Entry is null && hasApplied)
                (time, hasApplied) = (item.Mark.Time, false);
            if (item.Entry is null || data.Store.CurrentRevision >= revision)
                continue;
            Entry entry = RaftCodec.ReadEntry(item.Entry);
            if (entry.Index <= last && data.Applier.IsNew(entry.Index))
            {
                Apply(data.Applier, entry);
                hasApplied = true;
            }

            // Otherwise the database would hold the history of a whole day, which may be many times the quota.
            while (data.Store.RunCompactionBatch(CompactionBatch))
            {
                commits.Wait();
                backend.CommitNow();
            }

            if (backend.WantsCommit)
            {
                commits.Wait();
                if (backend.Seal() is { } batch)
                    commits.Start(() => backend.Commit(batch));
            }
        }
    }

    /// <summary>The last entry that had certainly been applied at a time.</summary>
    private static ulong LastBefore(DateTimeOffset time, IArchiveStore store, ObjectName name, CancellationToken cancellation) =>
        EntriesObject.Read(store, name, null, static _ => { }, cancellation)
            .Where(item => item.Entry is null && item.Mark.Time <= time)
            .Select(static item => item.Mark.Index)
            .LastOrDefault();

    private MemberData Open(Backend backend, string path)
    {
        MemberOptions options = new() { Name = "archive", DataDirectory = Path.GetDirectoryName(path) ?? ".", MaxLearners = int.MaxValue, QuotaBackendBytes = -1 };
        MemberEnvironment environment = new() { Files = files, Log = log, Random = new SeededRandom(0), Parallel = PoolRunner.Instance };
        LocalMember member = new(options, environment, new MemberMetrics(environment.Metrics), memberId: default, clusterId: 0, CancellationToken.None);
        return MemberData.Open(member, backend, tokens: null, watchersWait: static () => { });
    }

    private static void Apply(Applier applier, in Entry entry)
    {
        EntryId id = new(entry.Term, entry.Index);
        switch (entry.Type)
        {
            case EntryType.Normal:
                applier.Apply(id, EntryDecoder.Decode(entry.Data.Span, entry.Index), hasWaiter: false, TimeSpan.Zero);
                break;
            case EntryType.ConfChange:
                ConfChange change = RaftCodec.ReadConfChange(entry.Data);
                applier.ApplyChange(id, new MemberChange((MemberChangeKind)change.Type, change.NodeId, change.Context));
                break;
            default:
                ConfChangeV2 general = RaftCodec.ReadConfChangeV2(entry.Data);
                applier.ApplyChange(
                    id, new MemberChange((MemberChangeKind)general.Changes[0].Type, general.Changes[0].NodeId, general.Context));
                break;
        }
    }

    /// <summary>A file that is written from its beginning.</summary>
    private sealed class NewFile(IFile file, BackgroundStep syncs, IProgressLine progress, CancellationToken cancellation) : SequentialStream
    {
        private const long SyncBytes = 32 << 20;

        private long _written;

        public override bool CanWrite => true;

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            cancellation.ThrowIfCancellationRequested();
            file.Write(buffer, _written);
            if (_written / SyncBytes != (_written + buffer.Length) / SyncBytes)
                syncs.Start(file.SyncData);
            _written += buffer.Length;

            // An object does not store the size of its body.
            progress.Report("megabytes copied", _written / 1_000_000, all: 0);
        }

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));
    }
}
