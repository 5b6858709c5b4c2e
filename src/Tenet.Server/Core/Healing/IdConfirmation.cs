using Tenet.Foundation;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>
/// Asks the peers of a member that began empty or restored whether its ID has run before (docs/adr/0014). The member is mute until enough have said no. A
/// member has run if it has published its client URLs.
/// </summary>
internal sealed class IdConfirmation(
    LocalMember member, IEngineView state, HealingStatus healing, Witnesses witnesses, MemberStore members, HealingProgress progress) : IHealingTask
{
    /// <summary>A founding usually takes less, so the operator is not told before.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(5);

    private readonly Backoff _rounds = new(member.Clock, member.Options.HeartbeatInterval, member.Options.ElectionTimeout);
    private readonly long _startedAt = member.Clock.GetTimestamp();
    private int _connected;

    public bool IsNeeded => healing.Log.IsMute;

    public HealingState? FirstState => HealingState.ConfirmingId;

    public Backoff Pace { get; } = new(member.Clock, member.Options.HeartbeatInterval / 4, member.Options.HeartbeatInterval);

    public async Task RunAsync()
    {
        // A peer that has just connected is asked at once, so that this check does not slow down a founding.
        int connected = witnesses.Others.Count(witnesses.IsConnected);
        if (connected > _connected)
            _rounds.Reset();
        _connected = connected;
        if (!_rounds.IsDue)
            return;

        // On a slow machine the first timeout may never be enough.
        TimeSpan timeout = member.Clock.GetElapsedTime(_startedAt) < QuietTime ? member.Options.BootstrapTimeout : member.Options.RequestTimeout;
        PeerSurvey survey = await witnesses.SearchAsync(timeout);
        _rounds.Wait();
        if (healing.Log.IsRestored)
            DecideRestored(survey);
        else
            Decide(survey);
    }

    /// <summary>A restore is meant to go back. The cluster from before it would bring this member up to date again, or be taken for its future.</summary>
    private void DecideRestored(PeerSurvey survey)
    {
        PeerStanding[] related = [.. survey.Standings.Where(peer => peer.Members.Count > 0 && !state.History.IsForkOf(peer.Markers))];
        ClusterMember[] earlier = [.. witnesses.Others.Where(other => survey.Of(other) is { } peer && related.Contains(peer) && SaysItHasRun(peer))];
        if (earlier.Length > 0)
        {
            progress.Enter(
                HealingState.NeedsOperator,
                $"this member was restored, but its ID has run in the cluster on {PeerSurvey.Names(earlier)}. "
                + $"To keep that cluster's data, stop this member, move {member.Options.MemberDirectory} elsewhere, and start it with --initial-cluster-state existing. "
                + "To go back to the snapshot, which discards every later write, restore it there too");
        }
        else if (related.Length >= members.Current.Voters.Count / 2)
        {
            healing.Log.ConfirmId(isFirstElection: related.All(static peer => peer.Position?.Last.Term <= 1));
        }
        else if (member.Clock.GetElapsedTime(_startedAt) >= QuietTime)
        {
            progress.Enter(HealingState.ConfirmingId, "this member was restored, and waits until a majority is restored from the same snapshot and started");
        }
    }

    private bool SaysItHasRun(PeerStanding peer) => peer.Members.Any(listed => listed.Id == member.MemberId && HasRun(listed));

    private void Decide(PeerSurvey survey)
    {
        if (survey.Standings.Any(SaysItHasRun))
        {
            healing.Log.ReportLoss(new LossEvidence($"member {member.MemberId} has already been bootstrapped, but its log is empty"));
            return;
        }

        if (Succession.HasReplaced(survey, member.MemberId))
        {
            healing.Log.ReportRemoved();
            return;
        }

        // Only a list with this ID says who the voters are.
        PeerStanding[] knowing = [.. survey.Standings.Where(Lists)];
        string[] missing = [.. knowing.Select(standing => Missing(survey, standing.Members)).OfType<string>()];
        if (knowing.Length > 0 && missing.Length == 0)
            healing.Log.ConfirmId();
        else if (member.Clock.GetElapsedTime(_startedAt) >= QuietTime)
            progress.Enter(HealingState.ConfirmingId, Advice(missing.FirstOrDefault() ?? "its peers"));
    }

    /// <returns>Null if enough voters of this list have answered; otherwise the names of those that have not.</returns>
    private string? Missing(PeerSurvey survey, IReadOnlyList<ClusterMember> listed)
    {
        int voters = listed.Count(static each => !each.IsLearner);
        int quorum = voters / 2 + 1;
        ClusterMember[] others = [.. listed.Where(each => !each.IsLearner && each.Id != member.MemberId)];
        bool clusterHasRun = survey.Listed.Any(HasRun);
        ClusterMember[] silent = [.. others.Where(other => !Confirms(survey.Of(other), survey, clusterHasRun))];

        // Whatever this ID helped to commit is also on a quorum less one of the others, so this many include one that knows of it. Where nobody has
        // run yet, a majority founds the cluster, as in etcd.
        int needed = clusterHasRun ? Math.Min(voters - quorum + 1, others.Length) : quorum - 1;
        return others.Length - silent.Length >= needed ? null : PeerSurvey.Names(silent);
    }

    /// <summary>In a cluster that has run, a peer that knows nothing of that may have lost its own memory.</summary>
    private bool Confirms(PeerStanding? peer, PeerSurvey survey, bool clusterHasRun) =>
        peer is not null && (Lists(peer) || IsFromBeforeAdding(peer, survey)) && (!clusterHasRun || (peer.Members.Any(HasRun) && !peer.HasForgotten));

    /// <summary>A list without this ID may also be from after its removal. It is not if a peer that has applied more still lists the ID.</summary>
    private bool IsFromBeforeAdding(PeerStanding peer, PeerSurvey survey) =>
        peer.Members.Any(HasRun) && survey.Standings.Any(later => Lists(later) && later.AppliedIndex > peer.AppliedIndex);

    private bool Lists(PeerStanding peer) => peer.Members.Any(listed => listed.Id == member.MemberId);

    private static bool HasRun(ClusterMember listed) => listed.ClientUrls.Count > 0;

    private static string Advice(string missing) =>
        $"this member began empty, and does not vote until enough members have said that it never ran; it waits for {missing}. "
        + "If they are gone and this member really never ran, start it once with --self-heal=false";
}
