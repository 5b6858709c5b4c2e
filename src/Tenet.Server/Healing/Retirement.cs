using Tenet.Foundation.Files;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>Ends the use of an ID that has lost entries or was removed. It leaves a report if the next start may ask for a new one.</summary>
internal sealed class Retirement(
    LocalMember member,
    EngineState state,
    HealingStatus healing,
    IFileSystem files,
    PeerQuestions questions,
    MemberData data,
    HealingProgress progress) : IHealingTask
{
    /// <summary>A leader steps down after one whole election timeout without a majority, which is within two.</summary>
    private const int SilentElections = 3;

    /// <summary>How long a removed member asks for a member list before it stops without one.</summary>
    private static readonly TimeSpan AskingMax = TimeSpan.FromMinutes(1);

    private long? _firstAskedAt;

    public bool IsNeeded => healing.Loss is not null || healing.IsRemoved;

    public HealingState? FirstState => null;

    public Backoff Pace { get; } = new(member.Clock, member.Options.HeartbeatInterval, member.Options.ElectionTimeout);

    /// <summary>True if this ID has done nothing on this disk, which may be a directory under a mount point.</summary>
    private bool IsBlank => state.Term <= 1;

    public async Task RunAsync()
    {
        if (healing.Loss is { } loss)
            throw loss.MayBeOneOfTwo ? await OutwaitLeaderAsync(loss) : Lost(loss);
        DamageReport report = progress.Report(Succession.WasReplaced) with { ShortUpTo = ulong.MaxValue, IsEmpty = IsBlank };
        _firstAskedAt ??= member.Clock.GetTimestamp();
        PeerSurvey survey = await SurveyAsync(report);
        if (Succession.HasReplaced(survey, member.MemberId) || HasPlaceAtOwnUrls(survey))
            throw Restart(report);
        if (IsRemovedForGood(survey) || member.Clock.GetElapsedTime(_firstAskedAt.Value) > AskingMax)
            throw new MemberRemovedException();
    }

    private Task<PeerSurvey> SurveyAsync(DamageReport report)
    {
        SurveyQuestion question = new(report.PeerUrls.Union(PeerSurvey.ConfiguredUrls(member.Options)), member.ClusterId, HealingState.Healthy, member.Options.BootstrapTimeout);
        return PeerSurvey.TakeAsync(member.Options, questions, question, member.StoppingToken);
    }

    /// <summary>
    /// Two voters cannot replace each other. They need not: the other one has every acknowledged entry, and nobody leads without its vote. It steps down
    /// while this member is mute, and sends the lost entries in its next term. Only the peers can tell whether there still are just two.
    /// </summary>
    private async Task<Exception> OutwaitLeaderAsync(LossEvidence loss)
    {
        if (ReplacementRequest.HasMajorityWithout(await SurveyAsync(progress.Report(loss.Text)), member.MemberId))
            return Lost(loss);
        await Task.Delay(SilentElections * member.Options.ElectionTimeout, member.Clock, member.StoppingToken);
        return new HealingRestartException(loss.Text);
    }

    /// <summary>The peer that has said "removed" may be gone by now, and only a list from after the removal shows whether there is a successor.</summary>
    private bool IsRemovedForGood(PeerSurvey survey)
    {
        ClusterView own = data.Members.Current;
        bool hasLaterList = survey.Standings.Any(peer => peer.Members.Count > 0 && peer.Members.All(listed => listed.Id != member.MemberId));
        bool hasAllLists = own.Members.Count > 0 && own.Members.All(other => other.Id == member.MemberId || survey.Of(other) is { Members.Count: > 0 });
        return own.WasRemoved(member.MemberId) || hasLaterList || hasAllLists;
    }

    /// <summary>An operator has added a member at this one's URLs, and this one has no data that could be meant instead.</summary>
    private bool HasPlaceAtOwnUrls(PeerSurvey survey) => survey.Listed.Any(listed =>
        listed.Id != member.MemberId && PeerSurvey.IsAtOwnUrls(listed, member.Options) && (IsBlank || (healing.Damage is not null && listed.Name.Length == 0)));

    private Exception Lost(LossEvidence loss)
    {
        // A store without writes is at revision 1.
        if (loss.IsFoundedAgain && data.Store.CurrentRevision > 1)
        {
            return new MemberStartException(
                $"{loss.Text}, and both have taken writes. To go on with the other cluster, move {member.Options.MemberDirectory} elsewhere and start this member again. "
                + "To go on with this member's data, stop the other members");
        }

        return Restart(progress.Report(loss.Text) with { ShortUpTo = loss.ShortUpTo, IsEmpty = IsBlank || loss.IsFoundedAgain });
    }

    private HealingRestartException Restart(DamageReport report)
    {
        report = report with { FoundAt = report.SeenAt, State = report.IsEmpty ? HealingState.WaitingForDisk : HealingState.WaitingForReplacement };
        healing.ChangeFiles(() => report.Write(files, member.Options.DataDirectory));
        return new HealingRestartException(report.Damage);
    }
}
