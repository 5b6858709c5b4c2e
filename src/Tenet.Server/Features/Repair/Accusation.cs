using Tenet.Foundation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.State.Alarms;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Repair;

/// <summary>
/// Examines a CORRUPT alarm that names this member. The alarm alone proves nothing: clients can raise it, and the majority that raised it may be one
/// wrong database and its copy.
/// </summary>
internal sealed class Accusation(
    LocalMember member, Action<string> reportDamage, MemberData data, Witnesses witnesses, DamagedCopies copies, MemberRequests requests, HealingProgress progress)
    : IHealingTask
{
    private readonly Alarm _alarm = new(member.MemberId, AlarmType.Corrupt);

    public bool IsNeeded => data.Alarms.All.Contains(_alarm) && witnesses.HasOthers;

    public HealingState? FirstState => HealingState.Comparing;

    public Backoff Pace { get; } = new(member.Clock, 2 * member.Options.ElectionTimeout, TimeSpan.FromMinutes(1));

    public async Task RunAsync()
    {
        HashKvResult own = await witnesses.VerifiedHashAsync();
        Testimony present = await witnesses.HearAsync(own);

        // The accusation may rest on the hash that a compaction took, of records that are gone by now.
        Testimony? compacted = !present.IsDisputed && data.Store.CompactionHashes is [.., var newest] ? await witnesses.HearAsync(newest) : null;
        if (present.IsOutvoted || compacted is { IsOutvoted: true })
            reportDamage($"the history up to revision {own.Revision} differs from that of the majority");
        else if (present.IsDisputed || compacted is { IsDisputed: true })
            progress.Enter(HealingState.NeedsOperator, HashVerdict.NoMajorityAdvice);
        else if (!present.IsShared)
            progress.Enter(HealingState.Comparing, "a CORRUPT alarm names this member, and no other member has a hash of the same revisions yet");
        else if (copies.RecentCount > 0)
            await DisarmAsync();
        else
            progress.Enter(HealingState.NeedsOperator, "a CORRUPT alarm names this member, but its history equals that of the others; to end the alarm, run 'tenetctl alarm disarm'");
    }

    /// <summary>The alarm was about the database that this member has set aside.</summary>
    private async Task DisarmAsync()
    {
        AlarmRequest request = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = member.MemberId, Alarm = AlarmType.Corrupt };
        await requests.ReplicateAsync("Alarm", new InternalRaftRequest { Alarm = request }, null);
    }
}
