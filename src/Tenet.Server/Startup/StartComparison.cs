using Tenet.Server.Apply;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Tasks;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Startup;

/// <summary>
/// Compares the data of a member that restarts with that of the peers that answer promptly. A member that is proven wrong starts all the same, to vote
/// and to get a new database, but does not serve.
/// </summary>
internal sealed class StartComparison(
    LocalMember member, IEngineView state, HealingStatus healing, PeerQuestions questions, Witnesses witnesses, VoteRule votes, MemberData data)
{
    /// <summary>The heartbeats for which the other peers may still answer when a majority agrees.</summary>
    private const int GraceBeats = 2;

    /// <summary>A peer that has not even sent its standing after this time is silent. The quorum may be waiting for this member.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(1);

    private readonly InitialHashCheck _check = new(member, data);
    private readonly PeerHashes _hashes = new(member, state, questions, data.Members);

    /// <exception cref="MemberStartException">The data differs, and nothing proves which side is wrong.</exception>
    public async Task RunAsync()
    {
        if (!_check.IsDue || !healing.Database.IsOpen)
            return;
        HashKvResult own = _check.Begin();
        Asked[] asked = [.. witnesses.Others.Select(other => new Asked(other, votes.MeetAsync(other), _hashes.AskAsync(other, own, member.Options.RequestTimeout, member.StoppingToken)))];
        await WaitAsync(own, asked);
        HashAnswer[] answers = [.. asked.Select(AnswerOf)];
        witnesses.OwesComparison = !answers.All(answer => HashVerdict.IsComparable(own, answer));
        PeerSurvey survey = new([.. asked.Where(peer => !IsFork(peer)).SelectMany(static peer => peer.Standings)]);
        _check.Log(own, answers);
        Testimony testimony = witnesses.Weigh(own, survey, answers);
        if (member.Options.SelfHeal)
            RequireSameNumber(testimony);
        if (member.Options.SelfHeal && testimony.IsOutvoted)
            witnesses.StopServing(Testimony.Outvoted(own.Revision));
        else
            _check.RequireAgreement(own, answers);
    }

    private async Task WaitAsync(HashKvResult own, Asked[] asked)
    {
        long startedAt = member.Clock.GetTimestamp();
        Task all = Task.WhenAll(asked.SelectMany(static peer => new Task[] { peer.Survey, peer.Hash }));
        while (!all.IsCompleted && !HasHeardEnough(own, asked, member.Clock.GetElapsedTime(startedAt)))
            await all.WaitAsync(member.Options.HeartbeatInterval, member.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private bool HasHeardEnough(HashKvResult own, Asked[] asked, TimeSpan waited)
    {
        HashVerdict verdict = HashVerdict.Of(member.MemberId, own, [.. asked.Select(AnswerOf)]);
        if (verdict.Agreeing > (asked.Length + 1) / 2)
            return waited >= GraceBeats * member.Options.HeartbeatInterval;

        // In a dispute this member cannot serve anyway, and the last answer may decide it.
        bool isHashing = asked.Any(peer => peer.Standings.Count > 0 && !peer.Hash.IsCompleted && !IsFork(peer));
        return verdict.Divergent.Count == 0 && !isHashing && waited >= SilenceMax;
    }

    private bool IsFork(Asked peer) => state.Forks.Contains(peer.Member.Id);

    private HashAnswer AnswerOf(Asked peer) => peer.Hash.IsCompleted && !IsFork(peer) ? peer.Hash.GetAwaiter().GetResult() : new HashAnswer(peer.Member, null, null);

    /// <summary>Where markers cannot tell, as beside released versions and with their data, the number in the <see cref="Lineage"/> still can.</summary>
    private void RequireSameNumber(Testimony testimony)
    {
        (ulong number, History own) = (testimony.History, state.History);
        Witness[] healers = [.. testimony.Others.Where(static other => other.Standing is { Heals: true })];
        bool markersTell = healers.Select(static other => other.Standing!.Markers).Any(peer => own.SharedUpTo(peer) > 0 || (own.Origin != 0 && peer.Origin != 0));
        Witness[] without = [.. healers.Where(other => other.Standing!.History != number)];
        bool seesOnlyOthers = without.Length == healers.Length && without.Any(static other => other.Standing!.History != 0);
        bool isOutnumbered = without.Count(HasVoted) > data.Members.Current.Voters.Count / 2;
        if (number == 0 || markersTell || !(seesOnlyOthers || isOutnumbered))
            return;
        if (without.All(other => other.Hash != testimony.Hash))
            throw new MemberStartException(History.ForkAdvice(member.Options));

        // The content is the same, so only the number is out of date.
        healing.ChangeLineage(static _ => Lineage.Unknown);
    }

    /// <summary>A member has client URLs once its cluster has committed an entry. An empty one that waits for its peers has none, and needs this member.</summary>
    private static bool HasVoted(Witness other) =>
        other is { Member.IsLearner: false, Standing: { IsDamaged: false } peer } && peer.Members.Any(listed => listed.Id == peer.MemberId && listed.ClientUrls.Count > 0);

    private sealed record Asked(ClusterMember Member, Task<PeerSurvey> Survey, Task<HashAnswer> Hash)
    {
        public IReadOnlyList<(string Url, PeerStanding Standing)> Standings => Survey.IsCompleted ? Survey.GetAwaiter().GetResult().Answers : [];
    }
}
