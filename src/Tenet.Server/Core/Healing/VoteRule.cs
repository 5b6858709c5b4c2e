using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>
/// No vote for a log that lacks what a connected voter has committed (docs/spec/healing.md). Such a log can win only if members were rolled back
/// without noticing. <c>tests/models</c> checks the rule: change the model first.
/// </summary>
internal sealed class VoteRule(LocalMember member, IEngineView state, HealingStatus healing, Witnesses witnesses, PeerHistories histories, MemberStore members)
{
    /// <summary>Election timeouts for which a peer counts without a connection. It may be about to open its streams, or to open them again.</summary>
    private const int GraceElections = 2;

    /// <summary>Written only before the loops run.</summary>
    private readonly Dictionary<ulong, Task<PeerSurvey>> _meetings = [];

    private (ulong Term, string Objection) _logged;

    /// <summary>A learner cannot be elected, so waiting for its log would never end.</summary>
    private IEnumerable<ClusterMember> OtherVoters => witnesses.Others.Where(other => !other.IsLearner && !state.Forks.Contains(other.Id));

    /// <summary>Asks a peer for its standing, once in a start.</summary>
    public Task<PeerSurvey> MeetAsync(ClusterMember other) => _meetings.GetValueOrDefault(other.Id) ?? (_meetings[other.Id] = AskAsync(other));

    /// <summary>Called at a restart. The questions show which voters are down, and need not be waited for.</summary>
    public void MeetVoters()
    {
        if (!member.Options.SelfHeal || healing.Log.BlankIndex != 0)
            return;
        foreach (ClusterMember voter in OtherVoters)
            _ = MeetAsync(voter);
    }

    /// <summary>True if a log with this last entry may have the vote. Called by the consensus loop.</summary>
    public bool Allows(EntryId last)
    {
        if (ObjectionTo(last) is not { } objection)
            return true;
        if (_logged != (state.Term, objection))
            member.Log.Warn("this member withholds its vote", member.IdField, new LogField("reason", objection));
        _logged = (state.Term, objection);
        return false;
    }

    /// <summary>Why this voter does not campaign although it has no leader; null if it may. Any thread.</summary>
    public string? StatusLine()
    {
        bool wouldCampaign = state.Lead == 0 && !healing.Log.IsMute && members.Current.Find(member.MemberId) is { IsLearner: false };
        return wouldCampaign && ObjectionTo(state.Position.Last) is { } objection ? $"this member withholds its vote: {objection}" : null;
    }

    private string? ObjectionTo(EntryId last)
    {
        if (!member.Options.SelfHeal)
            return null;

        // A history arrives before its question ends, so they are read in the other order.
        ClusterMember[] unheard = [.. OtherVoters.Where(IsUnheard)];
        ClusterMember[] ahead = [.. OtherVoters.Where(voter => !Floor.Reaches(last, CommittedBy(voter)))];
        if (ahead.Length > 0)
        {
            string names = PeerSurvey.Names(ahead);
            return $"it votes only for a log with the committed entries of {names}. If no leader is elected, start the members that are down, "
                + $"and check the disk and the network of {names}. To give up those writes, stop {names}";
        }

        return unheard.Length > 0 ? $"it has just started, and waits up to two election timeouts to hear from {PeerSurvey.Names(unheard)}" : null;
    }

    /// <summary>Neighbours that were rolled back together hear from each other sooner than from the member that has their writes.</summary>
    private bool IsUnheard(ClusterMember voter) =>
        healing.Log.BlankIndex == 0 && _meetings.GetValueOrDefault(voter.Id) is { IsCompleted: false } && !histories.HasHeard(voter.Id);

    private EntryId CommittedBy(ClusterMember voter)
    {
        History history = histories.Recent(voter.Id, witnesses.HasStream(voter), GraceElections * member.Options.ElectionTimeout);

        // To a restored member, a peer without a common past may be left over from before the restore.
        return healing.Log.BlankIndex == 0 || state.History.SharedUpTo(history) > 0 ? history.Last : default;
    }

    private async Task<PeerSurvey> AskAsync(ClusterMember other)
    {
        PeerSurvey survey = await witnesses.SurveyAsync([other]);
        if (survey.Of(other) is { Process: 0 } standing && (standing.MemberId == other.Id || standing.Markers.IsForkOf(state.History)))
            histories.Admit(other.Id, standing.Markers.UpTo(standing.Position?.Committed ?? default));
        return survey;
    }
}
