using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.State.Members;

namespace Tenet.Server.Features.Upkeep;

/// <summary>
/// Lets one member defragment at a time, and only in a healthy cluster. A member first shows its claim in its standing, and then reads the standings of the
/// others. So of two members that try at once, at least one sees the other. That needs no clock, and a crash ends a claim.
/// </summary>
internal sealed class DefragmentationTurn(LocalMember member, PeerQuestions questions, IEngineView state, IHealing healing, MemberData data)
{
    private volatile bool _isClaimed;

    public bool IsClaimed => _isClaimed;

    /// <summary>Claims the turn, or confirms it. The caller ends the claim with <see cref="Release"/> in either case.</summary>
    /// <returns>Why this member must not defragment; null if it may.</returns>
    public async Task<string?> ClaimAsync()
    {
        bool isHeld = _isClaimed;
        _isClaimed = true;
        if (state.Lead == 0 || healing.Step.State != HealingState.Healthy || healing.Database.Damage is not null || data.Alarms.IsRaised(AlarmType.Corrupt))
            return "this member has no leader, or data is damaged";
        ulong committed = state.CommittedIndex;
        ClusterMember[] others = [.. data.Members.Current.Members.Where(other => other.Id != member.MemberId)];
        SurveyQuestion question = new(others.SelectMany(static other => other.PeerUrls), member.ClusterId, HealingState.Healthy, member.Options.RequestTimeout) { FollowsLists = false };
        PeerSurvey peers = await PeerSurvey.TakeAsync(member.Options, questions, question, member.StoppingToken);

        // A learner has no vote, and the site of a standby may be gone for long.
        if (others.Where(other => !other.IsLearner && !IsHealthy(peers.Of(other), committed)).ToArray() is [_, ..] unhealthy)
            return $"not healthy: {PeerSurvey.Names(unhealthy)}";

        // Whoever claims after this member has got its turn will give way.
        return !isHeld && peers.Standings.Any(static peer => peer.IsDefragmenting) ? "another member defragments" : null;
    }

    public void Release() => _isClaimed = false;

    /// <summary>Of etcd it is only known that it answers.</summary>
    private static bool IsHealthy(PeerStanding? peer, ulong committed) =>
        peer is { Process: 0, Remembers: true, IsDamaged: false, IsStarting: false } && (peer.AppliedIndex ?? committed) + Admission.ApplyLagMax >= committed;
}
