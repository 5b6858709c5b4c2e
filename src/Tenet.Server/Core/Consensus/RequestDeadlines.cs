using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Consensus;

/// <summary>Refuses proposals that took too long or whose callers have gone, with the probable reason (docs/spec/consensus.md, 5.4).</summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class RequestDeadlines(LocalMember member, EngineState state, IPeerTransport peers, PendingRequests pending)
{
    private readonly List<PendingRequest> _overdue = [];
    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.RequestTimeout);
    private readonly long _electionTime = member.Clock.TimestampsOf(2 * member.Options.ElectionTimeout);

    /// <summary>The first tick without a leader. The last one with a leader may lie before a freeze, which says nothing about the leader.</summary>
    private long? _leaderlessSince;

    /// <summary>Refuses requests that have timed out or were cancelled.</summary>
    public void RefuseOverdue(long now, RaftNode node, ConfState members)
    {
        _leaderlessSince = node.Lead == 0 ? _leaderlessSince ?? now : null;
        if (pending.Count == 0)
            return;
        long oldest = now - _timeout;

        // A write with an ID can be repeated at a member that has a leader, so it does not wait here for longer than an election takes.
        bool isCutOff = now - _leaderlessSince >= _electionTime / 2;
        pending.FindOverdue(oldest, withIds: isCutOff, _overdue);
        foreach (PendingRequest request in _overdue)
        {
            EtcdError error = request.StartedAt < oldest ? TimeoutOf(request, node, members) : EarlyEndOf(request, isCutOff);
            if (pending.Refuse(request.Id, error))
                member.Metrics.ProposalsFailed.Increment();
        }

        _overdue.Clear();
    }

    /// <summary>Refuses all requests, because the member stops.</summary>
    public void RefuseAll()
    {
        pending.FindOverdue(long.MaxValue, withIds: true, _overdue);
        foreach (PendingRequest request in _overdue)
            pending.Refuse(request.Id, EtcdErrors.Stopped);
        _overdue.Clear();
    }

    private static EtcdError EarlyEndOf(PendingRequest request, bool isCutOff) =>
        isCutOff && request.Context is IdentifiedCall ? EtcdErrors.TimeoutDueToConnectionLost : EtcdErrors.RequestCanceled;

    private EtcdError TimeoutOf(PendingRequest request, RaftNode node, ConfState members)
    {
        // There was no leader the whole time. In etcd the proposal also waits for a leader, and the caller gets the error of its timeout.
        if (request.ProposedAt == 0)
            return EtcdErrors.ContextDeadlineExceeded;
        long leaderSince = state.LeaderSince;
        if (leaderSince != long.MinValue && request.StartedAt > leaderSince - _electionTime && request.StartedAt < leaderSince)
            return EtcdErrors.TimeoutDueToLeaderFail;
        if (node.Lead == 0)
            return EtcdErrors.Timeout;
        bool connected = node.Lead == node.Id ? QuorumConnectedSince(request.StartedAt, node.Id, members) : ConnectedSince(node.Lead, request.StartedAt);
        return connected ? EtcdErrors.Timeout : EtcdErrors.TimeoutDueToConnectionLost;
    }

    private bool QuorumConnectedSince(long moment, ulong self, ConfState members)
    {
        int connected = 0;
        foreach (ulong voter in members.Voters)
        {
            if (voter == self || ConnectedSince(voter, moment))
                connected++;
        }

        return connected > members.Voters.Count / 2;
    }

    private bool ConnectedSince(ulong voter, long moment) => peers.ConnectedSince(voter) < moment;
}
