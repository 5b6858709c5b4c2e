using Tenet.Foundation.Logging;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Alarms;
using Tenet.State.Apply;

namespace Tenet.Server.Tasks;

/// <summary>
/// Raises NOSPACE when this member's disk is full and no majority has space, and ends alarms that are over. A member ends its own, because only it knows
/// its sizes. The leader ends that of an absent member, which can raise it again. Every change goes through the log.
/// </summary>
internal sealed class NoSpaceAlarm(LocalMember member, IEngineView state, MemberData data, SpaceMeter meter, SpareSpace spare, DiskAlarmMark mark, Proposals proposals)
{
    private static readonly TimeSpan AbsenceMin = TimeSpan.FromSeconds(10);

    /// <summary>An alarm whose proposal has timed out, or that a start has not applied yet, shows within this time.</summary>
    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(10);

    private TimeSpan? _absentSince;
    private TimeSpan? _clearSince;

    private bool CountsUse => member.Options.QuotaMode == QuotaMode.InUse;

    private bool HasDisk => state.Fitness.Disk is { Own: > 0 } or { IsIndispensable: false, Majority: > 0 };

    public async Task RunAsync()
    {
        IReadOnlyList<Alarm> alarms = data.Alarms.Get(AlarmType.Nospace);
        _absentSince = alarms.Any(IsAbsent) ? _absentSince ?? member.Now : null;
        bool hasOwn = alarms.Any(alarm => alarm.MemberId == member.MemberId);
        _clearSince = hasOwn || state.Lead == 0 ? null : _clearSince ?? member.Now;
        if (state.Lead == 0)
            return;

        // The standing is some ticks old, and upkeep may have freed the disk since. So the disk itself has the last word.
        if (!hasOwn && state.Fitness.Disk.Standing == DiskStanding.StopsWrites && !IsBeingFreed() && spare.IsFull)
        {
            _clearSince = null;
            mark.Set(true);
            await RaiseAsync();
            return;
        }

        if (member.Now - _clearSince >= DelayMax)
            mark.Set(false);
        if (alarms.Count == 0)
            return;

        // A commit normally releases the pages, but there is none while all writes are refused.
        data.Backend.ReleasePages();
        foreach (Alarm alarm in alarms.Where(IsOver))
            await DisarmAsync(alarm);
    }

    /// <summary>Upkeep gets the first part of the reserve.</summary>
    private bool IsBeingFreed()
    {
        DiskSpace disk = meter.Disk;
        if (!meter.HasUpkeep || disk.IsExhausted || data.Backend.Expected.InUse > Math.Max(disk.Limit, disk.HistoryMark) + disk.Reserve / 4)
            return false;
        return meter.Decide().Frees(SpaceLimits.Disk) || !meter.IsSettled;
    }

    /// <summary>Where the size of the file counts, a person ends the alarm for the quota, as in etcd.</summary>
    private bool IsOver(Alarm alarm)
    {
        bool isOwn = alarm.MemberId == member.MemberId;
        if (isOwn && mark.IsSet)
            return HasDisk;
        bool mayEnd = isOwn || data.Members.Current.WasRemoved(alarm.MemberId) ? CountsUse : IsAbsent(alarm) && member.Now - _absentSince >= AbsenceMin;
        return mayEnd && (data.Quota.HasSpace || meter.Decide().HasQuotaForWrites) && HasDisk;
    }

    private bool IsAbsent(Alarm alarm) => state.IsLeader && state.Fitness.Connections.Any(peer => peer.Id == alarm.MemberId && peer.Ways == Dialled.Neither);

    private async Task RaiseAsync()
    {
        member.Log.Warn(
            "the disk is full; raising alarm",
            new LogField("free-bytes", meter.Disk.Free),
            new LogField("reason", "no majority of the voters is up and has space"),
            new LogField("advice", "start the members that are down, enlarge the disk, or run 'tenetctl usage'"));
        await TryChangeAsync(AlarmRequest.Types.AlarmAction.Activate, member.MemberId, "failed to raise alarm");
    }

    private async Task DisarmAsync(Alarm alarm)
    {
        if (!await TryChangeAsync(AlarmRequest.Types.AlarmAction.Deactivate, alarm.MemberId, "failed to disarm alarm"))
            return;
        if (alarm.MemberId == member.MemberId)
            mark.Set(false);
        member.Log.Info(
            "disarmed alarm; the database has space again",
            new LogField("quota-size-bytes", data.Quota.Bytes),
            new LogField("current-db-size-in-use-bytes", data.Backend.SizeInUse));
    }

    private async Task<bool> TryChangeAsync(AlarmRequest.Types.AlarmAction action, ulong id, string failure)
    {
        ApplyOutcome result = await proposals.SubmitAsync(new InternalRaftRequest { Alarm = new() { Action = action, MemberID = id, Alarm = AlarmType.Nospace } });
        if (result.Error is { } error)
            member.Log.Warn(failure, new LogField("error", error.Message));
        return result.Error is null;
    }
}
