using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.Server.Startup;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>What a member knows about its log.</summary>
internal enum LogState
{
    /// <summary>There is none, and no sign that this member has run.</summary>
    None,

    /// <summary>It can be used as it is.</summary>
    Sound,

    /// <summary>It can be read, but lacks something that its ID has promised.</summary>
    Short,

    /// <summary>The directory has nothing of the cluster, although the ID has run.</summary>
    Lost,

    /// <summary>It cannot be used.</summary>
    Damaged,

    /// <summary>It says that its ID was removed.</summary>
    Removed,
}

/// <summary>All that <see cref="StartDecision"/> knows: the flags, the data, and what the peers say now.</summary>
/// <param name="Options">The flags.</param>
/// <param name="Log">The state of the log.</param>
/// <param name="Own">Whose data it is, and whom to ask.</param>
internal sealed record StartFacts(MemberOptions Options, LogState Log, LossNote Own)
{
    public bool IsDatabaseDamaged { get; init; }

    /// <summary>True if a plan takes the place of the initial cluster's flags.</summary>
    public bool HasPlan { get; init; }

    /// <summary>True if a short log has only one voter. With it, this member would elect itself.</summary>
    public bool IsAlone { get; init; }

    public History History { get; init; } = History.Unknown;

    /// <summary>The time that is left for a disk to be mounted in the place of a lost log.</summary>
    public TimeSpan MountTimeLeft { get; init; }

    /// <summary>True if no earlier start has found trouble. A read may fail only once, so nothing is set aside yet.</summary>
    public bool IsFirstFinding { get; init; }

    /// <summary>Null until the peers were asked.</summary>
    public PeerSurvey? Peers { get; init; }

    /// <summary>The answers of the round before <see cref="Peers"/>, which show who had forgotten something by then.</summary>
    public PeerSurvey? EarlierPeers { get; init; }

    /// <summary>True if a peer has just served a linearizable read. So the others have a quorum, although this member cannot reach one.</summary>
    public bool PeerHasQuorum { get; init; }

    /// <summary>The term of the heartbeat that has shown the loss since this member's start; otherwise 0.</summary>
    public ulong LeaderTerm { get; init; }

    /// <summary>Why the others have not replaced this member in this start; null if they were not asked.</summary>
    public StartStep.Halt? Refusal { get; init; }

    /// <summary>Adds what the peers say. An entry may pass from one that forgets to one that has answered already, so after such news all are asked again.</summary>
    public async Task<StartFacts> WithPeersAsync(Func<Task<PeerSurvey>> ask, Func<PeerSurvey, Task<bool>> askForQuorum)
    {
        PeerSurvey first = await ask();
        PeerSurvey peers = first.Standings.Any(static peer => peer.HasForgotten) ? await ask() : first;
        StartFacts facts = this with { EarlierPeers = first, Peers = peers, PeerHasQuorum = false };
        if (StartDecision.Of(facts) is not StartStep.Halt { MissesAnswers: true })
            return facts;
        return facts with { PeerHasQuorum = await askForQuorum(peers.WithoutForksOf(History)) };
    }
}

/// <summary>What a member does next.</summary>
internal abstract record StartStep
{
    /// <summary>It founds a cluster, as etcd does.</summary>
    public sealed record Found : StartStep;

    /// <summary>It joins the cluster that has added it, as etcd does.</summary>
    public sealed record Join : StartStep;

    /// <summary>It does what <see cref="FoundingDecision"/> says.</summary>
    public sealed record FollowPlan : StartStep;

    /// <summary>It runs on its log.</summary>
    public sealed record Run : StartStep;

    /// <summary>It asks its peers, tells them this state, and decides again.</summary>
    public sealed record Ask(HealingState State) : StartStep;

    /// <summary>It keeps its ID and its log, and gets what it lacks from a leader.</summary>
    public sealed record CatchUp(Floor Floor) : StartStep;

    /// <summary>It sets its data aside, and starts empty: under an ID that never ran, or under its own with a floor.</summary>
    public sealed record Begin(ClusterStart Start, Floor? Floor = null) : StartStep;

    /// <summary>It asks these peers for a new ID in the place of this member.</summary>
    public sealed record Replace(PeerSurvey Peers, ClusterMember? Place) : StartStep;

    /// <summary>It has no peer that could help.</summary>
    public sealed record GiveUp : StartStep;

    /// <summary>It waits, and says for what. If that is final, it ends.</summary>
    public sealed record Halt(HealingState State, string Next, bool IsFinal = false) : StartStep
    {
        public static Halt Removed { get; } = new(HealingState.NeedsOperator, MemberRemovedException.Line, IsFinal: true);

        /// <summary>True if it sees no quorum, and a voter has not answered. The others may still reach that one.</summary>
        public bool MissesAnswers { get; init; }
    }
}
