using Tenet.Foundation;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>
/// The only voter needs nobody to lead. But its disk may be empty, or from a time before the cluster grew. So it lets other members connect before it
/// elects itself, and asks every one that it does not expect, then and later.
/// </summary>
internal sealed class OnlyVoterCheck(LocalMember member, MemberEnvironment environment, IEngineView state, HealingStatus healing, Witnesses witnesses, MemberData data)
    : IHealingTask
{
    /// <summary>etcd and Tenet dial a peer that is down at this interval.</summary>
    private static readonly TimeSpan DialInterval = TimeSpan.FromMilliseconds(100);

    public bool IsNeeded => IsOnlyVoter && (IsDialled || state.Forks.Lines.Count > 0);

    public HealingState? FirstState => HealingState.Healthy;

    public Backoff Pace { get; } = new(member.Clock, member.Options.HeartbeatInterval, member.Options.ElectionTimeout);

    private bool IsBlank => state.Position.Term <= 1 && !healing.Log.IsRestored;

    private bool IsDialled => environment.Peers.RemoteUrls.Count > 0;

    /// <summary>The log begins with one entry for each founder. A database knows the voters once it has any, unless the log has a later change.</summary>
    private bool IsOnlyVoter => data.Members.Current.Voters switch
    {
        _ when IsBlank => state.Position.Last.Index == 1,
        [] => healing.Log.IsFirstFounder && state.Position.ChangeIndex == 1,
        [var only] => only == member.MemberId && state.Position.ChangeIndex <= data.Backend.ConsistentIndex,
        _ => false,
    };

    private TimeSpan ListeningTime => DialInterval + 2 * member.Options.HeartbeatInterval;

    /// <summary>False if no other member can have connected to this one.</summary>
    public static bool CanHavePeers(MemberOptions options, MemberEnvironment environment) =>
        environment.ListensForPeers && options.AdvertisePeerUrls is not [MemberOptions.DefaultPeerUrl];

    /// <summary>Runs before the member's loops. Without healing, the messages that arrive meanwhile reach Raft before its first election ends, as in etcd.</summary>
    public async Task ListenAsync()
    {
        // A person has chosen the data of a restored or forced member. A first start on loopback is a test.
        bool isExempt = healing.Log.IsRestored || member.Options.ForceNewCluster || (IsBlank && member.Options.AdvertisePeerUrls.All(IsLoopback));
        if (!IsOnlyVoter || isExempt || !CanHavePeers(member.Options, environment))
            return;
        await Task.Delay(ListeningTime, member.Clock, environment.StartCancellation);
        if (member.Options.SelfHeal)
            await RunAsync();
    }

    public async Task RunAsync()
    {
        // The flags may name members that are long gone. A peer that has dialled is there, however slowly it answers.
        PeerSurvey survey = await witnesses.SearchAsync(IsDialled ? member.Options.RequestTimeout : ListeningTime);
        if (IsOnlyVoter && EvidenceIn(survey) is { } evidence)
            healing.Log.ReportLoss(evidence);
    }

    private LossEvidence? EvidenceIn(PeerSurvey survey)
    {
        // A forced cluster has removed the members that it has left behind.
        ClusterView own = data.Members.Current;
        PeerStanding[] peers = [.. survey.Standings.Where(peer => peer.Members.Count > 0 && !peer.Members.Any(listed => own.WasRemoved(listed.Id)))];

        // The only voter has every committed entry.
        ulong last = state.Position.Last.Index;
        if (peers.FirstOrDefault(peer => peer.Position?.Committed.Index > last && Continues(peer)) is { Position.Committed.Index: var committed })
            return new LossEvidence($"the other members have committed entry {committed}, but the log of this member ends at entry {last}");

        // A peer without a common past may be left over from before a restore, and matters only if its cluster can serve.
        bool isRival = peers.Any(peer => HasQuorum(survey, peer) || (state.History.SharedUpTo(peer.Markers) > 0 && peer.Voters.Any(voter => voter.Id != member.MemberId)));
        return isRival ? new LossEvidence("other members have a cluster with the same ID, of which this member knows nothing", IsFoundedAgain: true) : null;
    }

    /// <summary>True if this member's log is the beginning of the peer's: its last term is one that both have, with the same leader.</summary>
    private bool Continues(PeerStanding peer) => IsBlank
        || (state.History.Markers is [.., var newest] && newest.Id.Term == state.Position.Last.Term && peer.Markers.Markers.Contains(newest));

    private static bool HasQuorum(PeerSurvey survey, PeerStanding peer) => peer.Voters.Count(voter => survey.Of(voter) is { Remembers: true }) > peer.Voters.Count() / 2;

    private static bool IsLoopback(string url) => Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) && parsed.IsLoopback;
}
