using Tenet.Server.Messages;

namespace Tenet.Server.Apply;

/// <summary>What the disks of a majority mean for a write at this member. A negative result lets the write wait for the next report.</summary>
/// <param name="Fitness">The last report, which is some heartbeats old.</param>
/// <param name="Growth">What the database may have gained since.</param>
internal readonly record struct MajoritySpace(DiskFitness Fitness, long Growth)
{
    /// <summary>So much may go into a majority's reserve between two reports. Their alarm comes only once they are full.</summary>
    private const long OverrunBytes = 2 << 20;

    /// <summary>The bytes that may be under way. A member with a larger disk than the majority would otherwise outrun their reports.</summary>
    public long Pace => Fitness is { Voters: > 1, Majority: < DiskFitness.AmpleBytes and long spare } ? spare + OverrunBytes - Growth : long.MaxValue;

    /// <summary>What a majority has left after a write, whatever this member's own disk has.</summary>
    /// <returns>Null if no such majority has the space.</returns>
    public long? LeftAfter(long bytes)
    {
        if (Fitness.IsIndispensable || Fitness.Majority < bytes)
            return null;
        return Fitness.Majority - Growth - bytes ?? -1;
    }
}
