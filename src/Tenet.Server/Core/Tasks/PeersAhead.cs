using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Tasks;

/// <summary>Finds out whether a member whose work stands still is behind a voter that works (docs/spec/fitness.md).</summary>
/// <remarks>
/// The commit index alone cannot tell: one large entry keeps all members from applying. So the member asks its peers. That also works while its
/// consensus loop stands still.
/// </remarks>
internal sealed class PeersAhead(LocalMember member, IEngineView state, PeerQuestions questions, MemberStore members)
{
    private Task _round = Task.CompletedTask;
    private ulong _index;

    /// <summary>True until this member has applied what a working voter is known to have. Any thread.</summary>
    public bool AreKnown => Volatile.Read(ref _index) > state.AppliedIndex;

    /// <summary>Begins a round of questions, unless one is under way. Throws what the last one has thrown.</summary>
    public void Ask()
    {
        if (!_round.IsCompleted)
            return;
        Task last = _round;
        _round = AskAsync();
        last.GetAwaiter().GetResult();
    }

    private async Task AskAsync()
    {
        ClusterMember[] voters = [.. members.Current.Members.Where(peer => peer.Id != member.MemberId && !peer.IsLearner && !state.Forks.Contains(peer.Id))];
        TimeSpan timeout = 2 * member.Options.ElectionTimeout;
        SurveyQuestion question = new(voters.SelectMany(static voter => voter.PeerUrls), member.ClusterId, HealingState.Healthy, timeout) { FollowsLists = false };
        PeerSurvey survey = await PeerSurvey.TakeAsync(member.Options, questions, question, member.StoppingToken);
        Volatile.Write(ref _index, voters.Select(voter => IndexOf(survey.Of(voter))).Append(_index).Max());
    }

    private ulong IndexOf(PeerStanding? voter) => voter switch
    {
        { IsStalled: true } or { IsDamaged: true } => 0,
        { AppliedIndex: { } applied } => applied,

        // etcd does not say. But what is committed while this member's log stands still has been stored by others.
        _ => state.Fitness.Stall is { Work: Work.Append } ? state.CommittedIndex : 0,
    };
}
