using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Requests;

/// <summary>The checks of readiness. Each gives its problem, or null (docs/operations/probes.md).</summary>
internal sealed class Probes(LocalMember member, EngineState state, IHealing healing, MemberData data, LinearizableReads reads, Func<bool> isLeaderless)
{
    /// <summary>After this time, a peer that is not connected at all counts as down.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(3);

    /// <summary>Longer than DNS caches last. What remains then is a fault of the network, and must not keep a serving member from its clients.</summary>
    private static readonly TimeSpan OneWayMax = TimeSpan.FromMinutes(3);

    private readonly long _startedAt = member.Clock.GetTimestamp();
    private volatile bool _wasReached;

    /// <summary>A read proves a quorum of heartbeats, and the fitness that the work behind them moves.</summary>
    public async ValueTask<string?> ServesAsync(CancellationToken cancellation)
    {
        if (state.Stopping)
            return EtcdErrors.Stopped.Message;
        if (state.Forks.IsOutnumbered)
            return MemberErrors.Forked.Message;
        if (!healing.Serves)
            return healing.Refusal.Message;

        // Where writes are refused, clients need every member for reads, renewals and deletions. The alarm can tell that before the leader's heartbeat does.
        if (state.Fitness.Disk.Standing == DiskStanding.FullAlone && !data.Alarms.IsRaised(AlarmType.Nospace))
            return DiskFitness.FullReason;

        // The consensus loop also seems to stand still just after a pause of the process. The read shows whether it runs again.
        if (state.Fitness.Stall is { BlocksCalls: true, Work: not Work.Consensus } known)
            return known.Reason;

        // The read would wait for longer than most probes do.
        if (isLeaderless())
            return EtcdErrors.NoLeader.Message;
        string? refusal = await ReadAsync(cancellation);
        return state.Fitness.Stall is { BlocksCalls: true } stall ? stall.Reason : refusal;
    }

    /// <summary>
    /// Says whether the next member may be restarted. A member with a new address can serve as soon as it has dialled its peers, while DNS still gives them its
    /// old one. Two such members could not find each other. Once the answer is yes it stays so, because a later fault of a peer is not this member's.
    /// </summary>
    public string? Reachable()
    {
        TimeSpan age = member.Clock.GetElapsedTime(_startedAt);
        if (_wasReached || age > OneWayMax)
            return null;
        ClusterMember[] awaited = [.. data.Members.Current.Members.Where(other => other.Id != member.MemberId && !other.IsLearner && IsAwaited(other.Id, age))];
        if (awaited.Length > 0)
            return $"not connected in both directions yet with {PeerSurvey.Names(awaited)}";
        _wasReached = true;
        return null;
    }

    private bool IsAwaited(ulong id, TimeSpan age) => state.Fitness.Connections.FirstOrDefault(connection => connection.Id == id).Ways switch
    {
        Dialled.Neither => age < SilenceMax,
        Dialled.OneWay => true,
        _ => false,
    };

    private async ValueTask<string?> ReadAsync(CancellationToken cancellation)
    {
        // A read by itself waits without a limit until its index is applied, as in etcd.
        using Deadline deadline = new(member.Clock, member.Options.RequestTimeout, cancellation, member.StoppingToken);
        try
        {
            await reads.WaitAsync(deadline.Token);
            return null;
        }
        catch (RefusalException refusal)
        {
            return refusal.Message;
        }
        catch (OperationCanceledException)
        {
            return (cancellation.IsCancellationRequested ? EtcdErrors.ContextDeadlineExceeded : deadline.Refusal).Message;
        }
    }
}
