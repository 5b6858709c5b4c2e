using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Features.Repair;

/// <summary>
/// Watches the sound voters while all their databases are older than this member's log. A leader usually brings them up to date. If only damaged
/// databases or a learner have the writes in between, none can.
/// </summary>
internal sealed class DonorLag(LocalMember member, HealingStatus healing, string restoreAdvice, Witnesses witnesses)
{
    /// <summary>Long enough for each damaged member to have led, and to have offered its log.</summary>
    private const int PatienceInElections = 20;

    private ulong _applied;
    private long _unchangedSince = member.Clock.GetTimestamp();

    /// <param name="lagging">The members with a sound database that this member's log does not continue.</param>
    /// <param name="survey">The members' standings.</param>
    /// <param name="learner">A learner with a newer database, which only those members could confirm. It cannot lead, so it is no help to them.</param>
    /// <returns>What this member waits for; null if no member lags.</returns>
    public HealingStep? StepFor(IReadOnlyList<ClusterMember> lagging, PeerSurvey survey, ClusterMember? learner = null)
    {
        if (lagging.MaxBy(other => survey.Of(other)!.AppliedIndex) is not { } newest)
            return null;
        ulong applied = survey.Of(newest)!.AppliedIndex!.Value;
        bool mayGetHelp = learner is null && witnesses.Others.Except(lagging).Any(other => !witnesses.LacksDatabase(other, survey));
        if (mayGetHelp || applied != _applied)
            (_applied, _unchangedSince) = (applied, member.Clock.GetTimestamp());
        if (member.Clock.GetElapsedTime(_unchangedSince) < PatienceInElections * member.Options.ElectionTimeout)
            return new HealingStep(HealingState.FetchingDatabase, $"waiting for {newest.Name} to catch up: its database is older than this member's log");
        if (learner is not null)
        {
            return new HealingStep(
                HealingState.NeedsOperator,
                $"of the members that answer, only the learner {learner.Name} has a sound database with the latest writes, and {newest.Name} is too far behind to confirm it. "
                + "Start any voter that is down and has its data. If there is none, stop all members, and keep a copy of their data directories. "
                + $"If {learner.Name} is a standby, run 'tenet take-over' there. Otherwise start it once with --force-new-cluster. Then add the others again with empty directories");
        }

        return new HealingStep(
            HealingState.NeedsOperator,
            $"the sound database of {newest.Name} lacks at least {healing.Database.SnapshotIndex - applied} entries that only damaged databases have. "
            + $"Stop all members, and keep a copy of their data directories. If the cluster has a backup, {restoreAdvice}. "
            + $"Otherwise start {newest.Name} once with --force-new-cluster, which loses the later writes, and add the others again with empty directories");
    }
}
