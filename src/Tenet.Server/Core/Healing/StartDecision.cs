using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>Decides how a member starts, and what one does that has forgotten something (README.md). It is a pure function of the facts.</summary>
internal static class StartDecision
{
    public static StartStep Of(StartFacts facts) => facts switch
    {
        { Log: LogState.None, HasPlan: true } => new StartStep.FollowPlan(),
        { Log: LogState.None, Options.InitialClusterState: InitialClusterState.Existing } => new StartStep.Join(),
        { Log: LogState.None } => new StartStep.Found(),
        { Log: LogState.Sound, IsDatabaseDamaged: false } => new StartStep.Run(),
        { Own.PeerUrls: [] } => new StartStep.GiveUp(),
        { Peers: null } => new StartStep.Ask(StateOf(facts)),
        { Log: LogState.Sound, Refusal: null } when ReplacementRequest.IsTheOnlyWay(facts.Peers) => new StartStep.Replace(facts.Peers, null),
        { Log: LogState.Sound } when facts.Refusal != StartStep.Halt.Removed => new StartStep.Run(),
        { Log: LogState.Removed } when !Succession.HasReplaced(facts.Peers, facts.Own.MemberId) => StartStep.Halt.Removed,
        _ => facts.Refusal ?? Forgetful(facts, facts.Peers),
    };

    private static HealingState StateOf(StartFacts facts) => facts.Log switch
    {
        LogState.Sound => HealingState.Healthy,
        LogState.Short => HealingState.CatchingUp,
        LogState.Lost when facts.MountTimeLeft > TimeSpan.Zero => HealingState.WaitingForDisk,
        _ => HealingState.WaitingForReplacement,
    };

    private static StartStep Forgetful(StartFacts facts, PeerSurvey all)
    {
        PeerSurvey peers = all.WithoutForksOf(facts.History);
        PeerStanding? newest = peers.Standings.Where(static peer => peer.Members.Count > 0).MaxBy(static peer => peer.AppliedIndex ?? 0);
        if (newest is null && peers.Answers.Count < all.Answers.Count)
            return new StartStep.Halt(HealingState.NeedsOperator, History.ForkAdvice(facts.Options));
        if (newest is null)
            return new StartStep.Halt(StateOf(facts), $"no other member with data answers. If all are gone for good, {WithoutPeers(facts)}");
        ClusterMember? place = newest.Members.Append(newest.Awaited).OfType<ClusterMember>().FirstOrDefault(listed => IsThis(listed, facts));
        bool isExpected = place is not null && place.Id != facts.Own.MemberId && peers.Listed.All(listed => listed.Id != place.Id || listed.Name.Length == 0);
        if (MayPass(facts, isExpected))
            return new StartStep.Halt(StateOf(facts), GraceText(facts));

        // A short log needs only entries. In place of a lost one, a new ID is better: it keeps the old disk out if that comes back.
        Floor? floor = place?.Id == facts.Own.MemberId ? FloorRule.Take(facts, peers) : null;
        if (floor is not null && facts.Log == LogState.Short)
            return new StartStep.CatchUp(floor);
        ClusterMember[] others = [.. newest.Voters.Where(listed => listed != place)];
        ClusterMember[] missing = [.. others.Where(other => peers.Of(other) is not { Remembers: true })];
        bool hasQuorum = facts.PeerHasQuorum || others.Length - missing.Length > newest.Voters.Count() / 2;
        if (hasQuorum && peers.Standings.Any(static peer => peer is { Remembers: true, Kind: not PeerKind.Etcd }))
            return new StartStep.Replace(peers, place);
        if (isExpected && place != newest.Awaited && CannotHaveRunAs(place!, facts))
            return new StartStep.Begin(ClusterStart.Joining(place!.Id, newest.ClusterId, newest.Members));

        // The database beside a damaged log is recent. If it names a member that the peers do not know, they may have been rolled back.
        if (facts.Log == LogState.Damaged && floor is not null && facts.Own.PeerUrls.Except(peers.Listed.SelectMany(static listed => listed.PeerUrls)).FirstOrDefault() is { } url)
            return new StartStep.Halt(StateOf(facts), $"this member waits for {url}. If that is no member, move {facts.Options.MemberDirectory} elsewhere");
        if (floor is not null && !newest.IsDamaged)
            return new StartStep.Begin(ClusterStart.Joining(place!.Id, newest.ClusterId, newest.Members) with { IsConfirmed = true }, floor);
        ClusterMember? best = newest.Members.FirstOrDefault(listed => peers.Of(listed) == newest);
        ClusterMember[] older = [.. others.Where(other => peers.Of(other) is { Remembers: true, Position: null })];
        return hasQuorum ? BesideEtcd(facts, missing) : WithoutQuorum(facts, missing, best, older) with { MissesAnswers = missing.Any(other => all.Of(other) is null) };
    }

    private static bool MayPass(StartFacts facts, bool isExpected) => facts.Log switch
    {
        LogState.Lost => facts.MountTimeLeft > TimeSpan.Zero && !isExpected,
        LogState.Damaged => facts.IsFirstFinding,
        _ => false,
    };

    private static bool IsThis(ClusterMember listed, StartFacts facts) =>
        PeerSurvey.IsAtOwnUrls(listed, facts.Options) || listed.Id == facts.Own.MemberId || Succession.After(facts.Own.MemberId).Contains(listed.Id);

    /// <summary>A member votes before its name is known. A log without an ID may be that member's, and a successor may have run under a mount point.</summary>
    private static bool CannotHaveRunAs(ClusterMember place, StartFacts facts) =>
        facts.Log == LogState.Lost || (facts.Own.MemberId != 0 && !Succession.After(facts.Own.MemberId).Contains(place.Id));

    private static string WithoutPeers(StartFacts facts) => facts.Log == LogState.Short
        ? "start this member once with --self-heal=false"
        : $"restore the cluster from a backup, or move {facts.Options.MemberDirectory} elsewhere to begin anew";

    private static string GraceText(StartFacts facts) => facts.Log == LogState.Lost
        ? $"if its disk is not mounted within {Math.Ceiling(facts.MountTimeLeft.TotalSeconds):F0} seconds, this member gets its data from the others"
        : "if its next start finds the same, this member gets its data from the others";

    /// <summary>A member that has not answered may be able to replace this one when it is back.</summary>
    private static StartStep.Halt BesideEtcd(StartFacts facts, ClusterMember[] missing)
    {
        string advice = $"members of etcd cannot replace this one by themselves. {ReplacementRequest.ByHand(facts.Options, facts.Own.MemberId)}";
        return missing.Length == 0
            ? new StartStep.Halt(HealingState.NeedsOperator, advice, IsFinal: true)
            : new StartStep.Halt(StateOf(facts), $"this member waits for {PeerSurvey.Names(missing)}. If that is etcd too: {advice}");
    }

    private static StartStep.Halt WithoutQuorum(StartFacts facts, ClusterMember[] missing, ClusterMember? best, ClusterMember[] older)
    {
        string waits = missing.Length > 0 ? $"It waits for {PeerSurvey.Names(missing)}. If their data is gone for good" : "If that lasts";
        string command = facts is { Log: LogState.Short, IsAlone: false } ? WithoutPeers(facts) : $"start {best?.Name ?? "a sound member"} once with --force-new-cluster";
        string why = older.Length > 0 ? $". It cannot recover by itself beside etcd or an older Tenet ({PeerSurvey.Names(older)})" : "";
        return new StartStep.Halt(StateOf(facts), $"the others have no quorum without this member. {waits}, {command}. That may lose the last writes{why}");
    }
}
