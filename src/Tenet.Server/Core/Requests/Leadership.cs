using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Threads;
using Tenet.State.Members;

namespace Tenet.Server.Requests;

/// <summary>
/// Finds the leader, and transfers leadership on request or when this member stops (docs/spec/consensus.md, 3.7).
/// </summary>
internal sealed class Leadership(LocalMember member, EngineState state, IPeerTransport peers, Completions completions, MemberStore members, ConsensusInbox consensus)
{
    /// <summary>Makes another voter the leader, as leader.</summary>
    /// <returns>Null once this member sees the target as leader; otherwise etcd's error.</returns>
    public ValueTask<EtcdError?> MoveAsync(MemberId to, CancellationToken cancellation) => MoveAsync(to, needsConnection: false, isChoice: false, cancellation);

    /// <summary>The same for an operator, whose choice ranks above priorities for a while.</summary>
    public ValueTask<EtcdError?> ChooseAsync(MemberId to, CancellationToken cancellation) => MoveAsync(to, needsConnection: false, isChoice: true, cancellation);

    private async ValueTask<EtcdError?> MoveAsync(MemberId to, bool needsConnection, bool isChoice, CancellationToken cancellation)
    {
        if (members.Current.Find(to) is not { IsLearner: false })
            return EtcdErrors.BadLeaderTransferee;
        if (!state.IsLeader)
            return EtcdErrors.NotLeader;
        long startedAt = member.Clock.GetTimestamp();
        long deadline = startedAt + member.Clock.TimestampsOf(member.Options.RequestTimeout);
        member.Log.Info(
            "leadership transfer starting",
            member.IdField,
            new LogField("current-leader-member-id", member.MemberId),
            new LogField("transferee-member-id", to));
        LeaderTransferRequest request = new(to, deadline, completions.Options, cancellation) { NeedsConnection = needsConnection, IsChoice = isChoice };
        consensus.Transfers.TryPost(request);
        if (state.Stopping)
            request.TrySetResult(EtcdErrors.Stopped);
        if (await request.Task is { } refusal)
            return refusal;
        member.Log.Info(
            "leadership transfer finished",
            member.IdField,
            new LogField("old-leader-member-id", member.MemberId),
            new LogField("new-leader-member-id", to),
            new LogField("took", member.Clock.GetElapsedTime(startedAt)));
        return null;
    }

    /// <summary>
    /// Before the member stops, transfers leadership to the best successor. If that fails, the member stops anyway. If the target disconnects, the
    /// transfer fails at once.
    /// </summary>
    public async Task LeaveAsync()
    {
        if (!state.IsLeader)
        {
            member.Log.Info(
                "skipped leadership transfer; local server is not leader",
                member.IdField,
                new LogField("current-leader-member-id", state.Lead));
            return;
        }

        ClusterView view = members.Current;
        if (view.Voters.Count <= 1)
        {
            member.Log.Info(
                "skipped leadership transfer for single voting member cluster",
                member.IdField,
                new LogField("current-leader-member-id", state.Lead));
            return;
        }

        Successor? best = state.Fitness.Successors.FirstOrDefault(voter => peers.ConnectedSince(voter.Id) is not null);
        EtcdError? refusal = best is null ? EtcdErrors.UnhealthyCluster : await MoveAsync(new MemberId(best.Id), needsConnection: true, isChoice: false, CancellationToken.None);
        if (refusal is not null)
            member.Log.Warn("leadership transfer failed", member.IdField, new LogField("error", refusal.Message));
    }

    /// <summary>The leader, as soon as there is one that the membership knows.</summary>
    /// <exception cref="RefusalException">There is none until <paramref name="timeout"/> fires.</exception>
    public async ValueTask<ClusterMember> WaitLeaderAsync(CancellationToken timeout)
    {
        while (true)
        {
            if (members.Current.Find(state.Lead) is { PeerUrls.Count: > 0 } leader)
                return leader;
            try
            {
                await Task.Delay(member.Options.HeartbeatInterval, member.Clock, timeout);
            }
            catch (OperationCanceledException)
            {
                throw (state.Stopping ? EtcdErrors.Stopped : EtcdErrors.NoLeader).ToException();
            }
        }
    }

    /// <summary>Gets Raft's status.</summary>
    public Task<RaftStatus> RaftStatusAsync(CancellationToken cancellation)
    {
        TaskCompletionSource<RaftStatus> demand = completions.New<RaftStatus>();
        consensus.StatusDemands.TryPost(demand);
        return demand.Task.WaitAsync(cancellation);
    }
}
