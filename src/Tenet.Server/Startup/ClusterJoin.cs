using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Server.Peers;
using Tenet.Server.Tasks;
using Tenet.State.Members;

namespace Tenet.Server.Startup;

/// <summary>
/// Joins a cluster that has already added this member (docs/spec/consensus.md, 6.3.2): fetches the members, finds this member among them, and checks
/// that the versions are compatible. Nothing is written before that is done.
/// </summary>
internal sealed class ClusterJoin(MemberOptions options, MemberEnvironment environment)
{
    /// <summary>The timeout for fetching the members from one URL.</summary>
    private static readonly TimeSpan MembersTimeout = TimeSpan.FromSeconds(10);

    private readonly PeerQuestions _questions = new(environment);

    /// <exception cref="MemberStartException">The cluster cannot be found, does not know this member, or does not fit; the text is etcd's.</exception>
    public async Task<Placement> JoinAsync()
    {
        if (options.InitialCluster.All(member => member.Name != options.Name))
            throw new MemberStartException($"couldn't find local name \"{options.Name}\" in the initial cluster configuration");
        if (InitialMap.HasDuplicates(options.InitialCluster))
            throw new MemberStartException($"initial cluster {InitialMap.Text(options.InitialCluster)} has duplicate url");
        if (environment.Discovery is not null)
            throw new MemberStartException("discovery URL should not be set when joining existing initial cluster");

        return await FindSelfAsync(InitialMap.Of(options.InitialCluster, options.Name, options.InitialClusterToken));
    }

    private async Task<Placement> JoinAsAsync(PeerMembership cluster, MemberId self)
    {
        if (!await SpeaksSameVersionAsync(cluster, self))
            throw new MemberStartException("incompatible with current running cluster");
        if (cluster.Members.Count(static member => member.IsLearner) > options.MaxLearners)
            throw new MemberStartException("membership: too many learner members in cluster");
        return new Placement.NewLog(ClusterStart.Joining(self, cluster.ClusterId, cluster.Members));
    }

    /// <summary>
    /// Asks all peers, and takes an ID that one of them lists as not started and none as started. A peer that lags may not know that an ID has run,
    /// or may still list a removed member at the same URLs. Starting under an ID that has run would be unsafe, because its votes and the entries that
    /// it acknowledged are lost.
    /// </summary>
    private async Task<Placement> FindSelfAsync(InitialMap map)
    {
        List<(string Url, PeerMembership Answer)> answers = await GatherAsync(
            map.OtherUrls,
            MembersTimeout,
            static (client, url, token) => client.GetMembersAsync(url, token),
            "failed to get cluster response",
            given => given.Exists(each => EnoughVotersAgree(map, each.Answer, given)));
        MemberStartException? mismatch = null;
        List<(ClusterMember Self, PeerMembership Cluster)> found = [];
        foreach (PeerMembership cluster in answers.Select(static each => each.Answer))
        {
            try
            {
                MemberId self = await MatchAsync(map, cluster);
                found.Add((cluster.Members.First(member => member.Id == self), cluster));
            }
            catch (MemberStartException problem)
            {
                mismatch ??= problem;

                // The initial cluster of a member that has run is as old as its first start, and the cluster may have grown since.
                if (options.SelfHeal && cluster.Members.FirstOrDefault(member => member.Name.Length > 0 && PeerSurvey.IsAtOwnUrls(member, options)) is { } own)
                    found.Add((own, cluster));
            }
        }

        ulong[] started = [.. found.Where(static each => each.Self.Name.Length > 0).Select(static each => each.Self.Id)];
        foreach ((ClusterMember self, PeerMembership cluster) in found)
        {
            if (!started.Contains(self.Id))
                return await JoinAsAsync(cluster, new MemberId(self.Id));
        }

        if (found is [var first, ..])
            return Placement.HasRun.As(first.Self, first.Cluster, map.OtherUrls);
        throw mismatch
            ?? new MemberStartException("cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs");
    }

    /// <summary>Finds this member's id in the cluster. The initial cluster and the peer's list must have the same members.</summary>
    private async Task<MemberId> MatchAsync(InitialMap map, PeerMembership cluster)
    {
        if (cluster.Members.Count == 0)
            throw new MemberStartException("cannot fetch cluster info from peer urls: failed to get raft cluster member(s) from the given URLs");
        if (map.Members.Count != cluster.Members.Count)
            throw Mismatch(cluster, "member count is unequal");
        using CancellationTokenSource timeout = new(UrlComparison.ResolveTimeout, environment.Clock);
        UrlComparison comparison = new(environment);
        MemberId self = default;
        foreach (ClusterMember existing in cluster.Members)
        {
            string? difference = null;
            foreach (ClusterMember local in map.Members)
            {
                difference = await comparison.DifferenceAsync(existing.PeerUrls, local.PeerUrls, timeout.Token);
                if (difference is not null)
                    continue;
                if (local.Name == options.Name)
                    self = new(existing.Id);
                break;
            }

            if (difference is not null)
            {
                throw Mismatch(
                    cluster,
                    $"PeerURLs: no match found for existing member ({existing.HexId}, [{string.Join(' ', existing.PeerUrls)}]), last resolver error ({difference})");
            }
        }

        // Not found if two members of the cluster have equivalent URLs: both then match the same local entry.
        return self != 0 ? self : throw Mismatch(cluster, $"no existing member has the peer URLs of {options.Name}");
    }

    private static MemberStartException Mismatch(PeerMembership cluster, string problem)
    {
        IEnumerable<string> members = cluster.Members.Select(static member =>
            $"&{{ID:{member.HexId} RaftAttributes:{{PeerURLs:[{string.Join(' ', member.PeerUrls)}] IsLearner:{(member.IsLearner ? "true" : "false")}}} "
            + $"Attributes:{{Name:{member.Name} ClientURLs:[{string.Join(' ', member.ClientUrls)}]}}}}");
        return new MemberStartException(
            $"error validating peerURLs {{ClusterID:{HexId.Text(cluster.ClusterId)} "
            + $"Members:[{string.Join(' ', members)}] RemovedMemberIDs:[]}}: {problem}");
    }

    /// <summary>
    /// At least one other member must have decided on a cluster version that this one speaks, and none on another (docs/spec/consensus.md, 7.5).
    /// Members that do not answer do not count: one of them may be down. <see cref="OldPeerCheck"/> looks for members that are too old.
    /// </summary>
    private async Task<bool> SpeaksSameVersionAsync(PeerMembership cluster, MemberId self)
    {
        List<ClusterMember> others = [.. cluster.Members.Where(member => member.Id != self)];
        List<(string Url, PeerVersions Answer)> answers = await GatherAsync(
            others.SelectMany(static member => member.PeerUrls),
            options.RequestTimeout,
            static (client, url, token) => client.GetVersionsAsync(url, token),
            "failed to reach the peer URL",
            HasClusterVersion);
        Version own = Version.Parse(MemberOptions.ServerVersion);
        Version lowest = new(ClusterVersions.Provisional.Major, ClusterVersions.Provisional.Minor);
        Version highest = new(own.Major, own.Minor);
        foreach ((string url, PeerVersions answer) in answers)
        {
            if (answer.Cluster is not { } version)
                continue;
            Version compared = new(version.Major, version.Minor);
            if (compared >= lowest && compared <= highest)
                continue;
            environment.Log.Warn(
                compared < lowest
                    ? "cluster version of remote member is not compatible; too low"
                    : "cluster version of remote member is not compatible; too high",
                new LogField("remote-member-id", others.First(member => member.PeerUrls.Contains(url)).HexId),
                new LogField("remote-member-cluster-version", version.ToString()),
                new LogField("minimum-cluster-version-supported", lowest.ToString()),
                new LogField("maximum-cluster-version-supported", highest.ToString()));
            return false;
        }

        return HasClusterVersion(answers);
    }

    private static bool HasClusterVersion(List<(string Url, PeerVersions Answer)> answers) => answers.Exists(static each => each.Answer.Cluster is not null);

    /// <summary>
    /// True if so many voters list these members that every quorum has one of them. The start of a member is committed, so one of them has it.
    /// </summary>
    private static bool EnoughVotersAgree(InitialMap map, PeerMembership cluster, List<(string Url, PeerMembership Answer)> answers)
    {
        if (cluster.Members.Count != map.Members.Count)
            return false;
        HashSet<ulong> ids = [.. cluster.Members.Select(static member => member.Id)];
        string[] agreeing = [.. answers.Where(each => ids.SetEquals(each.Answer.Members.Select(static member => member.Id))).Select(static each => each.Url)];
        int voters = cluster.Members.Count(static member => !member.IsLearner);
        int quorum = voters / 2 + 1;

        // The flags may have other names for the same addresses. Then any answer may be that of a learner that has started.
        int known = cluster.Members.Count(member => !member.IsLearner && Agrees(member));
        int atLeast = map.Members.Count(Agrees) - cluster.Members.Count(static member => member.IsLearner && member.Name.Length > 0);
        return Math.Max(known, atLeast) > voters - quorum;

        bool Agrees(ClusterMember member) => member.PeerUrls.Intersect(agreeing).Any();
    }

    /// <summary>Asks at all URLs at once. When the answers are enough, the other peers get a few more round trips: they may know more, or be frozen.</summary>
    /// <returns>The answers, in the order of the URLs.</returns>
    private async Task<List<(string Url, T Answer)>> GatherAsync<T>(
        IEnumerable<string> urls, TimeSpan timeout, Func<IPeerClient, string, CancellationToken, Task<T>> ask, string failed, Predicate<List<(string Url, T Answer)>> areEnough)
        where T : class
    {
        using CancellationTokenSource rest = new(Timeout.InfiniteTimeSpan, environment.Clock);
        Task<(string Url, T? Answer)>[] questions = [.. urls.Select(AskAsync)];
        List<Task<(string Url, T? Answer)>> open = [.. questions];
        List<(string Url, T? Answer)> ended = [];
        while (open.Count > 0 && !areEnough(Answered(ended)))
        {
            Task<(string Url, T? Answer)> next = await Task.WhenAny(open);
            open.Remove(next);
            ended.Add(await next);
        }

        rest.CancelAfter(3 * options.HeartbeatInterval);
        return Answered(await Task.WhenAll(questions));

        static List<(string Url, T Answer)> Answered(IEnumerable<(string Url, T? Answer)> all) =>
            [.. all.Where(static each => each.Answer is not null).Select(static each => (each.Url, each.Answer!))];

        async Task<(string Url, T? Answer)> AskAsync(string url)
        {
            try
            {
                return (url, (await _questions.FirstAsync([url], timeout, ask, failed, rest.Token)).Answer);
            }
            catch (OperationCanceledException)
            {
                return (url, null);
            }
        }
    }
}
