using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;
using ClusterMember = Tenet.State.Members.ClusterMember;

namespace Tenet.Server.Requests;

/// <summary>
/// Tries whether the voters that stay after a removal can commit by themselves. A connection does not show that: it outlasts a frozen disk, and for
/// some seconds a paused process. The trial needs nothing that etcd lacks, so it works at a follower and in a mixed cluster.
/// </summary>
internal sealed class RemovalTrial(LocalMember local, IPeerTransport peers, MemberStore cluster, Proposals proposals)
{
    /// <summary>Less than etcdctl waits, so that its user sees the refusal.</summary>
    private static readonly TimeSpan TimeoutMin = TimeSpan.FromSeconds(3);

    private TimeSpan Timeout => TimeSpan.FromTicks(Math.Max(TimeoutMin.Ticks, 2 * local.Options.ElectionTimeout.Ticks));

    /// <exception cref="RefusalException">The others would have no quorum.</exception>
    public async ValueTask RequireQuorumWithoutAsync(MemberId id, CancellationToken cancellation)
    {
        // In the other cases, the majority that commits the removal includes a majority of those that stay.
        ClusterView view = cluster.Current;
        bool couldCostQuorum = int.IsOddInteger(view.Voters.Count) && view.Find(id) is { IsLearner: false } && IsConnected(id);
        if (!couldCostQuorum || !local.Options.StrictReconfigCheck)
            return;

        // This entry changes nothing. A member serves a linearizable read only after it has stored and applied it.
        AlarmRequest entry = new() { Action = AlarmRequest.Types.AlarmAction.Get };
        (await proposals.SubmitAsync(new InternalRaftRequest { Alarm = entry })).Error.ThrowIfRefused();
        ClusterMember[] staying = [.. view.Members.Where(member => !member.IsLearner && member.Id != id)];
        using Deadline deadline = new(local.Clock, Timeout, cancellation, local.StoppingToken);
        bool[] works = await Task.WhenAll(staying.Select(member => WorksAsync(member, deadline.Token)));
        if (deadline.Refusal != EtcdErrors.Timeout)
            throw deadline.Refusal.ToException();
        if (works.Count(static one => one) > staying.Length / 2)
            return;

        local.Log.Warn(
            "rejecting member remove request; the voters that stay could not commit. Repair the stalled ones first, or stop and remove them",
            local.IdField,
            new LogField("requested-member", id),
            new LogField("stalled-members", PeerSurvey.Names(staying.Where((_, index) => !works[index]))));
        throw EtcdErrors.UnhealthyCluster.ToException();
    }

    private bool IsConnected(ulong id) => id == local.MemberId || peers.ConnectedSince(id) is not null;

    private async Task<bool> WorksAsync(ClusterMember voter, CancellationToken deadline)
    {
        if (voter.Id == local.MemberId)
            return true;
        return IsConnected(voter.Id) && (await Task.WhenAll(voter.PeerUrls.Select(url => ReadsAsync(url, deadline)))).Contains(true);
    }

    private async Task<bool> ReadsAsync(string url, CancellationToken deadline)
    {
        try
        {
            // etcd and every Tenet make a linearizable read before they answer this.
            await peers.Client.IsDowngradeEnabledAsync(url, deadline);
            return true;
        }
        catch (Exception failure) when (failure is PeerRequestException or RefusalException or OperationCanceledException)
        {
            return false;
        }
    }
}
