using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Alarms;
using Tenet.State.Apply;

namespace Tenet.Server.Tasks;

/// <summary>
/// Clears this member's NOSPACE alarm when a compaction has freed enough of its database. Only for <see cref="QuotaMode.InUse"/>. Each member clears
/// its own alarm, because only it knows its size, and those of removed members, for whom nobody else would. Like every change of an alarm, this goes through the log.
/// </summary>
internal sealed class SpaceLoop(LocalMember member, MemberData data, Proposals proposals) : ITurn
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly long _interval = member.Clock.TimestampsOf(Interval);
    private long _nextAt = member.Clock.GetTimestamp();
    private Task _disarming = Task.CompletedTask;

    public string Name => "space";

    public long WakeAt => _nextAt;

    public bool RunTurn()
    {
        long now = member.Clock.GetTimestamp();
        if (now < _nextAt)
            return false;
        _nextAt = now + _interval;
        if (!_disarming.IsCompleted || data.Alarms.Get(AlarmType.Nospace).Where(IsOwn).ToArray() is not [var alarm, ..])
            return true;

        // A commit normally releases the pages, but there is none while all writes are refused.
        data.Backend.ReleasePages();
        if (data.Quota.HasSpace)
            _disarming = DisarmAsync(alarm);
        return true;
    }

    private bool IsOwn(Alarm alarm) => alarm.MemberId == member.MemberId || data.Members.Current.WasRemoved(alarm.MemberId);

    private async Task DisarmAsync(Alarm alarm)
    {
        AlarmRequest request = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberId, Alarm = alarm.Type };
        ApplyOutcome result = await proposals.SubmitAsync(new InternalRaftRequest { Alarm = request });
        if (result.Error is { } error)
        {
            member.Log.Warn("failed to disarm alarm", new LogField("error", error.Message));
            return;
        }

        member.Log.Info(
            "disarmed alarm; the database has space again",
            new LogField("quota-size-bytes", data.Quota.Bytes),
            new LogField("current-db-size-in-use-bytes", data.Backend.SizeInUse));
    }
}
