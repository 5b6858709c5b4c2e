using System.Net;
using System.Runtime.InteropServices;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;
using Tenet.Server;
using Tenet.State.Apply;

namespace Tenet.Hosting;

/// <summary>The log lines of a start that tools and operators wait for (docs/spec/api.md, 8.2).</summary>
internal static class StartLines
{
    /// <summary>Logs the member's options before it starts.</summary>
    public static void Announce(TenetOptions options, IFileSystem files, IPAddress? localAddress, ILog log)
    {
        MemberOptions member = options.Member;
        bool initialized = MemberFiles.HasLog(files, member);
        // etcd logs a retention by revisions as nanoseconds.
        TimeSpan retention = member.AutoCompaction == AutoCompactionMode.Revision ? TimeSpan.FromTicks(member.AutoCompactionRevisions / 100) : member.AutoCompactionPeriod;
        log.Info(
            "starting an etcd server",
            new("etcd-version", MemberOptions.ServerVersion),
            new("git-sha", ProductVersion.Commit),
            new("go-version", RuntimeInformation.FrameworkDescription),
            new("go-os", OperatingSystem.IsLinux() ? "linux" : RuntimeInformation.OSDescription),
            new("go-arch", RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()),
            new("max-cpu-set", Environment.ProcessorCount),
            new("max-cpu-available", Environment.ProcessorCount),
            new("member-initialized", initialized),
            new("name", member.Name),
            new("data-dir", member.DataDirectory),
            new("wal-dir", member.WalDirectory ?? ""),
            new("wal-dir-dedicated", member.WalDirectory ?? ""),
            new("member-dir", member.MemberDirectory),
            new("force-new-cluster", member.ForceNewCluster),
            new("heartbeat-interval", member.HeartbeatInterval),
            new("election-timeout", member.ElectionTimeout),
            new("initial-election-tick-advance", member.InitialElectionTickAdvance),
            new("snapshot-count", member.SnapshotCount),
            new("max-wals", member.MaxWalFiles),
            new("max-snapshots", member.MaxSnapshotFiles),
            new("snapshot-catchup-entries", member.SnapshotCatchUpEntries),
            new("initial-advertise-peer-urls", member.AdvertisePeerUrls),
            new("listen-peer-urls", Texts(options.ListenPeerUrls)),
            new("advertise-client-urls", member.AdvertiseClientUrls),
            new("listen-client-urls", Texts(options.ListenClientUrls)),
            new("listen-metrics-urls", Texts(options.ListenMetricsUrls)),
            new("local-address", localAddress?.ToString() ?? ""),
            new("cors", options.CorsOrigins.Order(StringComparer.Ordinal)),
            new("host-whitelist", options.HostWhitelist.Order(StringComparer.Ordinal)),
            Text("initial-cluster", initialized ? "" : Founders(options)),
            new("initial-cluster-state", member.InitialClusterState == InitialClusterState.New ? "new" : "existing"),
            Text("initial-cluster-token", initialized ? "" : options.DiscoveryEndpoints.Count > 0 ? member.DiscoveryToken : member.InitialClusterToken),
            new("quota-backend-bytes", member.QuotaBackendBytes == 0 ? Quota.DefaultBytes : member.QuotaBackendBytes),
            new("max-request-bytes", member.MaxRequestBytes),
            new("max-concurrent-streams", options.MaxConcurrentStreams),
            new("pre-vote", member.PreVote),
            new("feature-gates", string.Join(',', options.FeatureGates.Select(static gate => $"{gate.Name}={(gate.Enabled ? "true" : "false")}"))),
            new("initial-corrupt-check", member.InitialCorruptCheck),
            new("corrupt-check-time-interval", member.CorruptCheckTime),
            new("compact-check-time-interval", member.CompactHashCheckTime),
            new("auto-compaction-mode", member.AutoCompaction == AutoCompactionMode.Revision ? "revision" : "periodic"),
            new("auto-compaction-retention", retention),
            new("auto-compaction-interval", retention),
            Text("discovery-token", member.DiscoveryToken),
            Text("discovery-endpoints", string.Join(',', options.DiscoveryEndpoints)),
            new("discovery-dial-timeout", options.DiscoveryDialTimeout),
            new("discovery-request-timeout", member.DiscoveryRequestTimeout),
            new("discovery-keepalive-time", options.DiscoveryKeepAliveTime),
            new("discovery-keepalive-timeout", options.DiscoveryKeepAliveTimeout),
            new("discovery-insecure-transport", options.DiscoveryInsecureTransport),
            new("discovery-insecure-skip-tls-verify", options.DiscoveryTls.SkipServerVerification),
            Text("discovery-cert", options.DiscoveryTls.CertFile),
            Text("discovery-key", options.DiscoveryTls.KeyFile),
            Text("discovery-cacert", options.DiscoveryTls.TrustedCaFile),
            Text("discovery-user", options.DiscoveryUser),
            new("downgrade-check-interval", member.DowngradeCheckTime),
            new("max-learners", member.MaxLearners),
            new("v2-deprecation", "write-only"));
    }

    /// <summary>
    /// The members of a new cluster, as far as they are configured. A member with existing data ignores the configured ones.
    /// </summary>
    private static string Founders(TenetOptions options)
    {
        MemberOptions member = options.Member;
        IReadOnlyList<InitialMember> founders = options.DiscoveryEndpoints.Count > 0 ? [new InitialMember(member.Name, member.AdvertisePeerUrls)] : member.InitialCluster;
        return string.Join(',', founders.SelectMany(static one => one.PeerUrls.Select(url => $"{one.Name}={url}")).Order(StringComparer.Ordinal));
    }

    /// <summary>Logs that peers are served.</summary>
    public static void ServingPeers(IReadOnlyList<string> urls, ILog log)
    {
        foreach (string url in urls)
            log.Info("serving peer traffic", new LogField("address", url[(url.IndexOf("://", StringComparison.Ordinal) + 3)..]));
    }

    /// <summary>Logs that clients are served.</summary>
    public static void Serving(TenetOptions options, Member member, ILog log) =>
        log.Info(
            "now serving peer/client/metrics",
            new("local-member-id", new MemberId(member.Status.MemberId)),
            new("initial-advertise-peer-urls", options.Member.AdvertisePeerUrls),
            new("listen-peer-urls", Texts(options.ListenPeerUrls)),
            new("advertise-client-urls", options.Member.AdvertiseClientUrls),
            new("listen-client-urls", Texts(options.ListenClientUrls)),
            new("listen-metrics-urls", Texts(options.ListenMetricsUrls)));

    private static LogField Text(string flag, string value) => new(flag, ShownSettings.Value(flag, value));

    private static string[] Texts(IReadOnlyList<EtcdUrl> urls) => [.. urls.Select(url => url.Text)];
}
