using Tenet.Foundation;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Startup;
using Tenet.Server.Tasks;
using Tenet.State.Mvcc;

namespace Tenet.Server.Healing;

/// <summary>
/// Acts on the <see cref="InitialHashCheck"/> of a member that restarts. A member that is proven wrong starts all the same, to vote and to get a new
/// database, but does not serve.
/// </summary>
internal sealed class StartComparison(LocalMember member, HealingStatus healing, PeerQuestions questions, Witnesses witnesses, MemberData data)
{
    private readonly InitialHashCheck _check = new(member, questions, data);

    /// <exception cref="MemberStartException">The data differs, and nothing proves which side is wrong.</exception>
    public async Task RunAsync()
    {
        if (!_check.IsDue || !healing.HasDatabase)
            return;
        if (!member.Options.SelfHeal)
        {
            (HashKvResult own, IReadOnlyList<HashAnswer> answers) = await _check.AskAsync();
            _check.RequireAgreement(own, answers);
            return;
        }

        try
        {
            await CompareAsync();
        }
        catch (CorruptionException damage)
        {
            StopServing(damage.Message);
        }
    }

    private async Task CompareAsync()
    {
        Task<PeerSurvey> surveying = witnesses.SurveyAsync(witnesses.Others);
        (HashKvResult own, IReadOnlyList<HashAnswer> answers) = await _check.AskAsync();
        PeerSurvey survey = await surveying;
        healing.Expect(Raft.Floor.Best(survey.Standings.Select(static peer => peer.Position?.Committed ?? default)));
        Testimony testimony = witnesses.Weigh(own, survey, answers);
        RequireSameHistory(survey, testimony);
        if (testimony.IsOutvoted)
            StopServing($"the history up to revision {own.Revision} differs from that of the majority");
        else
            _check.RequireAgreement(own, answers);
    }

    /// <summary>Raft cannot tell two histories apart whose entries have the same terms, and would overwrite one with the other.</summary>
    private void RequireSameHistory(PeerSurvey survey, Testimony testimony)
    {
        Lineage own = healing.Lineage;
        bool seesOnlyOtherNumbers = OtherHistory.IsIn(survey, own) && survey.Standings.Any(static peer => peer.History != 0);
        if (!seesOnlyOtherNumbers && !OtherHistory.HasMajority(survey, own, data.Members.Current.Members))
            return;

        // A peer that comes from this member's history agrees in any case.
        bool isShared = testimony.Others.Any(other => other.Hash == testimony.Hash && other.Standing?.History != own.SharedHistory);
        if (!isShared)
            throw new MemberStartException(OtherHistory.Advice(member.Options));

        // The content is the same, so only the number is out of date.
        healing.ChangeLineage(static _ => Lineage.Unknown);
    }

    private void StopServing(string damage)
    {
        healing.Serves = false;
        healing.ReportDamage(damage);
    }
}
