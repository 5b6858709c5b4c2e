using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>What a follower says of its fitness in each heartbeat response. A fit one without a priority says nothing, and neither does etcd.</summary>
/// <param name="Delay">Its worst recent <see cref="Successor">delay</see>.</param>
/// <param name="Priority">Its priority while it would lead well; otherwise 0.</param>
/// <param name="Unconnected">The members to which it is not connected both ways.</param>
/// <param name="SpareBytes">What its disk can still take.</param>
internal readonly record struct FollowerReport(int Delay, ulong Priority, IReadOnlyList<ulong> Unconnected, long SpareBytes)
{
    private const int DelayMax = int.MaxValue / Successor.BetterFactor;

    public static FollowerReport None => new(0, 0, [], DiskFitness.AmpleBytes);

    public bool IsEmpty => Delay == 0 && Priority == 0 && Unconnected.Count == 0 && SpareBytes == DiskFitness.AmpleBytes;

    /// <summary>An older member says only that it is unfit.</summary>
    public static FollowerReport Of(HeartbeatResponse response)
    {
        int delay = response is { IsUnfit: true, Delay: 0 } ? Successor.StalledDelay : (int)Math.Min(response.Delay, DelayMax);
        return new FollowerReport(delay, response.Priority, response.Unconnected, DiskFitness.Decode(response.SpareBytes));
    }

    public HeartbeatResponse AddTo(HeartbeatResponse response) =>
        response with { IsUnfit = Delay > 0, Delay = (ulong)Delay, Priority = Priority, Unconnected = Unconnected, SpareBytes = DiskFitness.Encode(SpareBytes) };
}
