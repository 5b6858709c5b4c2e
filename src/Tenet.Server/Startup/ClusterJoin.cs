using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Server.Peers;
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
    public async Task<ClusterStart> JoinAsync()
    {
        if (options.InitialCluster.All(member => member.Name != options.Name))
            throw new MemberStartException($"couldn't find local name \"{options.Name}\" in the initial cluster configuration");
        if (InitialMap.HasDuplicates(options.InitialCluster))
            throw new MemberStartException($"initial cluster {InitialMap.Text(options.InitialCluster)} has duplicate url");
        if (environment.Discovery is not null)
            throw new MemberStartException("discovery URL should not be set when joining existing initial cluster");

        InitialMap map = InitialMap.Of(options.InitialCluster, options.Name, options.InitialClusterToken);
        (PeerMembership cluster, MemberId self) = await FindSelfAsync(map);
        if (!await SpeaksSameVersionAsync(cluster, self))
            throw new MemberStartException("incompatible with current running cluster");
        if (cluster.Members.Count(static member => member.IsLearner) > options.MaxLearners)
            throw new MemberStartException("membership: too many learner members in cluster");
        return new ClusterStart(self, cluster.ClusterId, [], [.. cluster.Members.Where(member => member.Id != self)]);
    }

    /// <summary>The cluster lists this member as one that has started before, but its data directory is empty. The text is etcd's.</summary>
    internal static MemberStartException AlreadyStarted(ClusterMember self, PeerMembership cluster, IEnumerable<string> otherUrls)
    {
        string problem = $"member {self.HexId} has already been bootstrapped";
        return new MemberStartException(problem)
        {
            Damage = new DamageReport
            {
                Damage = $"{problem}, but its data directory has no log",
                MemberId = self.Id,
                ClusterId = cluster.ClusterId,
                PeerUrls = [.. otherUrls.Union(cluster.Members.Where(member => member.Id != self.Id).SelectMany(static member => member.PeerUrls))],
                IsEmpty = true,
                State = HealingState.WaitingForDisk,
            },
        };
    }

    /// <summary>
    /// Asks all peers, and takes an ID that one of them lists as not started and none as started. A peer that lags may not know that an ID has run,
    /// or may still list a removed member at the same URLs. Starting under an ID that has run would be unsafe, because its votes and the entries that
    /// it acknowledged are lost.
    /// </summary>
    private async Task<(PeerMembership Cluster, MemberId Self)> FindSelfAsync(InitialMap map)
    {
        (PeerMembership? Cluster, Exception? _)[] answers = await Task.WhenAll(map.OtherUrls.Select(url =>
            _questions.FirstAsync([url], MembersTimeout, static (client, address, token) => client.GetMembersAsync(address, token), "failed to get cluster response", default)));
        MemberStartException? mismatch = null;
        List<(ClusterMember Self, PeerMembership Cluster)> found = [];
        foreach (PeerMembership cluster in answers.Select(static answer => answer.Cluster).OfType<PeerMembership>())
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
                return (cluster, new MemberId(self.Id));
        }

        if (found is [var first, ..])
            throw AlreadyStarted(first.Self, first.Cluster, map.OtherUrls);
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
    /// Members that do not answer do not count: one of them may be down.
    /// </summary>
    private async Task<bool> SpeaksSameVersionAsync(PeerMembership cluster, MemberId self)
    {
        List<ClusterMember> others = [.. cluster.Members.Where(member => member.Id != self)];
        List<(ClusterMember Member, Version Cluster)> versions = new();
        foreach (ClusterMember member in others)
        {
            (PeerVersions? answer, _) = await _questions.FirstAsync(
                member.PeerUrls,
                options.RequestTimeout,
                static (client, url, token) => client.GetVersionsAsync(url, token),
                "failed to reach the peer URL",
                default);
            if (answer?.Cluster is { } version)
                versions.Add((member, version));
        }

        Version own = Version.Parse(MemberOptions.ServerVersion);
        bool downgrading = await IsDowngradingAsync(others);
        Version lowest = downgrading ? new Version(own.Major, own.Minor + 1) : new Version(3, 0);
        Version highest = downgrading ? lowest : new Version(own.Major, own.Minor);
        foreach ((ClusterMember member, Version version) in versions)
        {
            Version compared = new(version.Major, version.Minor);
            if (compared >= lowest && compared <= highest)
                continue;
            environment.Log.Warn(
                compared < lowest
                    ? "cluster version of remote member is not compatible; too low"
                    : "cluster version of remote member is not compatible; too high",
                new LogField("remote-member-id", member.HexId),
                new LogField("remote-member-cluster-version", version.ToString()),
                new LogField("minimum-cluster-version-supported", lowest.ToString()),
                new LogField("maximum-cluster-version-supported", highest.ToString()));
            return false;
        }

        return versions.Count > 0;
    }

    private async Task<bool> IsDowngradingAsync(IEnumerable<ClusterMember> others)
    {
        foreach (string url in others.SelectMany(static member => member.PeerUrls))
        {
            try
            {
                return await _questions.AskAsync(
                    url, options.RequestTimeout, static (client, address, token) => client.IsDowngradeEnabledAsync(address, token), default);
            }
            catch (Exception failure) when (failure is PeerRequestException or RefusalException)
            {
                environment.Log.Warn("failed to get downgrade enabled status", new LogField("address", url), new LogField("error", failure.Message));
            }
        }

        return false;
    }
}
