using Tenet.Foundation;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Plans;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>Ends the use of an ID that was removed. The member starts again if the peers have a place for it.</summary>
internal sealed class Retirement(LocalMember member, MemberEnvironment environment, IEngineView state, HealingStatus healing, MemberData data, Witnesses witnesses)
    : IHealingTask
{
    /// <summary>How long a removed member asks for a member list before it stops without one.</summary>
    private static readonly TimeSpan AskingMax = TimeSpan.FromMinutes(1);

    private long? _firstAskedAt;

    public bool IsNeeded => healing.Log.IsRemoved;

    public HealingState? FirstState => null;

    public Backoff Pace { get; } = new(member.Clock, member.Options.HeartbeatInterval, member.Options.ElectionTimeout);

    /// <summary>True if this ID has done nothing on this disk, which may be a directory under a mount point.</summary>
    private bool IsBlank => state.Term <= 1 && !healing.Log.IsRestored;

    public async Task RunAsync()
    {
        _firstAskedAt ??= member.Clock.GetTimestamp();
        PeerSurvey survey = await witnesses.SearchAsync(member.Options.BootstrapTimeout);
        if (Succession.HasReplaced(survey, member.MemberId) || HasPlaceAtOwnUrls(survey))
        {
            healing.Store(witnesses.NewNote());
            throw new HealingRestartException(Succession.WasReplaced);
        }

        if (IsRemovedForGood(survey) && await environment.IsWantedBackAsync(member.Options, member.StoppingToken))
        {
            healing.Store(witnesses.NewNote());
            throw new HealingRestartException("this ID was removed, and the cluster should have a member in its place");
        }

        if (IsRemovedForGood(survey) || member.Clock.GetElapsedTime(_firstAskedAt.Value) > AskingMax)
            throw new MemberRemovedException();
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
        listed.Id != member.MemberId && PeerSurvey.IsAtOwnUrls(listed, member.Options)
            && (IsBlank || ((healing.Database.Damage is not null || healing.Log.Loss is not null) && listed.Name.Length == 0)));
}
