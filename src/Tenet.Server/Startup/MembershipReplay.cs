using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.State.Apply;
using Tenet.State.Members;

namespace Tenet.Server.Startup;

/// <summary>Replays the log after a snapshot on the snapshot's membership.</summary>
/// <param name="cluster">The members as of the snapshot.</param>
/// <param name="confState">Raft's configuration as of the snapshot.</param>
/// <param name="stored">The db's members as of the last entry. They show which changes took effect.</param>
internal sealed class MembershipReplay(ClusterView cluster, ConfState confState, ClusterView stored)
{
    /// <summary>The members after the last entry.</summary>
    public ClusterView Cluster { get; private set; } = cluster;

    /// <summary>Raft's configuration after the last entry.</summary>
    public ConfState ConfState { get; private set; } = confState;

    /// <summary>Applies the next entry. Entries that do not concern the membership are ignored.</summary>
    public void Apply(in Entry entry)
    {
        switch (entry.Type)
        {
            case EntryType.ConfChange:
                ConfChange change = RaftCodec.ReadConfChange(entry.Data);
                Apply(new MemberChange((MemberChangeKind)change.Type, change.NodeId, change.Context));
                break;
            case EntryType.ConfChangeV2:
                ConfChangeV2 general = RaftCodec.ReadConfChangeV2(entry.Data);
                foreach (ConfChangeSingle step in general.Changes)
                    Apply(new MemberChange((MemberChangeKind)step.Type, step.NodeId, general.Context));
                break;
            default:
                // A replay beyond the db skips the addition of a member that the db does not have yet, and so its attributes.
                if (EntryDecoder.Decode(entry.Data.Span, entry.Index)?.ClusterMemberAttrSet is { } set && Cluster.Find(set.MemberID) is not null)
                    Cluster = MembershipRules.AfterAttributes(Cluster, set.MemberID, set.MemberAttributes?.Name ?? "", [.. set.MemberAttributes?.ClientUrls ?? []]);
                break;
        }
    }

    /// <summary>
    /// Applies a change if it took effect. The learner limit of the earlier run is unknown, so only the db shows whether a learner was refused: every
    /// version stores the members that it adds and marks those that it removes.
    /// </summary>
    private void Apply(MemberChange change)
    {
        bool tookEffect = stored.Find(change.NodeId) is not null || stored.WasRemoved(change.NodeId);
        if (!tookEffect || MembershipRules.Validate(Cluster, change, int.MaxValue) is not null)
            return;
        ConfState = ConfState.After((ConfChangeType)change.Kind, change.NodeId);
        Cluster = MembershipRules.After(Cluster, change);
    }
}
