using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Server.Messages;
using Tenet.State.Alarms;
using Tenet.State.Apply;
using Tenet.State.Auth;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Members;
using Tenet.State.Mvcc;
using Tenet.State.Watch;

namespace Tenet.Server.Apply;

/// <summary>Everything that a member stores. The apply loop alone changes it; others read.</summary>
internal sealed class MemberData
{
    private MemberData(
        LocalMember member,
        MemberEnvironment environment,
        Func<ulong> raftTerm,
        MemoryBudget budget,
        MemoryPlan plan,
        Backend backend,
        ISimpleTokens? tokens,
        Action watchersWait)
    {
        MemberOptions options = member.Options;
        Backend = backend;

        // Leases come before the store, which attaches keys to them.
        Lessor = new Lessor(backend, new LessorOptions
        {
            TtlMinSeconds = (long)Math.Ceiling((3 * options.ElectionTicks / 2 * options.HeartbeatInterval).TotalSeconds),
            RevokeRetry = options.RequestTimeout,
            Checkpoints = options.LeaseCheckpoints,
            // etcd waits for cluster version 3.6, which a cluster of Tenet may never have. etcd 3.5 reads such records too.
            PersistCheckpoints = true,
            CompleteOnPool = environment.CompleteOnPool,
        });

        // The backend's two batches are still empty.
        RestoreMemory memory = new() { BytesMax = MemoryPlan.StartBytesMax - Lessor.MemoryBytes, SpareBytes = 2 * backend.BatchBytes };
        Store = MvccStore.Restore(backend, Lessor, environment.Parallel ?? SequentialRunner.Instance, memory);
        Store.Limits = environment.ReadLimits;
        Store.Metrics = member.Metrics.Store;
        Lessor.Metrics = member.Metrics.Leases;
        Alarms = new AlarmStore(backend);
        Members = new MemberStore(backend);
        Auth = new AuthStore(backend) { Tokens = tokens };
        backend.CommitNow();

        StorageVersion = new StorageVersions(backend);
        Executor = new KvExecutor(Store, Lessor);
        Quota = new Quota(backend, options.QuotaBackendBytes, options.QuotaMode) { IgnoresHeldPages = options.Upkeep };

        // With upkeep only the admission judges, because it can wait for a compaction.
        Quota whenApplying = options.Upkeep ? new Quota(backend, configuredBytes: -1) : Quota;
        Applier = new Applier(
            backend,
            Store,
            Executor,
            Lessor,
            Alarms,
            Members,
            Auth,
            whenApplying,
            new ApplierOptions { ServerVersion = Version.Parse(MemberOptions.ServerVersion), LearnersMax = options.MaxLearners });
        Watches = new WatchHub(Store, new WatchHubOptions
        {
            ClusterId = member.ClusterId,
            MemberId = member.MemberId,
            RaftTerm = raftTerm,
            WorkArrived = watchersWait,
            ProgressIsNearer = watchersWait,
            FragmentBytes = environment.FragmentBytes ?? (options.MaxRequestBytes + 512 * 1024),
            ProgressInterval = options.WatchProgressNotifyInterval,
            ProgressSeed = environment.Random.NextUInt64(),
            CompleteOnPool = environment.CompleteOnPool,
        });
        Store.Observer = Watches;
        long stateBytes = Store.MemoryBytes + Lessor.MemoryBytes + Auth.MemoryBytes;
        if (stateBytes > MemoryPlan.StartBytesMax)
            throw new InsufficientMemoryException("keys, leases and users do not fit into the heap");
        DefaultShare share = new(member, environment.Files, environment.OptionalFiles);
        MemoryPlan fitted = share.Fit(plan, stateBytes);
        Outcomes = new WriteOutcomes(member.Clock, () => environment.OutcomesMax ?? (int)(fitted.OutcomeBytes / WriteOutcomes.EntryBytes));
        Memory = new StateMemory(member.Log, budget, fitted, share, Store, Lessor, Auth, Alarms, Outcomes);
        Memory.Update();
        Compactions = new CompactionAuthors(member.Clock);
        IndexSpiller = new IndexSpiller(member, environment, backend, Store);
    }

    public Backend Backend { get; }

    public MvccStore Store { get; }

    public KvExecutor Executor { get; }

    public Lessor Lessor { get; }

    public AlarmStore Alarms { get; }

    public MemberStore Members { get; }

    public AuthStore Auth { get; }

    public WatchHub Watches { get; }

    public Quota Quota { get; }

    /// <summary>The sizes of the database for tools, which compare them with the quota.</summary>
    public (long Size, long InUse) Sizes => Quota.IgnoresHeldPages ? (Backend.Expected.Size, Quota.UsedBytes) : Backend.Expected;

    public StateMemory Memory { get; }

    public WriteOutcomes Outcomes { get; }

    public CompactionAuthors Compactions { get; }

    public IndexSpiller IndexSpiller { get; }

    public StorageVersions StorageVersion { get; }

    /// <summary>Applies entries. Used only by the apply loop.</summary>
    public Applier Applier { get; }

    /// <summary>Loads the state from a backend.</summary>
    /// <param name="member">The member that owns the state.</param>
    /// <param name="environment">Its disk and network.</param>
    /// <param name="raftTerm">Gets the term for the headers of watch responses.</param>
    /// <param name="budget">The memory that clients may hold.</param>
    /// <param name="plan">How its memory is divided.</param>
    /// <param name="backend">The backend.</param>
    /// <param name="tokens">The store for simple tokens; null if they are not used.</param>
    /// <param name="watchersWait">Called when watchers need more than the events of the entry that is being applied.</param>
    public static MemberData Open(
        LocalMember member,
        MemberEnvironment environment,
        Func<ulong> raftTerm,
        MemoryBudget budget,
        MemoryPlan plan,
        Backend backend,
        ISimpleTokens? tokens,
        Action watchersWait)
    {
        MemberData data = new(member, environment, raftTerm, budget, plan, backend, tokens, watchersWait);
        if (data.Store.CompactRevision > 0)
        {
            member.Log.Info(
                "restored last compact revision",
                new LogField("meta-bucket-name-key", "finishedCompactRev"),
                new LogField("restored-compact-revision", data.Store.CompactRevision));
        }

        if (data.Members.Current.Downgrade is { Enabled: true } downgrade)
        {
            member.Log.Info(
                "cluster is downgrading to target version",
                new LogField("target-cluster-version", downgrade.TargetVersion),
                new LogField("current-server-version", MemberOptions.ServerVersion));
        }

        member.Log.Info("kvstore restored", new LogField("current-rev", data.Store.CurrentRevision));
        return data;
    }
}
