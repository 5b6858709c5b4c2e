using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Tasks;
using Tenet.State.Backends;
using Tenet.State.Backends.Checkpoints;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server.Startup;

/// <summary>
/// Recovers a member from its data directory (docs/spec/storage.md, 2.15; docs/spec/consensus.md, 6.3). A directory with a log is a
/// restart, whatever the options say of the cluster; without one a cluster is founded or joined.
/// </summary>
internal sealed class MemberRecovery(MemberOptions options, MemberEnvironment environment, IWalObserver observer)
{
    private readonly WalOptions _walOptions = new()
    {
        UnsafeNoFsync = options.UnsafeNoFsync,
        SegmentBytes = environment.WalSegmentBytes,
        Observer = observer,
        Log = environment.Log,
        Time = environment.Clock,
    };
    private readonly SnapshotFiles _snapshots = new(environment.Files, options.SnapshotDirectory, environment.Log);

    private string CheckpointPath => Path.Combine(options.MemberDirectory, DataFiles.Checkpoint);

    /// <summary>Deletes what a crash has left of files that were being written.</summary>
    public void RemoveLeftovers() => _snapshots.RemoveLeftovers();

    /// <summary>Reads the members without changing a file.</summary>
    /// <returns>Null if the cluster version rules out old members, or if the data is damaged. The recovery reports that.</returns>
    public ClusterView? PeekAtOldCluster()
    {
        if (!environment.Files.FileExists(options.BackendPath))
            return null;
        try
        {
            DiskReading.BeforeOpening(environment.Files, options.BackendPath, environment.CheckpointFromBytes);
            using Backend backend = Backend.Open(environment.Files, options.BackendPath, new BackendOptions { ReadOnly = true, LockTimeout = environment.BackendLockTimeout });
            MemberStore stored = new(backend);
            if (!ClusterVersions.MayHaveOldMembers(stored.Current.ClusterVersion))
                return null;

            // The database of a restored etcd 3.4 still lists the members of the snapshot's cluster.
            IReadOnlyList<Entry> entries = WriteAheadLog.EntriesAfterSnapshot(environment.Files, options.EffectiveWalDirectory);
            return new LoggedMembership(_snapshots, LastSnapshot(), NoLog.Instance).Correct(stored, entries, consistentIndex: ulong.MaxValue);
        }
        catch (TimeoutException failure)
        {
            throw Locked(failure);
        }
        catch (Exception damage) when (damage is CorruptionException or FileNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Recovers a member from its log alone. The database's file is not touched.</summary>
    /// <param name="damage">Why the database cannot be used.</param>
    /// <returns>Null if the membership as of the last Raft snapshot cannot be read either.</returns>
    /// <exception cref="CorruptionException">The log is damaged.</exception>
    public RecoveredMember? RunWithoutDatabase(string damage)
    {
        WalSnapshot from = LastSnapshot();
        if (new LoggedMembership(_snapshots, from, environment.Log).Documented() is not { } members)
            return null;
        WalRecovery recovery = WriteAheadLog.Open(environment.Files, options.EffectiveWalDirectory, from, _walOptions);
        Metadata metadata = Metadata.Parser.ParseChecked(recovery.Metadata.Span);
        LogStart(new MemberId(metadata.NodeID), metadata.ClusterID, members.ClusterVersion);
        ConfState configuration = from.ConfState ?? new ConfState(members.Voters, members.Learners);
        return Restarted(recovery, new Snapshot(from.Index, from.Term, configuration, default), StandIn(from, members), recovery.HardState) with { Damage = damage };
    }

    /// <summary>The Raft snapshot at which the log begins. The database must hold everything up to it.</summary>
    /// <exception cref="CorruptionException">The log is damaged.</exception>
    public WalSnapshot LastSnapshot() => WriteAheadLog.LastSnapshot(environment.Files, options.EffectiveWalDirectory, environment.Log);

    private static Backend StandIn(WalSnapshot from, ClusterView members)
    {
        Backend standIn = Backend.Open(new SimFileSystem(), "/stand-in", new BackendOptions());
        MemberStore store = new(standIn);
        store.Correct(members);
        if (members.ClusterVersion is { } version)
            store.SetClusterVersion(version, persist: true);
        standIn.SetLastApplied(new EntryId(from.Term, from.Index));
        return standIn;
    }

    /// <summary>Creates the log and the database of a member that has none.</summary>
    public RecoveredMember Begin(ClusterStart start)
    {
        Backend backend = OpenBackend();
        try
        {
            CheckBackend(backend);
            // With a used database, the entries of the new log would be skipped as already applied, up to its consistent index.
            if (backend.ConsistentIndex > 0)
            {
                throw new MemberStartException(
                    $"write-ahead log ({options.EffectiveWalDirectory}) of the database ({options.BackendPath}, index {backend.ConsistentIndex}) is missing. "
                    + $"Check --wal-dir, and that its disk is mounted. If the log is lost for good, move {options.MemberDirectory} away and replace the member, or restore a backup");
            }

            Metadata metadata = new() { NodeID = start.MemberId, ClusterID = start.ClusterId };
            WriteAheadLog log = WriteAheadLog.Create(environment.Files, options.EffectiveWalDirectory, metadata.ToByteArray(), _walOptions);
            LogStart(start.MemberId, start.ClusterId, null);
            return Begin(start, log, backend);
        }
        catch
        {
            backend.Dispose();
            throw;
        }
    }

    private RecoveredMember Begin(ClusterStart start, WriteAheadLog log, Backend backend) => new()
    {
        MemberId = start.MemberId,
        ClusterId = start.ClusterId,
        Log = log,
        SnapshotFiles = _snapshots,
        Backend = backend,
        Snapshot = Snapshot.Empty,
        HardState = default,
        Entries = [],
        Founders = [.. start.Founders.Select(static member => (member.Id, (ReadOnlyMemory<byte>)MemberJson.Write(member)))],
        Remotes = start.Remotes,
        IsBlank = true,
        NeedsConfirmation = start.Founders.Count != 1 && !start.IsConfirmed,
    };

    /// <summary>Recovers a member that has a log.</summary>
    /// <exception cref="MemberStartException">The member cannot start; nothing on disk was damaged by trying.</exception>
    /// <exception cref="CorruptionException">A file is damaged beyond what may be repaired.</exception>
    public RecoveredMember Restart()
    {
        WalSnapshot from = LastSnapshot();
        RefuseV2Keys(from);
        bool existed = environment.Files.FileExists(options.BackendPath);
        string received = _snapshots.DatabasePath(from.Index);
        if (!existed && from.Index > 0 && !environment.Files.FileExists(received))
            throw Damaged($"database file ({options.BackendPath}) of the backend is missing");

        Backend backend = OpenBackend();
        WriteAheadLog? log = null;
        try
        {
            if (from.Index > backend.ConsistentIndex)
                backend = TakeReceived(backend, received, from.Index, existed);
            CheckBackend(backend);
            WalRecovery recovery = OpenLog(from);
            log = recovery.Log;

            // Only now can none of these wait to be installed. In a running member, any number can queue up behind a slow disk.
            FilePurger.Purge(environment.Files, options.SnapshotDirectory, "snap.db", options.MaxSnapshotFiles, needsLock: false);
            return Restart(recovery, from, backend);
        }
        catch
        {
            log?.Dispose();
            backend.Dispose();
            throw;
        }
    }

    /// <summary>A log that begins after its last snapshot has lost segments, or the records of later snapshots. That is damage like any other.</summary>
    private WalRecovery OpenLog(WalSnapshot from)
    {
        try
        {
            return WriteAheadLog.Open(environment.Files, options.EffectiveWalDirectory, from, _walOptions);
        }
        catch (FileNotFoundException failure)
        {
            throw new CorruptionException(options.EffectiveWalDirectory, 0, $"a segment with the entries after {from.Index}", failure.Message);
        }
    }

    private RecoveredMember Restart(WalRecovery recovery, WalSnapshot from, Backend backend)
    {
        Metadata metadata = Metadata.Parser.ParseChecked(recovery.Metadata.Span);
        MemberId self = new(metadata.NodeID);
        bool logHoldsApplied = HoldsLastApplied(from, recovery.Entries, backend);
        LoggedMembership logged = new(_snapshots, from, environment.Log);
        ClusterView members = logged.Correct(new MemberStore(backend), recovery.Entries, logHoldsApplied ? backend.ConsistentIndex : null);
        CheckMembership(metadata, members);
        LogStart(self, metadata.ClusterID, members.ClusterVersion);

        HardState hardState = recovery.HardState;
        List<Entry> entries = recovery.Entries;
        ulong last = entries.Count > 0 ? entries[^1].Index : from.Index;
        if (!options.ForceNewCluster)
            RequireWholeLog(self, members, backend, last, logHoldsApplied);
        bool neverFounded = from.Index == 0 && hardState.Commit == 0 && backend.ConsistentIndex == 0 && members.Members.Count == 0;
        if (neverFounded && FoundAgain(metadata) is { } start)
            return Begin(start, recovery.Log, backend);

        // Only committed entries are applied, so everything in the backend is committed, even if the last hard state has a lower commit index. Without
        // this, the member could wait forever for a follower to acknowledge entries that the follower can only get from a snapshot of the whole
        // backend.
        if (logHoldsApplied)
            hardState = hardState with { Commit = Math.Max(hardState.Commit, backend.ConsistentIndex) };

        // Configuration changes up to the consistent index are not passed to Raft again.
        return Restarted(recovery, new Snapshot(from.Index, from.Term, logged.ConfState, default), backend, hardState) with { HoldsLastApplied = logHoldsApplied };
    }

    private RecoveredMember Restarted(WalRecovery recovery, Snapshot from, Backend backend, HardState hardState)
    {
        Metadata metadata = Metadata.Parser.ParseChecked(recovery.Metadata.Span);

        // The founding entries have term 1, and the first election has term 2.
        bool isUnused = hardState.Term <= 1;
        RecoveredMember member = new()
        {
            MemberId = new MemberId(metadata.NodeID),
            ClusterId = metadata.ClusterID,
            Log = recovery.Log,
            SnapshotFiles = _snapshots,
            Backend = backend,
            Snapshot = from,
            HardState = hardState,
            Entries = recovery.Entries,
            Founders = [],
            Remotes = [],
            IsBlank = isUnused && from.Index == 0,
            IsRestored = isUnused && from.Index > 0,
        };
        return member with { NeedsConfirmation = isUnused && !member.IsAlone };
    }

    /// <summary>
    /// True if the log has the backend's last applied entry, with the same term. If not, the backend is ahead of the log (its file came from another
    /// member, or the log was not synced), and the log's entry at that index may be an uncommitted one from a deposed leader.
    /// </summary>
    private static bool HoldsLastApplied(WalSnapshot from, List<Entry> entries, Backend backend)
    {
        ulong after = backend.ConsistentIndex - from.Index;
        return after == 0 || (after <= (ulong)entries.Count && entries[(int)after - 1].Term == backend.ConsistentTerm);
    }

    /// <summary>
    /// A member applies an entry only after its log has it. So if the log lacks the database's last entry, it has lost acknowledged entries, and
    /// perhaps its vote: the member must not vote again, and the others replace it. (An etcd follower may apply an entry before its log has it.
    /// Replacing such a member does no harm.) With two voters there is no danger: the other one has all acknowledged entries, and no member can lead
    /// without its vote. Without self-healing, a member of a larger cluster starts anyway, as in etcd.
    /// </summary>
    private void RequireWholeLog(MemberId self, ClusterView members, Backend backend, ulong last, bool logHoldsApplied)
    {
        (ulong applied, ulong term) = (backend.ConsistentIndex, backend.ConsistentTerm);
        IReadOnlyList<ulong> voters = members.Voters;
        bool isAlone = voters.Count == 1;
        if (logHoldsApplied || !voters.Contains(self) || !(isAlone || (options.SelfHeal && voters.Count > 2)))
            return;
        if (applied > last)
            throw new CorruptionException(options.EffectiveWalDirectory, 0, $"entries up to index {applied}, which the database holds", $"none after index {last}");

        // etcd 3.4 and earlier does not store the term.
        if (term != 0)
            throw new CorruptionException(options.EffectiveWalDirectory, 0, $"the entry of term {term} at index {applied}, which the database holds", "one of another term");
    }

    /// <summary>
    /// Handles a power failure after the log was created but before its first entries, the founding ones, were durable. Nothing was acknowledged yet,
    /// and the cluster cannot make progress without them. So it is founded again, if the options give the same ids.
    /// </summary>
    private ClusterStart? FoundAgain(Metadata metadata) =>
        ClusterFounding.FromOptions(options) is { } start && start.MemberId == metadata.NodeID && start.ClusterId == metadata.ClusterID ? start : null;

    /// <summary>A leader's snapshot was recorded, but its database was not put in place before the member ended.</summary>
    private Backend TakeReceived(Backend backend, string received, ulong index, bool existed)
    {
        ulong found = backend.ConsistentIndex;
        if (!environment.Files.FileExists(received))
        {
            // etcd's words, which tools wait for, and then the cause.
            const string Missing = "failed to recover v3 backend from snapshot: failed to find database snapshot file (snap: snapshot file doesn't exist)";
            throw Damaged(existed && found > 0
                ? $"{Missing}: database file ({options.BackendPath} index {found}) does not match with snapshot (index {index})"
                : Missing);
        }

        backend.Dispose();
        DurableName.Rename(environment.Files, received, options.BackendPath);
        Backend taken = OpenBackend();
        if (taken.ConsistentIndex >= index)
            return taken;
        found = taken.ConsistentIndex;
        taken.Dispose();
        throw Damaged($"database file ({options.BackendPath} index {found}) does not match with snapshot (index {index})");
    }

    private static MemberStartException Damaged(string what) => new(what) { IsDatabaseLost = true };

    private MemberStartException Locked(TimeoutException failure) => new($"database file ({options.BackendPath}) is locked by another process", failure);

    /// <summary>
    /// Tenet's next Raft snapshot would drop the keys of API version 2, and so would each etcd that gets it from Tenet. A directory that has Tenet's
    /// own files is past that decision.
    /// </summary>
    private void RefuseV2Keys(WalSnapshot from)
    {
        string[] ownFiles = [DataFiles.History, DataFiles.Times, DataFiles.Journal];
        if (options.DropsV2Keys || from.Index == 0 || ownFiles.Any(name => environment.Files.FileExists(Path.Combine(options.MemberDirectory, name))))
            return;
        if (_snapshots.Load([from]) is { } snapshot && V2StoreDocument.HasKeys(snapshot.Data))
        {
            throw new MemberStartException(
                $"{options.MemberDirectory} has keys of etcd's API version 2, which Tenet would drop. Start etcd again, and follow \"v2 data\" in docs/migration.md. "
                + "If nobody needs them, start Tenet with --v2-deprecation=write-only-drop-data");
        }
    }

    private Backend OpenBackend()
    {
        try
        {
            DiskReading.BeforeOpening(environment.Files, options.BackendPath, environment.CheckpointFromBytes);
            Backend backend = Backend.Open(environment.Files, options.BackendPath, new BackendOptions
            {
                Now = () => environment.Clock.GetElapsedTime(0),
                BatchLimit = options.BackendBatchLimit,
                BatchBytes = MemoryPlan.Of(options).BatchBytes,
                UnsafeNoFsync = options.UnsafeNoFsync,
                LockMemory = options.MemoryLock,
                LockTimeout = environment.BackendLockTimeout,
                Checkpoint = options.HasFilesInMemory ? null : new CheckpointOptions(CheckpointPath, environment.CheckpointFromBytes, environment.Log),
                Protection = new PageProtection(environment.Log, options.QuotaBackendBytes),
            });

            // A new file's directory entry must be durable before the log is first cut, because recovery needs the file from then on.
            environment.Files.SyncDirectory(options.SnapshotDirectory);
            return backend;
        }
        catch (TimeoutException failure)
        {
            throw Locked(failure);
        }
    }

    private void CheckBackend(Backend backend)
    {
        StorageVersions storageVersion = new(backend);
        Version? detected = storageVersion.Detect();
        if (detected is null)
        {
            if (backend.ConsistentIndex > 0)
                environment.Log.Warn("Failed to detect storage schema version. Please upgrade to v3.5 first", new LogField("path", options.BackendPath));
        }
        else if (StorageVersions.Validate(detected) is { } problem)
        {
            throw new MemberStartException(problem);
        }

        DefragmentIfWorthIt(backend);
    }

    private void DefragmentIfWorthIt(Backend backend)
    {
        if (options.BootstrapDefragThresholdMegabytes <= 0)
            return;
        (long size, long inUse, long threshold) = (backend.Size, backend.SizeInUse, options.BootstrapDefragThresholdMegabytes * 1024L * 1024L);
        if (size - inUse >= threshold)
        {
            environment.Log.Info("Defragmenting backend at start", new LogField("freeable-megabytes", (size - inUse) / (1024 * 1024)));
            try
            {
                backend.Defragment();
            }
            catch (NoSpaceForCopyException shortage)
            {
                environment.Log.Warn("failed to defragment", new LogField("error", shortage.Message));
            }

            return;
        }

        environment.Log.Info(
            "Skipping defragmentation",
            new LogField("current-db-size-bytes", size),
            new LogField("current-db-size", ByteCounts.Format(size)),
            new LogField("current-db-size-in-use-bytes", inUse),
            new LogField("current-db-size-in-use", ByteCounts.Format(inUse)),
            new LogField("bootstrap-defrag-threshold-bytes", threshold),
            new LogField("bootstrap-defrag-threshold", ByteCounts.Format(threshold)));
    }

    private void CheckMembership(Metadata metadata, ClusterView members)
    {
        if (members.ClusterVersion is { } version && (version.Major, version.Minor).CompareTo((StorageVersions.Newest.Major, StorageVersions.Newest.Minor)) > 0)
        {
            throw new MemberStartException(
                $"invalid downgrade; server version is lower than determined cluster version (current-server-version {MemberOptions.ServerVersion}, "
                + $"determined-cluster-version {version.ToString(2)})");
        }

        if (members.WasRemoved(metadata.NodeID))
            throw new MemberStartException(MemberRemovedException.Line) { WasRemoved = true };
        if (members.Find(metadata.NodeID) is { Name.Length: > 0 } self && self.Name != options.Name)
        {
            environment.Log.Warn(
                "the data directory belongs to a member of another name; starting as that member",
                new LogField("data-dir", options.DataDirectory),
                new LogField("stored-name", self.Name),
                new LogField("name", options.Name));
        }
    }

    private void LogStart(MemberId memberId, ulong clusterId, Version? clusterVersion)
    {
        LogField member = new("local-member-id", memberId);
        LogField server = new("local-server-version", MemberOptions.ServerVersion);
        if (clusterVersion is null)
            environment.Log.Info("starting etcd server", member, server, new LogField("cluster-version", "to_be_decided"));
        else
            environment.Log.Info(
                "starting etcd server", member, server, new LogField("cluster-id", HexId.Text(clusterId)), new LogField("cluster-version", clusterVersion.ToString(2)));
    }
}
