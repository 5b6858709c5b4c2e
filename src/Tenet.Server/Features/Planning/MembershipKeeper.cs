using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Plans;
using Tenet.Server.Requests;
using Tenet.Server.Services;
using Tenet.State.Members;

namespace Tenet.Server.Features.Planning;

/// <summary>On the leader, brings the members to what the plan says. Each step follows from the present membership, so any leader can take the next one.</summary>
internal sealed class MembershipKeeper(LocalMember member, IEngineView state, PeerQuestions questions, MemberStore members, Leadership leadership, ClusterService cluster)
{
    /// <summary>A learner has caught up when it lacks no more entries than this. etcd's own rule, nine tenths of the log, allows millions.</summary>
    private const ulong LagMax = 1_000;

    /// <summary>Makes at most one change.</summary>
    /// <returns>What keeps the cluster from its plan; null if nothing does.</returns>
    /// <exception cref="RefusalException">The change is refused.</exception>
    public async Task<string?> StepAsync(ClusterPlan plan)
    {
        ClusterView view = members.Current;
        PlannedMember[] missing = [.. plan.Members.Where(planned => !view.Members.Any(planned.Is)).OrderBy(static planned => planned.IsStandby)];
        ClusterMember[] learners = [.. view.Members.Where(listed => listed.IsLearner && plan.Members.Any(planned => planned.Is(listed) && !planned.IsStandby))];
        bool hasSurplus = view.Members.Any(plan.IsSurplus);
        if (missing.Length == 0 && learners.Length == 0 && !hasSurplus)
            return null;

        ulong committed = state.CommittedIndex;
        PeerSurvey peers = await AskAsync(view.Members.SelectMany(static listed => listed.PeerUrls).Union(missing.Select(static planned => planned.PeerUrl)));
        if (!ReferenceEquals(view, members.Current) || !state.IsLeader)
            return null;

        // Any other change would end the permit of a replacement that is half done.
        if (members.Awaited is { } awaited && peers.Of(awaited) is { Process: not 0 })
            return "a member is being replaced";
        if (hasSurplus)
            return await ShrinkAsync(plan, view, peers);
        if (learners.FirstOrDefault(learner => IsSound(learner, peers) && peers.Of(learner) is { IsStandby: false } peer && peer.AppliedIndex + LagMax >= committed) is { } ready)
            return await PromoteAsync(ready);
        int standbys = view.Members.Count(listed => listed.IsLearner && plan.Members.Any(planned => planned.Is(listed) && planned.IsStandby));
        if (missing.Length > 0 && learners.Length == 0 && standbys > 0)
            return await GrowBesideStandbyAsync(missing, view, peers);

        // etcd 3.5 cannot replay a log that has two learners at a time, so they join one by one.
        if (missing.Length == 0 || learners.Length > 0 || view.Learners.Count >= member.Options.MaxLearners)
            return $"{PeerSurvey.Names(view.Members.Where(static listed => listed.IsLearner))} is still a learner. If it is gone for good, remove it";
        return await GrowAsync(missing, peers, isLearner: true);
    }

    private Task<PeerSurvey> AskAsync(IEnumerable<string> urls)
    {
        SurveyQuestion question = new(urls, ClusterId: 0, HealingState.Healthy, member.Options.ElectionTimeout) { FollowsLists = false };
        return PeerSurvey.TakeAsync(member.Options, questions, question, member.StoppingToken);
    }

    private bool IsSound(ClusterMember listed, PeerSurvey peers) =>
        listed.Id == member.MemberId || (listed.Name.Length > 0 && peers.Of(listed) is { Remembers: true, IsDamaged: false } peer && peer.ClusterId == member.ClusterId);

    /// <summary>
    /// A voter whose disk hangs answers questions, but adds nothing to a quorum. One that cannot apply stores entries only until its memory is full.
    /// One that is merely told to stop reports exactly the limit, and still counts.
    /// </summary>
    private bool StoresEntries(ClusterMember voter) => voter.Id == member.MemberId
        ? state.Fitness.Stall is not { Work: Work.Append }
        : state.Fitness.Successors.Any(follower =>
            follower.Id == voter.Id && follower is { CanTakeOver: true, LogDelay: < Successor.StalledDelay, Delay: <= Successor.StalledDelay });

    /// <summary>
    /// Members apply their limit of learners alike, so a standby cannot be exempt from it. The new member gets its vote at once instead, if the others have
    /// a quorum of the larger cluster without it. A second learner is the last resort.
    /// </summary>
    private async Task<string?> GrowBesideStandbyAsync(PlannedMember[] missing, ClusterView view, PeerSurvey peers)
    {
        PlannedMember[] voters = [.. missing.Where(planned => !planned.IsStandby && !peers.Answers.Any(answer => answer.Url == planned.PeerUrl && answer.Standing.IsStandby))];
        int sound = view.Members.Count(listed => !listed.IsLearner && IsSound(listed, peers) && StoresEntries(listed));
        if (voters.Length > 0 && sound > (view.Voters.Count + 1) / 2)
            return await GrowAsync(voters, peers, isLearner: false);
        if (view.Learners.Count < member.Options.MaxLearners)
            return await GrowAsync(missing, peers, isLearner: true);
        return $"{missing[0].Name} has to join as a learner, and a standby has that place. Start or remove the voters that are down, or raise max-learners on all members";
    }

    /// <summary>A member is added only when it waits at its URL, so a wrong address or a pod without a node never gets into the membership.</summary>
    private async Task<string?> GrowAsync(PlannedMember[] missing, PeerSurvey peers, bool isLearner)
    {
        PlannedMember? next = missing.FirstOrDefault(planned => peers.Answers.Any(answer => answer.Url == planned.PeerUrl && answer.Standing.SeeksPlace));
        if (next is null)
        {
            bool answers = peers.Answers.Any(answer => answer.Url == missing[0].PeerUrl);
            return answers ? $"{missing[0].Name} runs with data that is not of this cluster's members" : $"{missing[0].Name} does not answer at {missing[0].PeerUrl}";
        }

        member.Log.Info($"adding a planned member as a {(isLearner ? "learner" : "voter")}", new("name", next.Name), new LogField("peer-url", next.PeerUrl));
        await cluster.AddAsync(cluster.NewMember([next.PeerUrl], isLearner), null);
        return null;
    }

    private async Task<string?> PromoteAsync(ClusterMember learner)
    {
        member.Log.Info("promoting a planned member", new LogField("name", learner.Name));
        await cluster.PromoteHereAsync(new MemberId(learner.Id), null, member.StoppingToken);
        return null;
    }

    /// <summary>Those that are down go first. If the members that stay have a quorum among themselves, every size on the way then has one.</summary>
    private async Task<string?> ShrinkAsync(ClusterPlan plan, ClusterView view, PeerSurvey peers)
    {
        ClusterMember next = view.Members.Where(plan.IsSurplus).MinBy(listed => (!listed.IsLearner, IsSound(listed, peers) && StoresEntries(listed)))!;
        ClusterMember[] staying = [.. view.Members.Where(listed => !listed.IsLearner && !plan.IsSurplus(listed))];
        ClusterMember[] sound = [.. staying.Where(listed => IsSound(listed, peers) && StoresEntries(listed))];
        if (!next.IsLearner && sound.Length <= staying.Length / 2)
            return "no member is removed while those that stay have no quorum among themselves";
        if (!next.IsLearner && staying.All(listed => listed.Id != member.MemberId))
            return await HandOverAsync(sound, [.. view.Members.Where(listed => !plan.IsSurplus(listed)).Select(static listed => listed.Id)]);

        member.Log.Warn("removing a member that the cluster should not have", new("name", next.Name), new LogField("member-id", next.HexId));
        await cluster.ChangeAsync(ConfChangeType.RemoveNode, new MemberId(next.Id), default, null);
        return null;
    }

    private async Task<string?> HandOverAsync(ClusterMember[] sound, ulong[] staying)
    {
        Successor? best = state.Fitness.Successors.FirstOrDefault(voter => sound.Any(listed => listed.Id == voter.Id) && !voter.CutOff.Any(staying.Contains));
        if (best is null)
            return "no voter that stays is connected both ways to all others that stay. Check the network between them";
        return (await leadership.MoveAsync(new MemberId(best.Id), member.StoppingToken))?.Message;
    }
}
