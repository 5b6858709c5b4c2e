namespace Tenet.TestSupport.Processes;

/// <summary>The command line of a member of Tenet or etcd, which listens on these two URLs. What is null is left to the program's default.</summary>
internal sealed record MemberArguments(string DataDirectory, string ClientUrl, string PeerUrl)
{
    public string? Name { get; init; }

    /// <summary>Null for the URL on which it listens.</summary>
    public string? AdvertisedClientUrl { get; init; }

    /// <summary>With an <see cref="InitialCluster"/>, null stands for the URL on which it listens.</summary>
    public string? AdvertisedPeerUrl { get; init; }

    public string? MetricsUrl { get; init; }

    public string? InitialCluster { get; init; }

    public string? ClusterState { get; init; }

    public string? ClusterToken { get; init; }

    public MemberTls? ClientTls { get; init; }

    public MemberTls? PeerTls { get; init; }

    public int ClientPort => new Uri(ClientUrl).Port;

    /// <summary>The flags that a restore must get too, because the IDs of member and cluster come from them.</summary>
    public string[] Identity =>
    [
        .. Flag("name", Name),
        .. Flag("data-dir", DataDirectory),
        .. Flag("initial-advertise-peer-urls", InitialCluster is null ? AdvertisedPeerUrl : UrlForPeers),
        .. Flag("initial-cluster", InitialCluster),
        .. Flag("initial-cluster-token", ClusterToken),
    ];

    private string UrlForPeers => AdvertisedPeerUrl ?? PeerUrl;

    public static MemberArguments OnFreePorts(string dataDirectory, string? name = null, string scheme = "http") =>
        new(dataDirectory, Ports.NextUrl(scheme), Ports.NextUrl(scheme)) { Name = name };

    /// <summary>The members m0, m1 and so on of a new cluster, on free ports. Each has its data below the directory, under its name.</summary>
    public static MemberArguments[] Founders(int size, string directory, string scheme = "http")
    {
        MemberArguments[] members = [.. Enumerable.Range(0, size).Select(number => OnFreePorts(Path.Combine(directory, $"m{number}"), $"m{number}", scheme))];
        return [.. members.Select(member => member.Among(members))];
    }

    /// <summary>Sets the initial cluster to these members, of which this must be one.</summary>
    public MemberArguments Among(params IEnumerable<MemberArguments> members) =>
        this with { InitialCluster = string.Join(',', members.Select(static member => $"{member.Name ?? "default"}={member.UrlForPeers}")) };

    public MemberArguments Alone() => Among(this);

    /// <summary>The further flags come last, because the last occurrence of a flag wins.</summary>
    public string[] Build(params string[] more) =>
    [
        .. Identity,
        .. Flag("initial-cluster-state", ClusterState),
        .. Flag("listen-client-urls", ClientUrl),
        .. Flag("advertise-client-urls", AdvertisedClientUrl ?? ClientUrl),
        .. Flag("listen-peer-urls", PeerUrl),
        .. Flag("listen-metrics-urls", MetricsUrl),
        .. TlsFlags("", ClientTls),
        .. TlsFlags("peer-", PeerTls),
        .. more,
    ];

    /// <summary>Does not wait, because members that are founded together wait for each other.</summary>
    public RunningProgram Start(ServerBinary binary, params string[] more) => RunningProgram.Start(binary, Build(more));

    private static string[] Flag(string name, string? value) => value is null ? [] : [$"--{name}", value];

    private static string[] TlsFlags(string prefix, MemberTls? tls)
    {
        string[] pair = [.. Flag($"{prefix}cert-file", tls?.CertFile), .. Flag($"{prefix}key-file", tls?.KeyFile)];
        return tls?.CaFile is null ? pair : [.. pair, $"--{prefix}trusted-ca-file", tls.CaFile, $"--{prefix}client-cert-auth"];
    }
}

/// <summary>The certificate of a listener. With a CA, it demands certificates of its callers.</summary>
internal sealed record MemberTls(string CertFile, string KeyFile, string? CaFile)
{
    public static MemberTls Of(TestPair pair, string? caFile = null) => new(pair.CertFile, pair.KeyFile, caFile);
}
