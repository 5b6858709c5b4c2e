using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server.Startup;

/// <summary>
/// The membership according to the Raft snapshot and the log after it, up to the db's consistent index. It overrides the db where they differ. etcd
/// 3.5.0 to 3.5.19 relied on snapshot and log and never updated a member in its db. A promoted learner is still a learner there, so a cluster restarted
/// from the db would compute the wrong majority.
/// </summary>
internal sealed class LoggedMembership(SnapshotFiles snapshots, WalSnapshot from, ILog log)
{
    /// <summary>Raft's configuration as of the consistent index; known once <see cref="Correct"/> has run.</summary>
    public ConfState ConfState { get; private set; } = from.ConfState ?? ConfState.Empty;

    /// <summary>Corrects the db's members to match the log.</summary>
    /// <param name="stored">The db's members, as of the consistent index.</param>
    /// <param name="entries">The log after the snapshot.</param>
    /// <param name="consistentIndex">The index up to which entries had their effects in the db; null if the log does not hold them all:
    /// then the db's members count.</param>
    /// <returns>The members, as of the consistent index.</returns>
    public ClusterView Correct(MemberStore stored, IReadOnlyList<Entry> entries, ulong? consistentIndex)
    {
        ClusterView before = stored.Current;

        // A db without members gets them from the entries that are still to be applied.
        if (before.Members.Count == 0)
            return before;
        if (consistentIndex is null || Documented() is not { } logged)
        {
            ConfState = new ConfState(before.Voters, before.Learners);
            return before;
        }

        // etcd 3.4 does not record the configuration with a snapshot.
        MembershipReplay replay = new(logged, from.ConfState ?? new ConfState(logged.Voters, logged.Learners), before);
        foreach (Entry entry in entries)
        {
            if (entry.Index <= consistentIndex)
                replay.Apply(entry);
        }

        ConfState = replay.ConfState;
        if (stored.Correct(replay.Cluster))
        {
            log.Warn(
                "the db's members were not those of the log, as etcd before 3.5.20 leaves them; corrected",
                new LogField("members-of-db", Text(before)),
                new LogField("members-of-log", Text(stored.Current)));
        }

        return stored.Current;
    }

    /// <summary>The members as of the snapshot; null if it has none. Leaders from etcd 3.8 on send snapshots without a version 2 store.</summary>
    public ClusterView? Documented()
    {
        if (from.Index == 0)
            return new ClusterView([], [], null, DowngradeInfo.None);
        Snapshot? snapshot = snapshots.Load([from]);
        if (snapshot is null)
            log.Warn("the log's snapshot cannot be read; the members are taken from the db", new LogField("snapshot-index", from.Index));
        return snapshot is { Data.IsEmpty: false } ? V2StoreDocument.Read(snapshot.Data, $"the snapshot of index {snapshot.Index}") : null;
    }

    private static string Text(ClusterView cluster) => string.Join(", ", cluster.Members.Select(Text));

    private static string Text(ClusterMember member) =>
        $"{member.HexId} '{member.Name}'{(member.IsLearner ? " (learner)" : "")} {string.Join(' ', member.PeerUrls)}";
}
