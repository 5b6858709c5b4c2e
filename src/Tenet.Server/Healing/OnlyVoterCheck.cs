using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Startup;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>
/// The only voter elects itself at once. But its disk may be empty, or from a time before the cluster grew. So it first lets the other members connect,
/// if there are any, and asks them.
/// </summary>
internal sealed class OnlyVoterCheck(LocalMember member, MemberEnvironment environment, EngineState state, HealingStatus healing, Witnesses witnesses, MemberData data)
{
    /// <summary>etcd and Tenet dial a peer that is down at this interval.</summary>
    private static readonly TimeSpan DialInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>False if no other member can have connected to this one.</summary>
    public static bool CanHavePeers(MemberOptions options, MemberEnvironment environment) =>
        environment.ListensForPeers && options.AdvertisePeerUrls is not [NewClusterForcing.DefaultPeerUrl];

    private bool IsBlank => state.Position.Term <= 1;

    /// <summary>The database knows the voters unless the log has a later change. A founder has no database yet, and one entry for each voter.</summary>
    private bool IsOnlyVoter => IsBlank
        ? state.Position.Last.Index == 1
        : state.Position.ChangeIndex <= data.Backend.ConsistentIndex && data.Members.Current.Voters.SequenceEqual([member.MemberId]);

    /// <summary>A person has chosen the data of a restored or forced member. A first start on loopback is a test, and need not wait.</summary>
    private bool IsExempt => healing.IsRestored || member.Options.ForceNewCluster || (IsBlank && member.Options.AdvertisePeerUrls.All(IsLoopback));

    public async Task RunAsync()
    {
        if (!IsOnlyVoter || IsExempt || !CanHavePeers(member.Options, environment))
            return;

        // Without healing, the messages that arrive meanwhile reach Raft before its first election ends, as in etcd.
        TimeSpan listening = DialInterval + 2 * member.Options.HeartbeatInterval;
        await Task.Delay(listening, member.Clock, environment.StartCancellation);
        if (!member.Options.SelfHeal)
            return;

        // The flags may name members that are long gone. Only a peer that has connected is worth a longer wait.
        PeerSurvey survey = await witnesses.SearchAsync(environment.Peers.RemoteUrls.Count > 0 ? member.Options.BootstrapTimeout : listening);
        if (EvidenceIn(survey) is { } evidence)
            healing.ReportLoss(evidence);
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

        // Members of another history may be left over from before a restore. They matter only if they can serve.
        return peers.Any(peer => HasQuorum(survey, peer))
            ? new LossEvidence("other members run a cluster with the same ID, of which this member knows nothing", IsFoundedAgain: true)
            : null;
    }

    /// <summary>True if this member's log is known to be the beginning of the peer's.</summary>
    private bool Continues(PeerStanding peer) => IsBlank || (state.History.SharedUpTo(peer.Markers) > 0 && !state.History.IsForkOf(peer.Markers));

    private static bool HasQuorum(PeerSurvey survey, PeerStanding peer)
    {
        ClusterMember[] voters = [.. peer.Members.Where(static listed => !listed.IsLearner)];
        return voters.Count(voter => survey.Of(voter) is { Remembers: true }) > voters.Length / 2;
    }

    private static bool IsLoopback(string url) => Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) && parsed.IsLoopback;
}
