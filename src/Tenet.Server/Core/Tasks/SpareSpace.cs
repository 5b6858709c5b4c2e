using Tenet.Server.Apply;
using Tenet.Server.Messages;

namespace Tenet.Server.Tasks;

/// <summary>Works out the member's <see cref="DiskFitness">spare bytes</see>. The consensus loop must not wait for the locks of the state, so it cannot do that.</summary>
internal sealed class SpareSpace(LocalMember member, EngineState state, MemberData data, SpaceMeter meter)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The way of a report: to a heartbeat's response, to the leader's next heartbeat, and to the ticks in between.</summary>
    private readonly TimeSpan _reportAgeMax = 4 * member.Options.HeartbeatInterval + ShortInterval;

    private TimeSpan? _periodEnd;

    public bool IsFull => IsFullAt(meter.Disk, data.Backend.Expected.InUse);

    /// <summary>Short where a disk could fill between two looks, and until the first tick has shown whether one could.</summary>
    public TimeSpan NextInterval() =>
        state.Fitness.Disk is { Voters: 0 } or ({ Voters: > 1 } and ({ Own: < DiskFitness.AmpleBytes } or { Majority: < DiskFitness.AmpleBytes })) ? ShortInterval : Interval;

    public void Measure()
    {
        (DiskSpace disk, long used) = (meter.Disk, data.Backend.Expected.InUse);
        meter.Growth.At(used);
        if (_periodEnd is not { } end || member.Now >= end)
        {
            meter.Growth.BeginPeriod(used);
            _periodEnd = member.Now + _reportAgeMax;
        }

        state.SpareBytes = IsFullAt(disk, used) ? 0 : Math.Clamp(disk.Limit - used, 1, DiskFitness.AmpleBytes);
    }

    /// <summary>Under its own alarm a disk needs more space to count, so that the alarm does not return with the next write.</summary>
    private bool IsFullAt(DiskSpace disk, long used)
    {
        if (disk.IsExhausted && !disk.IsLogShrinking)
            return true;
        long limit = meter.HasOwnAlarm ? disk.Relief : disk.Limit;
        return used > limit && used - meter.ExemptPageBytes > limit;
    }
}
