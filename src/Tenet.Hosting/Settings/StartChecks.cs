using Tenet.Server;

namespace Tenet.Hosting.Settings;

/// <summary>A check that throws <see cref="FlagsRefusedException"/>.</summary>
/// <param name="Run">The check.</param>
/// <param name="About">The flag, if etcd's texts do not name it.</param>
internal sealed record StartCheck(Action<FlagValues> Run, string? About = null);

/// <summary>
/// Checks whether the flags can be used together, in etcd's order and with its texts (docs/spec/api.md, 6.5 and 6.6). etcd stops at the
/// first error; here all errors are reported at once.
/// </summary>
internal static class StartChecks
{
    private const int LongestElectionTimeoutMs = 50_000;
    private const int LongestHeartbeatMs = LongestElectionTimeoutMs / 5;

    /// <summary>The checks that hold for a member wherever it runs.</summary>
    public static readonly StartCheck[] OfMember =
    [
        Listening("listen-peer-urls"),
        Listening("listen-client-urls"),
        Listening("listen-client-http-urls"),
        Listening("listen-metrics-urls"),
        new(static flags => CheckAdvertised(flags, "initial-advertise-peer-urls", "must be \"host:port\"")),
        new(static flags => CheckAdvertised(flags, "advertise-client-urls", "must be in the format \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\"")),
        new(CheckTiming),
        new(CheckAdvertising),
        new(static flags => FeatureGates.Read(flags), About: "feature-gates"),
        new(CheckRetired),
        new(CheckDiscovery),
        new(CheckHashTime),
        new(OpenSslFlags.Check),
        new(TlsFlags.Check),
        new(AuditFlags.Check),
        new(CheckInitialCluster, About: "initial-cluster"),
        new(static flags => FlagOptions.AutoCompaction(flags, new MemberOptions { Name = "", DataDirectory = "" }), About: "auto-compaction-retention"),
    ];

    /// <summary>Gets all errors, including those found while the values were read.</summary>
    public static List<FlagsRefusedException> Refusals(FlagValues flags, IEnumerable<StartCheck> checks)
    {
        List<FlagsRefusedException> refusals = [.. flags.Refusals];
        foreach (StartCheck check in checks)
        {
            try
            {
                check.Run(flags);
            }
            catch (FlagsRefusedException refused)
            {
                refusals.Add(new(ShownSettings.Message(refused.Message, flags))
                {
                    About = refused.About ?? check.About,
                    InHost = refused.InHost,
                    GoesToStandardError = refused.GoesToStandardError,
                });
            }
        }

        return refusals;
    }

    /// <summary>Why a flag of etcd 3.5 is refused: it asks for another kind of process or cluster. Null if it only has no effect.</summary>
    public static string? RefusalOfRetired(FlagValues flags, string name) => name switch
    {
        "proxy" when flags.Text(name) != "off" => $"--proxy={flags.Text(name)} is not supported: etcd 3.6 removed the v2 proxy; use tenet grpc-proxy or tenet gateway",
        "discovery" when flags.Text(name).Length > 0 => "--discovery is not supported: etcd 3.6 removed the v2 discovery; use --discovery-endpoints and --discovery-token",
        _ => null,
    };

    private static StartCheck Listening(string flag) => new(flags => CheckListening(flags, flag), flag);

    private static void CheckListening(FlagValues flags, string flag)
    {
        foreach (EtcdUrl url in flags.Urls(flag))
        {
            if (url.ListenProblem() is { } problem)
                throw new FlagsRefusedException(problem);
            if (!url.IsSocketFile && url.PortNumber() is null)
                throw new FlagsRefusedException($"listen tcp: address {url.Port}: invalid port");
        }
    }

    private static void CheckAdvertised(FlagValues flags, string flag, string rule)
    {
        IReadOnlyList<EtcdUrl> urls = flags.Urls(flag);
        if (urls.FirstOrDefault(url => !url.IsSocketFile && url.Host.Length == 0) is { } nameless)
            throw new FlagsRefusedException($"--{flag} \"{string.Join(',', urls)}\" {rule} (unexpected empty host ({nameless}))");
    }

    private static void CheckTiming(FlagValues flags)
    {
        ulong heartbeatMs = flags.Unsigned("heartbeat-interval");
        ulong electionMs = flags.Unsigned("election-timeout");
        if (heartbeatMs == 0)
            throw new FlagsRefusedException("--heartbeat-interval must be >0 (set to 0ms)");
        if (electionMs == 0)
            throw new FlagsRefusedException("--election-timeout must be >0 (set to 0ms)");
        if (heartbeatMs > electionMs / 5 && !flags.IsMalformed("heartbeat-interval") && !flags.IsMalformed("election-timeout"))
        {
            throw new FlagsRefusedException($"--election-timeout[{electionMs}ms] should be at least as 5 times as --heartbeat-interval[{heartbeatMs}ms]")
            {
                InHost = heartbeatMs > LongestHeartbeatMs
                    ? $"--heartbeat-interval must be at most {LongestHeartbeatMs}ms"
                    : "--election-timeout must be at least five times --heartbeat-interval",
            };
        }

        if (electionMs > LongestElectionTimeoutMs)
            throw new FlagsRefusedException($"--election-timeout[{electionMs}ms] is too long, and should be set less than {LongestElectionTimeoutMs}ms");
    }

    private static void CheckAdvertising(FlagValues flags)
    {
        // In a file the default is used (docs/spec/api.md, 6.4).
        if (!flags.AreFromFile && flags.IsGiven("listen-client-urls") && !flags.IsGiven("advertise-client-urls"))
            throw new FlagsRefusedException("--advertise-client-urls is required when --listen-client-urls is set explicitly");
    }

    private static void CheckRetired(FlagValues flags)
    {
        if ((RefusalOfRetired(flags, "proxy") ?? RefusalOfRetired(flags, "discovery")) is { } refusal)
            throw new FlagsRefusedException(refusal);
    }

    private static void CheckDiscovery(FlagValues flags)
    {
        string[] ways = ["initial-cluster", "discovery-endpoints", "discovery-srv"];
        // A file that contains the default value explicitly still allows discovery.
        bool saysDefault = flags.AreFromFile && flags.Text("initial-cluster") == FlagOptions.DefaultInitialCluster;
        if (ways.Count(way => flags.IsGiven(way) && flags.Text(way).Length > 0 && !(saysDefault && way == "initial-cluster")) > 1)
        {
            throw new FlagsRefusedException(
                "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"")
            {
                InHost = "--initial-cluster, --discovery-endpoints and --discovery-srv exclude each other; keep one",
            };
        }

        string endpoints = flags.Text("discovery-endpoints");
        if (endpoints.Length > 0 != flags.Text("discovery-token").Length > 0)
            throw new FlagsRefusedException("both --discovery-token and --discovery-endpoints must be set");
        if (endpoints.Length > 0 && endpoints.Split(',').Any(static endpoint => endpoint.Trim().Length == 0))
            throw new FlagsRefusedException("--discovery-endpoints must not contain empty endpoints");
    }

    private static void CheckHashTime(FlagValues flags)
    {
        if (flags.Duration("compact-hash-check-time") <= TimeSpan.Zero)
            throw new FlagsRefusedException("--compact-hash-check-time must be >0 (set to 0s)");
    }

    private static void CheckInitialCluster(FlagValues flags)
    {
        if (flags.Text("name").Length == 0)
            throw new FlagsRefusedException("--name must not be empty");
        if (!FlagOptions.IsDiscovered(flags) && FlagOptions.InitialCluster(flags).Count == 0)
            throw new FlagsRefusedException("--initial-cluster must name at least one member");
    }
}
