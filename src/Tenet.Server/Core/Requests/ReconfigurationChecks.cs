using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;
using ClusterMember = Tenet.State.Members.ClusterMember;

namespace Tenet.Server.Requests;

/// <summary>
/// Refuses membership changes that could cost the cluster its quorum, before they are proposed (docs/spec/consensus.md, 6.5).
/// All but the check of a learner's progress can be switched off.
/// </summary>
internal sealed class ReconfigurationChecks(LocalMember local, IPeerTransport peers, MemberStore cluster)
{
    /// <summary>The time for which a peer must have been connected to count as healthy.</summary>
    private static readonly TimeSpan HealthInterval = TimeSpan.FromSeconds(5);

    /// <summary>The share of the leader's log that a learner must have.</summary>
    private const double ReadyShare = 0.9;

    /// <exception cref="RefusalException">The member may not be added now.</exception>
    public void RequireAddable(ClusterMember member)
    {
        if (!local.Options.StrictReconfigCheck)
            return;
        List<ClusterMember> voters = Voters();
        int started = Started(voters);

        // A single voter may add a second one although that has not started yet. Restoring a cluster from one member's data needs this.
        bool first = started == 1 && voters.Count == 1;
        if (!member.IsLearner && !first && started < Quorum(voters.Count + 1))
            throw Refused("rejecting member add request; not enough healthy members", new(member.Id), EtcdErrors.MemberNotEnoughStarted);
        if (voters.Count != 1 && Connected(voters) < Quorum(voters.Count + 1))
        {
            throw Refused(
                "rejecting member add request; local member has not been connected to majority peers, reconfigure breaks active quorum",
                new(member.Id),
                EtcdErrors.UnhealthyCluster);
        }
    }

    /// <exception cref="RefusalException">The member may not be removed now.</exception>
    public void RequireRemovable(MemberId id)
    {
        if (!local.Options.StrictReconfigCheck || cluster.Current.Find(id) is { IsLearner: true })
            return;
        List<ClusterMember> voters = Voters();
        List<ClusterMember> staying = voters.FindAll(member => member.Id != id);
        if (Started(staying) < Quorum(staying.Count))
            throw Refused("rejecting member remove request; not enough healthy members", id, EtcdErrors.MemberNotEnoughStarted);

        // A member that is down does not count for the quorum that is connected now.
        if (id != local.MemberId && peers.ConnectedSince(id) is null)
            return;
        if (Connected(voters) - 1 < 1 + (voters.Count - 1) / 2)
        {
            throw Refused(
                "rejecting member remove request; local member has not been connected to all peers, reconfigure breaks active quorum",
                id,
                EtcdErrors.UnhealthyCluster);
        }
    }

    /// <param name="id">The learner.</param>
    /// <param name="status">Raft's view on the leader.</param>
    /// <exception cref="RefusalException">The learner may not be promoted now.</exception>
    public void RequirePromotable(MemberId id, RaftStatus status)
    {
        PeerStatus learner = status.Progress.FirstOrDefault(peer => peer.Id == id) ?? throw EtcdErrors.MemberNotFound.ToException();
        ulong leaderMatch = status.Progress.First(peer => peer.Id == status.Id).Match;
        double share = (double)learner.Match / leaderMatch;
        if (share < ReadyShare)
        {
            local.Log.Error(
                "rejecting promote learner: learner is not ready",
                new LogField("learner-ready-percent", share),
                new LogField("ready-percent-threshold", ReadyShare));
            throw EtcdErrors.LearnerNotReady.ToException();
        }

        List<ClusterMember> voters = Voters();
        if (local.Options.StrictReconfigCheck && Started(voters) + 1 < Quorum(voters.Count + 1))
            throw Refused("rejecting member promote request; not enough healthy members", id, EtcdErrors.MemberNotEnoughStarted);
    }

    /// <summary>
    /// A member may be replaced if it does not run, and if a majority of all voters is connected without it. That majority then has everything that was ever
    /// acknowledged, and can decide on all steps. Cannot be switched off.
    /// </summary>
    /// <exception cref="RefusalException">The member may not be replaced now.</exception>
    public void RequireReplaceable(ClusterMember member)
    {
        if (member.Id == local.MemberId || peers.ConnectedSince(member.Id) is not null)
            throw Refused("rejecting member replace request; the member runs", new(member.Id), PeerErrors.StillRuns);
        if (!HasMajorityWithout(new(member.Id)))
            throw Refused("rejecting member replace request; not enough healthy members", new(member.Id), PeerErrors.NoMajorityWithout);
    }

    /// <summary>True if a majority of all voters has been connected for five seconds without this member.</summary>
    public bool HasMajorityWithout(MemberId id)
    {
        List<ClusterMember> voters = Voters();
        return Connected(voters.FindAll(member => member.Id != id)) >= Quorum(voters.Count);
    }

    private static int Quorum(int voters) => voters / 2 + 1;

    private static int Started(List<ClusterMember> members) => members.Count(static member => member.Name.Length > 0);

    private List<ClusterMember> Voters() => [.. cluster.Current.Members.Where(static member => !member.IsLearner)];

    private int Connected(List<ClusterMember> voters)
    {
        long since = local.Clock.GetTimestamp() - local.Clock.TimestampsOf(HealthInterval);
        return voters.Count(member => member.Id == local.MemberId || peers.ConnectedSince(member.Id) < since);
    }

    private RefusalException Refused(string line, MemberId id, EtcdError error)
    {
        local.Log.Warn(
            line,
            local.IdField,
            new LogField("requested-member", id),
            new LogField("error", error.Message));
        return error.ToException();
    }
}
