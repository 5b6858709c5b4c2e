using Tenet.Foundation.Text;
using Tenet.Server.Peers;
using Tenet.Server.Plans;
using Tenet.State.Members;

namespace Tenet.Server.Startup;

/// <summary>
/// Decides whether a member without data founds, joins, restores or waits (docs/spec/founding.md). It is a pure function of the facts, and
/// "unknown" never founds.
/// </summary>
internal static class FoundingDecision
{
    public static FoundingStep Of(FoundingFacts facts)
    {
        if (facts.Peers.Answers.FirstOrDefault(static answer => !answer.Standing.IsEmpty).Url is { } withData)
            return Beside(facts, withData);
        if (facts.HasRemains)
            return new FoundingStep.Wait("this member has old data that it cannot run with, and no member with a cluster answers");
        if (!facts.Plan.Members.Any(planned => IsOwn(planned, facts)))
            return new FoundingStep.Wait("this member is not one of those that the cluster should have");
        string[] silent = [.. facts.Plan.Members.Where(planned => IsSilent(planned, facts)).Select(static planned => planned.Name)];
        if (silent.Length > 0)
            return new FoundingStep.Wait($"cannot tell whether there is a cluster: no answer from {string.Join(", ", silent)}");
        if (!IsOwn(facts.Plan.Members[0], facts))
            return new FoundingStep.Wait($"no member has data. {facts.Plan.Members[0].Name} founds or restores the cluster, or says in its log why not");
        return facts.Past switch
        {
            null => new FoundingStep.ReadPast(),
            { Unknown: { } why } => new FoundingStep.Wait($"cannot tell whether there was a cluster: {why}"),
            _ => AmongEmpty(facts, facts.Past),
        };
    }

    private static bool IsOwn(PlannedMember planned, FoundingFacts facts) => facts.OwnUrls.Contains(planned.PeerUrl);

    private static bool IsSilent(PlannedMember planned, FoundingFacts facts) => !IsOwn(planned, facts) && facts.Peers.Answers.All(answer => answer.Url != planned.PeerUrl);

    /// <summary>A peer has data. That forbids a new cluster, whatever its ID is.</summary>
    private static FoundingStep Beside(FoundingFacts facts, string withData)
    {
        PeerStanding[] listing = [.. facts.Peers.Standings.Where(static peer => peer.Members.Count > 0)];
        if (listing.DistinctBy(static peer => peer.ClusterId).Count() > 1)
            return new FoundingStep.Wait($"the other members have different clusters ({ClustersIn(facts.Peers)}). Delete the data that is not wanted");
        PeerStanding? newest = listing.MaxBy(static peer => peer.AppliedIndex ?? 0);
        ClusterMember? place = newest?.Members.FirstOrDefault(listed => listed.Id != facts.RemovedId && listed.PeerUrls.Intersect(facts.OwnUrls).Any());
        if (newest is null || place is null)
            return new FoundingStep.Wait($"{withData} has a cluster. Its leader adds this member once it has a quorum and reaches {string.Join(',', facts.OwnUrls)}. The leader's log says more");

        // A peer that lags may not know yet that the ID has run.
        bool hasRun = facts.Peers.Listed.Any(listed => listed.Id == place.Id && listed.Name.Length > 0);
        return hasRun ? new FoundingStep.Heal(place, newest) : new FoundingStep.Join(place, newest);
    }

    private static string ClustersIn(PeerSurvey peers) =>
        string.Join(", ", peers.Answers.Where(static answer => answer.Standing.Members.Count > 0).Select(static answer => $"{HexId.Text(answer.Standing.ClusterId)} at {answer.Url}"));

    private static FoundingStep AmongEmpty(FoundingFacts facts, PastClusters past)
    {
        bool isMarked = past.Marked != 0 && past.Origin != MarkOrigin.OwnFounding;
        IReadOnlyList<string> lost = isMarked ? [HexId.Text(past.Marked)] : past.Archived;
        string finding = isMarked ? $"the cluster {lost[0]} was founded here, and no member has its data" : $"the archive has the history of the cluster {string.Join(" and ", lost)}";
        return facts.Plan.Restore switch
        {
            null when lost.Count == 0 => facts.Plan.ReasonNotToFound is { } reason ? new FoundingStep.Wait(reason) : new FoundingStep.Found(),
            null => new FoundingStep.Wait($"{finding}. {facts.AdviceAfterLoss}"),
            { IsFromArchive: true } when past.Archived.Count == 0 => new FoundingStep.Wait("a restore is asked for, but the archive has no cluster. Check its address"),
            { } request when lost.Count == 0 || past.Origin == MarkOrigin.OwnRestore => new FoundingStep.Restore(request),

            // A cluster from a snapshot does not replace its predecessor in the archive. So an old request still names one of these.
            { IsFromArchive: false } when lost.Count > 1 => new FoundingStep.Wait($"{finding}. The snapshot may be older. Restore from the archive, or use an empty archive"),
            { } request when lost.Contains(HexId.Text(request.Replaces)) => new FoundingStep.Restore(request),
            { IsFromArchive: true, Replaces: 0 } request when !isMarked => new FoundingStep.Restore(request),
            _ => new FoundingStep.Wait($"{finding}. The request to restore does not name that cluster, so it may be an old one. {facts.AdviceAfterLoss}"),
        };
    }
}
