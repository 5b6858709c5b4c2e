using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Startup;

/// <summary>Founds a cluster. The founding members derive the same ids and first entries independently (docs/spec/consensus.md, 6.3.1).</summary>
internal sealed class ClusterFounding(MemberOptions options, MemberEnvironment environment)
{
    private readonly PeerQuestions _questions = new(environment);

    /// <summary>The cluster as the options alone define it; null if they define no new cluster with this member in it.</summary>
    public static ClusterStart? FromOptions(MemberOptions options) =>
        options.InitialClusterState != InitialClusterState.New || options.InitialCluster.All(member => member.Name != options.Name)
            ? null
            : Start(InitialMap.Of(options.InitialCluster, options.Name, options.InitialClusterToken));

    /// <exception cref="MemberStartException">The options contradict each other; the text is etcd's.</exception>
    public async Task<Placement> FoundAsync()
    {
        IReadOnlyList<InitialMember> founders = options.InitialCluster;
        string token = options.InitialClusterToken;
        if (environment.Discovery is not null)
        {
            // Only this member is known so far. Discovery finds the others under the same token.
            founders = [new InitialMember(options.Name, options.AdvertisePeerUrls)];
            token = options.DiscoveryToken;
        }
        else if (environment.Services is { } services && options.DiscoverySrv.Length > 0)
        {
            founders = await new SrvDiscovery(options, environment).FindAsync(services);
        }

        if (founders.Count == 0)
            throw new MemberStartException("initial cluster unset and no discovery endpoints found");
        InitialMember own = founders.FirstOrDefault(member => member.Name == options.Name)
            ?? throw new MemberStartException($"couldn't find local name \"{options.Name}\" in the initial cluster configuration");
        await RequireAdvertisedAsync(own);
        if (InitialMap.HasDuplicates(founders))
            throw new MemberStartException($"initial cluster {InitialMap.Text(founders)} has duplicate url");

        InitialMap map = InitialMap.Of(founders, options.Name, token);
        if (await FindEarlierRunAsync(map) is { } earlier)
            return earlier;
        if (environment.Discovery is { } discovery)
        {
            environment.Log.Info("Bootstrapping cluster using v3 discovery.");
            founders = await new ClusterDiscovery(options, environment).JoinAsync(discovery, new(map.Self.Id));
            if (InitialMap.HasDuplicates(founders))
                throw new MemberStartException($"discovery cluster {InitialMap.Text(founders)} has duplicate url");
            map = InitialMap.Of(founders, options.Name, token);
        }

        return new Placement.NewLog(Start(map));
    }

    private static ClusterStart Start(InitialMap map) => new(new MemberId(map.Self.Id), map.ClusterId, map.Members, []);

    /// <summary>
    /// The cluster must not be founded again after this member's disk was lost: it would have forgotten its votes. A member that has started before has
    /// client URLs in the peers' member list. It is found there by id, or by peer URLs if it was replaced and has another id. If no peer knows of it,
    /// the member starts, and with self-healing it stays silent until enough peers have answered.
    /// </summary>
    private async Task<Placement.HasRun?> FindEarlierRunAsync(InitialMap map)
    {
        (PeerMembership? Cluster, Exception? _)[] answers = await Task.WhenAll(map.OtherUrls.Select(url =>
            _questions.FirstAsync([url], options.BootstrapTimeout, static (client, address, token) => client.GetMembersAsync(address, token), null, default)));
        foreach (PeerMembership cluster in answers.Select(static answer => answer.Cluster).OfType<PeerMembership>())
        {
            ClusterMember? self = cluster.Members.FirstOrDefault(member => member.Id == map.Self.Id)
                ?? (cluster.ClusterId == map.ClusterId ? cluster.Members.FirstOrDefault(member => member.PeerUrls.SequenceEqual(map.Self.PeerUrls)) : null);
            if (self is { ClientUrls.Count: > 0 })
                return Placement.HasRun.As(self, cluster, map.OtherUrls);
        }

        return null;
    }

    /// <summary>Checks that this member's URLs in the initial cluster are the ones that it advertises.</summary>
    /// <exception cref="MemberStartException">They differ; the text is etcd's.</exception>
    internal async Task RequireAdvertisedAsync(InitialMember own)
    {
        string[] advertised = [.. options.AdvertisePeerUrls.Order(StringComparer.Ordinal)];
        using CancellationTokenSource timeout = new(UrlComparison.ResolveTimeout, environment.Clock);
        if (await new UrlComparison(environment).DifferenceAsync(advertised, [.. own.PeerUrls.Order(StringComparer.Ordinal)], timeout.Token) is not { } difference)
            return;

        string advertisedText = string.Join(',', advertised);
        string ownText = InitialMap.Text([own with { PeerUrls = advertised }]);
        string[] missing = [.. own.PeerUrls.Except(advertised).Select(url => $"{own.Name}={url}")];
        if (missing.Length > 0)
        {
            throw new MemberStartException(
                $"--initial-cluster has {string.Join(',', missing)} but missing from --initial-advertise-peer-urls={advertisedText} ({difference})");
        }

        string[] extra = [.. advertised.Except(own.PeerUrls).Select(url => $"{own.Name}={url}")];
        if (extra.Length > 0)
            throw new MemberStartException($"--initial-advertise-peer-urls has {string.Join(',', extra)} but missing from --initial-cluster={ownText}");
        throw new MemberStartException($"failed to resolve {advertisedText} to match --initial-cluster={ownText} ({difference})");
    }
}
