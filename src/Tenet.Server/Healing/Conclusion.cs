using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Alarms;

namespace Tenet.Server.Healing;

/// <summary>
/// Ends the report that a sound member finds at its start. If the member has a new database, its CORRUPT alarm ends first: the report is the only
/// record that this is still to do.
/// </summary>
internal sealed class Conclusion(
    LocalMember member, HealingStatus healing, IFileSystem files, DamagedCopies copies, MemberData data, MemberRequests requests) : IHealingTask
{
    /// <summary>A leader that compared the old database may raise its alarm this much later.</summary>
    private static readonly TimeSpan LateAlarmMax = TimeSpan.FromMinutes(1);

    private volatile DamageReport? _report = member.Options.SelfHeal ? DamageReport.Read(files, member.Options.DataDirectory) : null;
    private long? _endedAt;

    public bool IsNeeded => _report is not null;

    public HealingState? FirstState => HealingState.Healthy;

    public Backoff Pace { get; } = new(member.Clock, member.Options.HeartbeatInterval, member.Options.ElectionTimeout);

    /// <summary>True if the member has got a new database a moment ago.</summary>
    public bool IsRecent => _endedAt is { } at && member.Clock.GetElapsedTime(at) < LateAlarmMax;

    public async Task RunAsync()
    {
        DamageReport report = _report!;
        if (report.SetAsideAs.Length > 0)
        {
            await requests.Reads.WaitAsync(member.StoppingToken);
            await DisarmAsync();
            _endedAt = member.Clock.GetTimestamp();
        }

        try
        {
            healing.ChangeFiles(() => End(report));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            member.Log.Warn("failed to remove the report of the damage; the next start tries again", new LogField("error", failure.Message));
        }

        _report = null;
    }

    /// <summary>Ends this member's CORRUPT alarm, if there is one.</summary>
    public async Task DisarmAsync()
    {
        if (!data.Alarms.All.Contains(new Alarm(member.MemberId, AlarmType.Corrupt)))
            return;
        AlarmRequest request = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = member.MemberId, Alarm = AlarmType.Corrupt };
        await requests.ReplicateAsync("Alarm", new InternalRaftRequest { Alarm = request }, null);
    }

    private void End(DamageReport report)
    {
        // New damage has its own report by now.
        if (healing.Damage is null && healing.Loss is null)
            copies.End(report);
    }
}
