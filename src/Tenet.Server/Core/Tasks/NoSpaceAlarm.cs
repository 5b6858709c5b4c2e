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
/// Raises NOSPACE when the writes of other members fill this one's disk, and ends alarms that are over. A member ends its own, because only it knows its
/// sizes. The leader ends that of an absent member, which can raise it again. Every change goes through the log.
/// </summary>
internal sealed class NoSpaceAlarm(LocalMember member, IEngineView state, MemberData data, SpaceMeter meter, Proposals proposals)
{
    /// <summary>More than writers add in <see cref="Interval"/>.</summary>
    private const long AmpleBytes = 512 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AbsenceMin = TimeSpan.FromSeconds(10);

    private TimeSpan? _absentSince;
    private bool _isForDisk;

    private bool CountsUse => member.Options.QuotaMode == QuotaMode.InUse;

    private bool HasDisk => meter.Disk is var disk && (disk.IsTaken || (!disk.IsLogFull && data.Backend.Expected.InUse - meter.ExemptPageBytes < disk.Relief));

    /// <summary>A single member refuses all writes itself, and the cluster does not depend on a learner.</summary>
    private bool TakesOthersWrites => data.Members.Current is { Members.Count: > 1 } cluster && cluster.Find(member.MemberId) is { IsLearner: false };

    public TimeSpan NextInterval() => meter.Disk.Free < AmpleBytes && TakesOthersWrites ? ShortInterval : Interval;

    public async Task RunAsync()
    {
        IReadOnlyList<Alarm> alarms = data.Alarms.Get(AlarmType.Nospace);
        _absentSince = alarms.Any(IsAbsent) ? _absentSince ?? member.Now : null;
        if (state.Lead == 0)
            return;
        if (!alarms.Any(alarm => alarm.MemberId == member.MemberId))
        {
            _isForDisk = TakesOthersWrites && OutgrowsDisk();
            if (_isForDisk)
            {
                await RaiseAsync();
                return;
            }
        }

        if (alarms.Count == 0)
            return;

        // A commit normally releases the pages, but there is none while all writes are refused.
        data.Backend.ReleasePages();
        foreach (Alarm alarm in alarms.Where(IsOver))
            await DisarmAsync(alarm);
    }

    /// <summary>Only a growing file counts, so a disk that others fill does not stop the cluster by itself. Upkeep gets the first part of the reserve.</summary>
    private bool OutgrowsDisk()
    {
        (DiskSpace disk, long used) = (meter.Disk, data.Backend.Expected.InUse);
        if (disk.IsTaken)
            return false;
        if (disk is { IsLogFull: true, IsLogShrinking: false })
            return true;
        long limit = Math.Max(disk.Limit, disk.Held);
        if (used <= limit || used - meter.ExemptPageBytes <= limit)
            return false;
        bool isBeingFreed = meter.HasUpkeep && (meter.Decide().Frees(SpaceLimits.Disk) || !meter.IsSettled);
        return !isBeingFreed || used > limit + disk.Reserve / 4;
    }

    /// <summary>Where the size of the file counts, a person ends the alarm for the quota, as in etcd.</summary>
    private bool IsOver(Alarm alarm)
    {
        bool isOwn = alarm.MemberId == member.MemberId;
        if (isOwn && _isForDisk)
            return HasDisk;
        bool mayEnd = isOwn || data.Members.Current.WasRemoved(alarm.MemberId) ? CountsUse : IsAbsent(alarm) && member.Now - _absentSince >= AbsenceMin;
        return mayEnd && data.Quota.HasSpace && HasDisk;
    }

    private bool IsAbsent(Alarm alarm) => state.IsLeader && state.Fitness.Connections.Any(peer => peer.Id == alarm.MemberId && peer.Ways == Dialled.Neither);

    private async Task RaiseAsync()
    {
        member.Log.Warn("the disk is full; raising alarm", new LogField("free-bytes", meter.Disk.Free), new LogField("advice", "enlarge the disk, or run 'tenetctl usage'"));
        await TryChangeAsync(AlarmRequest.Types.AlarmAction.Activate, member.MemberId, "failed to raise alarm");
    }

    private async Task DisarmAsync(Alarm alarm)
    {
        if (!await TryChangeAsync(AlarmRequest.Types.AlarmAction.Deactivate, alarm.MemberId, "failed to disarm alarm"))
            return;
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
