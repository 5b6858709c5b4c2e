using System.Globalization;
using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Server;
using Tenet.State.Apply;
using Tenet.WebConsole;

namespace Tenet.Hosting.Settings;

/// <summary>Converts flags that have passed the <see cref="StartChecks"/> to options (docs/spec/api.md, 6.6).</summary>
internal static class FlagOptions
{
    public const string DefaultName = "default";
    public const string DefaultInitialCluster = "default=http://localhost:2380";
    public static readonly TimeSpan ShortestPeerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Gets the options of the member, without archive and audit log. It opens nothing.</summary>
    /// <exception cref="FlagsRefusedException">The memory limit is invalid.</exception>
    public static TenetOptions Read(FlagValues flags)
    {
        IReadOnlyDictionary<string, FeatureGate> gates = FeatureGates.Read(flags);
        string name = flags.Text("name");
        return new TenetOptions
        {
            Member = AutoCompaction(flags, MemberOptions(flags, name) with
            {
                AdvertisePeerUrls = Texts(flags.Urls("initial-advertise-peer-urls")),
                AdvertiseClientUrls = Texts(flags.Urls("advertise-client-urls")),
                InitialCluster = IsDiscovered(flags) ? [] : InitialCluster(flags),
                InitialCorruptCheck = gates["InitialCorruptCheck"].Enabled,
                CompactHashCheck = gates["CompactHashCheck"].Enabled,
                LeaseCheckpoints = gates["LeaseCheckpoint"].Enabled,
                LeaseCheckpointPersist = gates["LeaseCheckpointPersist"].Enabled,
                FastLeaseKeepAlive = gates["FastLeaseKeepAlive"].Enabled,
                PriorityRequests = gates["PriorityRequest"].Enabled,
                StopServingOnDefragmentation = gates["StopGRPCServiceOnDefrag"].Enabled,
            }),
            ClusterVersion = flags.Text("cluster-version") is { Length: > 0 } version ? Version.Parse(version) : null,
            DiscoveryEndpoints = flags.Text("discovery-endpoints") is { Length: > 0 } endpoints ? endpoints.Split(',') : [],
            DiscoveryTls = TlsFlags.Discovery(flags),
            DiscoveryInsecureTransport = flags.Switch("discovery-insecure-transport"),
            DiscoveryKeepAliveTime = flags.Duration("discovery-keepalive-time"),
            DiscoveryKeepAliveTimeout = flags.Duration("discovery-keepalive-timeout"),
            DiscoveryUser = flags.Text("discovery-user"),
            DiscoveryPassword = flags.Text("discovery-password"),
            DiscoveryDialTimeout = flags.Duration("discovery-dial-timeout"),
            ListenPeerUrls = Listened(flags, "listen-peer-urls"),
            PeerReadTimeout = AtLeast(ShortestPeerTimeout, flags.Duration("raft-read-timeout")),
            PeerWriteTimeout = AtLeast(ShortestPeerTimeout, flags.Duration("raft-write-timeout")),
            ListenClientUrls = Listened(flags, "listen-client-urls"),
            ListenClientHttpUrls = Listened(flags, "listen-client-http-urls"),
            ListenMetricsUrls = Listened(flags, "listen-metrics-urls"),
            ClientTls = TlsFlags.Clients(flags),
            PeerTls = TlsFlags.Peers(flags),
            ClientAutoTls = flags.Switch("auto-tls"),
            PeerAutoTls = flags.Switch("peer-auto-tls"),
            SelfSignedCertValidity = flags.Unsigned("self-signed-cert-validity"),
            FeatureGates = [.. gates.Values.OrderBy(gate => gate.Name, StringComparer.Ordinal)],
            ExtensiveMetrics = flags.Text("metrics") == "extensive",
            MetricsNames = flags.Switch("metrics-names"),
            ClientCertGatewayIdentity = flags.Switch("client-cert-gateway-identity"),
            SameUserOnly = flags.Switch("same-user-only"),
            SetMemberLocalAddress = gates["SetMemberLocalAddr"].Enabled,
            SocketReusePort = flags.Switch("socket-reuse-port"),
            SocketReuseAddress = flags.Switch("socket-reuse-address"),
            // As in etcd, these pages are also enabled by debug logging.
            EnablePprof = flags.Switch("enable-pprof") || flags.Text("log-level") == "debug",
            JsonGateway = flags.Switch("enable-grpc-gateway"),
            Console = Enum.Parse<ConsoleMode>(flags.Text("console"), ignoreCase: true),
            ShownSettings = ShownSettings.Of(flags),
            ClusterName = flags.Text("cluster-name"),
            GrpcReflection = flags.Switch("enable-grpc-reflection"),
            CorsOrigins = flags.Text("cors") is "*" ? ["*"] : Texts(flags.Urls("cors")),
            HostWhitelist = [.. flags.Text("host-whitelist").Split(',').Distinct()],
            MaxConcurrentStreams = (uint)flags.Unsigned("max-concurrent-streams"),
            KeepAliveMinTime = flags.Duration("grpc-keepalive-min-time"),
            KeepAliveInterval = flags.Duration("grpc-keepalive-interval"),
            KeepAliveTimeout = flags.Duration("grpc-keepalive-timeout"),
        };
    }

    /// <summary>Gets the address of the archive; null if there is none.</summary>
    /// <exception cref="FlagsRefusedException">It is malformed, or missing beside a key.</exception>
    public static ArchiveAddress? Archive(FlagValues flags)
    {
        if (flags.Text("backup-url") is not { Length: > 0 } url)
            return flags.Text("backup-key-file") is { Length: > 0 } ? throw new FlagsRefusedException("--backup-key-file needs --backup-url: without it nothing is archived") : null;
        try
        {
            return ArchiveAddress.Parse(url);
        }
        catch (FormatException malformed)
        {
            throw new FlagsRefusedException($"--backup-url: {malformed.Message}");
        }
    }

    private static MemberOptions MemberOptions(FlagValues flags, string name)
    {
        MemberOptions defaults = new() { Name = name, DataDirectory = flags.Text("data-dir") is { Length: > 0 } given ? given : $"{name}.etcd" };
        return defaults with
        {
            WalDirectory = flags.Text("wal-dir") is { Length: > 0 } wal ? wal : null,
            InitialClusterToken = flags.Text("initial-cluster-token"),
            InitialClusterState = flags.Text("initial-cluster-state") == "existing" ? InitialClusterState.Existing : InitialClusterState.New,
            SelfHeal = flags.Switch("self-heal"),
            MemoryLimit = MemoryLimit.Parse(flags.Text("memory-limit")),
            DiscoveryToken = flags.Text("discovery-token"),
            DiscoveryRequestTimeout = flags.Duration("discovery-request-timeout"),
            DiscoverySrv = flags.Text("discovery-srv"),
            DiscoverySrvName = flags.Text("discovery-srv-name"),
            StrictReconfigCheck = flags.Switch("strict-reconfig-check"),
            CorruptCheckTime = flags.Duration("corrupt-check-time"),
            CompactHashCheckTime = flags.Duration("compact-hash-check-time"),
            ArchiveInterval = OrDefault(flags.Duration("backup-interval"), defaults.ArchiveInterval),
            ArchiveRetention = flags.Duration("backup-retention"),
            ArchiveKeyFile = flags.Text("backup-key-file") is { Length: > 0 } keyFile ? keyFile : null,
            ReadOnly = flags.Switch("read-only"),
            DowngradeCheckTime = flags.Duration("downgrade-check-time"),
            DropsV2Keys = DropsV2Keys(flags),
            ForceNewCluster = flags.Switch("force-new-cluster"),
            HeartbeatInterval = TimeSpan.FromMilliseconds(flags.Unsigned("heartbeat-interval")),
            ElectionTimeout = TimeSpan.FromMilliseconds(flags.Unsigned("election-timeout")),
            InitialElectionTickAdvance = flags.Switch("initial-election-tick-advance"),
            PreVote = flags.Switch("pre-vote"),
            SnapshotCount = flags.Unsigned("snapshot-count"),
            SnapshotCatchUpEntries = flags.Unsigned("snapshot-catchup-entries"),
            MaxSnapshotFiles = Bounded(flags.Unsigned("max-snapshots")),
            MaxWalFiles = Bounded(flags.Unsigned("max-wals")),
            QuotaBackendBytes = flags.Integer("quota-backend-bytes"),
            Upkeep = HasUpkeep(flags),
            QuotaMode = flags.Text("quota-mode") == "in-use" || HasUpkeep(flags) ? QuotaMode.InUse : QuotaMode.File,
            FixedBatchInterval = flags.Duration("backend-batch-interval") is { Ticks: not 0 } interval ? interval : null,
            BackendBatchLimit = OrDefault(flags.Integer("backend-batch-limit"), defaults.BackendBatchLimit),
            MaxTransactionOperations = Bounded(flags.Unsigned("max-txn-ops")),
            MaxRequestBytes = Bounded(flags.Unsigned("max-request-bytes")),
            LeaderPriority = flags.Unsigned("leader-priority"),
            IsStandby = flags.Switch("standby"),
            MaxLearners = Bounded((ulong)Math.Max(0, flags.Integer("max-learners"))),
            CompactionBatchLimit = OrDefault(flags.Integer("compaction-batch-limit"), defaults.CompactionBatchLimit),
            CompactionSleepInterval = OrDefault(flags.Duration("compaction-sleep-interval"), defaults.CompactionSleepInterval),
            WatchProgressNotifyInterval = OrDefault(flags.Duration("watch-progress-notify-interval"), defaults.WatchProgressNotifyInterval),
            WarningApplyDuration = flags.Duration("warning-apply-duration"),
            WarningUnaryRequestDuration = OrDefault(flags.Duration("warning-unary-request-duration"), defaults.WarningUnaryRequestDuration),
            ClientCertAuth = flags.Switch("client-cert-auth"),
            AuthToken = flags.Text("auth-token"),
            AuthTokenTtl = TimeSpan.FromSeconds(Bounded(flags.Unsigned("auth-token-ttl"))),
            BcryptCost = Bounded(flags.Unsigned("bcrypt-cost")),
            BootstrapDefragThresholdMegabytes = Bounded(flags.Unsigned("bootstrap-defrag-threshold-megabytes")),
            MemoryLock = flags.Switch("memory-mlock"),
            UnsafeNoFsync = flags.Switch("unsafe-no-fsync"),
        };
    }

    private static bool HasUpkeep(FlagValues flags) => flags.Text("upkeep") == "auto";

    /// <summary>True if the members of a new cluster find each other by discovery.</summary>
    public static bool IsDiscovered(FlagValues flags) => flags.Text("discovery-endpoints").Length > 0 || flags.Text("discovery-srv").Length > 0;

    /// <summary>Gets the configured members of a new cluster.</summary>
    public static IReadOnlyList<InitialMember> InitialCluster(FlagValues flags)
    {
        string name = flags.Text("name");
        string text = flags.Text("initial-cluster") is { Length: > 0 } given ? given : DefaultInitialCluster;
        // A single member is parsed like a list too, so that its name follows the same rules.
        if (text == DefaultInitialCluster && name != DefaultName)
            text = string.Join(',', flags.Urls("initial-advertise-peer-urls").Select(url => $"{name}={url}"));
        try
        {
            return InitialMember.ParseList(text);
        }
        catch (FormatException problem)
        {
            throw new FlagsRefusedException($"error setting up initial cluster: {ShownSettings.Reason(problem.Message, text)}");
        }
    }

    public static bool DropsV2Keys(FlagValues flags) => flags.Text("v2-deprecation") is "write-only-skip-check" or "write-only-drop-data" or "gone";

    /// <summary>Adds the settings of automatic compaction.</summary>
    public static MemberOptions AutoCompaction(FlagValues flags, MemberOptions options)
    {
        string mode = flags.Text("auto-compaction-mode");
        if (mode is not ("periodic" or "revision"))
            throw new FlagsRefusedException(mode.Length == 0 ? "undefined auto-compaction-mode" : $"unknown auto-compaction-mode \"{mode}\"");
        if (HasUpkeep(flags) && !flags.IsGiven("auto-compaction-retention"))
            return options with { AutoCompaction = AutoCompactionMode.Periodic, AutoCompactionPeriod = TimeSpan.FromDays(1) };
        string retention = flags.Text("auto-compaction-retention") is { Length: > 0 } given ? given : "0";
        TimeSpan period;
        long revisions;
        if (long.TryParse(retention, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) && number >= 0)
        {
            if (mode == "periodic" && number > TimeSpan.MaxValue.TotalHours / 100)
                throw new FlagsRefusedException($"error parsing CompactionRetention: time: invalid duration \"{retention}\"");
            (period, revisions) = (mode == "periodic" ? TimeSpan.FromHours(number) : default, number);
        }
        else if (GoDurationReader.TryParse(retention, out period, out string error))
        {
            // For revisions etcd interprets such a text as nanoseconds.
            revisions = period.Ticks * 100;
        }
        else
        {
            throw new FlagsRefusedException($"error parsing CompactionRetention: {error}{FlagValues.HintForDays(retention)}");
        }

        if (revisions == 0)
            return options;
        return mode == "periodic"
            ? options with { AutoCompaction = AutoCompactionMode.Periodic, AutoCompactionPeriod = period }
            : options with { AutoCompaction = AutoCompactionMode.Revision, AutoCompactionRevisions = revisions };
    }

    /// <summary>A listener has no use for a query, and its URL goes into logs and errors.</summary>
    private static List<EtcdUrl> Listened(FlagValues flags, string name) => [.. flags.Urls(name).Select(static url => url.IsSocketFile ? url : url with { Text = url.Text.Split('?', '#')[0] })];

    private static List<string> Texts(IReadOnlyList<EtcdUrl> urls) => [.. urls.Select(url => url.Text)];

    private static int Bounded(ulong value) => (int)Math.Min(value, int.MaxValue);

    private static int OrDefault(long value, int standard) => value == 0 ? standard : (int)Math.Clamp(value, 1, int.MaxValue);

    private static TimeSpan AtLeast(TimeSpan least, TimeSpan value) => value < least ? least : value;

    private static TimeSpan OrDefault(TimeSpan value, TimeSpan standard) => value == TimeSpan.Zero ? standard : value;
}
