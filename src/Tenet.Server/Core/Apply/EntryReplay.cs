using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.Server.Threads;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>Applies entries to a database as a member does, but without a member: for restores, a salvage and a forcing.</summary>
internal static class EntryReplay
{
    /// <summary>Applies the entries of a member's log that a copy of its database lacks, up to the first that is not committed among the members before it.</summary>
    /// <returns>What the copy has afterwards.</returns>
    public static (ulong Index, long Revision) ApplyLog(IFileSystem files, string path, IEnumerable<Entry> entries, Func<Entry, ClusterView, bool>? isCommitted = null)
    {
        using Backend backend = Backend.Open(files, path, new BackendOptions());
        MemberData data = Open(backend, files, PoolRunner.Instance);
        using MvccStore store = data.Store;
        ApplyAll(data, entries.TakeWhile(entry => !data.Applier.IsNew(entry.Index) || isCommitted?.Invoke(entry, data.Members.Current) != false));
        backend.CommitNow();
        return (backend.ConsistentIndex, store.CurrentRevision);
    }

    /// <summary>Applies those entries that the state lacks. The caller makes the last commit.</summary>
    public static void ApplyAll(MemberData data, IEnumerable<Entry> entries)
    {
        foreach (Entry entry in entries.Where(entry => data.Applier.IsNew(entry.Index)))
        {
            Apply(data, entry);
            if (data.Backend.WantsCommit)
                data.Backend.CommitNow();
        }
    }

    /// <summary>Loads a state to which entries can be applied. The caller disposes its store.</summary>
    public static MemberData Open(Backend backend, IFileSystem files, IParallelRunner runner)
    {
        MemberOptions options = new() { Name = "replay", DataDirectory = Path.GetDirectoryName(backend.Path) ?? ".", MaxLearners = int.MaxValue, QuotaBackendBytes = -1 };
        MemberEnvironment environment = new() { Files = files, Random = new SeededRandom(0), Parallel = runner };
        LocalMember member = new(options, environment.Clock, environment.Log, new MemberMetrics(environment.Metrics), memberId: default, clusterId: 0, CancellationToken.None);
        MemoryPlan plan = MemoryPlan.Of(options, environment).WithWholeHeap();
        UsageLedger usage = new(plan.BudgetBeside(0), options.WarningUnaryRequestDuration, member.Log);
        return MemberData.Open(member, environment, raftTerm: static () => 0, usage.Budget, plan, backend, tokens: null, watchersWait: static () => { });
    }

    /// <returns>Why the entry was refused; null if it was not.</returns>
    public static EtcdError? Apply(MemberData data, in Entry entry)
    {
        Applier applier = data.Applier;
        EntryId id = new(entry.Term, entry.Index);
        switch (entry.Type)
        {
            case EntryType.Normal:
                return applier.Apply(id, RequestOf(data, entry), hasWaiter: false, TimeSpan.Zero).Error;
            case EntryType.ConfChange:
                ConfChange change = RaftCodec.ReadConfChange(entry.Data);
                return applier.ApplyChange(id, new MemberChange((MemberChangeKind)change.Type, change.NodeId, change.Context));
            default:
                ConfChangeV2 general = RaftCodec.ReadConfChangeV2(entry.Data);
                return applier.ApplyChange(id, new MemberChange((MemberChangeKind)general.Changes[0].Type, general.Changes[0].NodeId, general.Context));
        }
    }

    /// <summary>
    /// The entries do not have <c>--max-learners</c>. So a replay may add a learner that the cluster refused, and then refuse a later member at its URL. That
    /// member's name is skipped. The membership is replaced afterwards anyway.
    /// </summary>
    public static InternalRaftRequest? RequestOf(MemberData data, in Entry entry)
    {
        InternalRaftRequest? request = entry.Type == EntryType.Normal ? EntryDecoder.DecodeWithRetry(entry.Data, entry.Index) : null;
        return request?.ClusterMemberAttrSet is { } attributes && data.Members.Current.Find(attributes.MemberID) is null ? null : request;
    }
}
