using static Tenet.Hosting.Settings.FlagKind;

namespace Tenet.Hosting.Settings;

/// <summary>
/// Every flag of etcd 3.7, in the groups of <c>--help</c> (docs/spec/api.md, 6.2). Variables, the configuration file and the section of a
/// .NET host are read with this table too.
/// </summary>
internal static class FlagTable
{
    /// <summary>Flags that the help text shows in full. Aliases and flags without effect are only in <see cref="All"/>.</summary>
    public static IReadOnlyList<FlagGroup> Groups { get; } =
    [
        new("Member", Member()),
        new("Clustering", Clustering()),
        new("Discovery", Discovery()),
        new("Security", Security()),
        new("Auth", Auth()),
        new("Profiling and monitoring", ProfilingAndMonitoring()),
        new("Logging", Logging()),
        new("Distributed tracing", DistributedTracing()),
        new("Features", Features()),
        new("Unsafe", Unsafe()),
        new("Other", Other()),
    ];

    private static readonly Dictionary<string, Flag> ByName = Index();

    public static IEnumerable<Flag> All => ByName.Values;

    public static Flag? Find(string name) => ByName.GetValueOrDefault(name);

    private static Dictionary<string, Flag> Index()
    {
        Dictionary<string, Flag> flags = Groups.SelectMany(group => group.Flags).ToDictionary(flag => flag.Name, StringComparer.Ordinal);
        foreach (string name in IgnoredByEtcd())
            flags.Add(name, new Flag(name, Text, "", "") { Standing = FlagStanding.Ignored });
        foreach (Flag flag in Retired())
            flags.Add(flag.Name, flag with { Standing = FlagStanding.Retired });
        foreach (string name in ExperimentalFlags())
            flags.Add("experimental-" + name, flags[name] with { Name = "experimental-" + name, AliasOf = name });
        foreach ((string name, string gate) in ExperimentalGates())
            flags.Add("experimental-" + name, new Flag("experimental-" + name, Switch, "", "") { Gate = gate });
        return flags;
    }

    private static Flag[] Member() =>
    [
        new("name", Text, "default", "Name of this member, for people and for --initial-cluster."),
        new("data-dir", Text, "", "Path of the data directory; empty means <name>.etcd."),
        new("wal-dir", Text, "", "Path of a separate directory for the write-ahead log; empty means member/wal in the data directory."),
        new("snapshot-count", Unsigned, "10000", "Number of applied entries after which a Raft snapshot is taken; 0 means 10000."),
        new("snapshot-catchup-entries", Unsigned, "5000", "Number of entries kept in the Raft log after a snapshot, for slow followers."),
        new("heartbeat-interval", Unsigned, "100", "Time between two heartbeats of the leader, in milliseconds.") { Unit = TimeSpan.FromMilliseconds(1) },
        new("election-timeout", Unsigned, "1000", "Time without a heartbeat after which a follower starts an election, in milliseconds.") { Unit = TimeSpan.FromMilliseconds(1) },
        new("initial-election-tick-advance", Switch, "true", "Shorten the first election timeout after a start, so that a cluster without a leader elects one sooner."),
        new("listen-peer-urls", Urls, "http://localhost:2380", "Comma-separated URLs to listen on for other members."),
        new("listen-client-urls", Urls, "http://localhost:2379", "Comma-separated URLs to listen on for clients (gRPC and HTTP)."),
        new("listen-client-http-urls", Urls, "", "Comma-separated URLs to listen on for clients that use HTTP only. If set, --listen-client-urls serve gRPC only."),
        new("listen-metrics-urls", Urls, "", "Comma-separated further URLs to listen on for /metrics, /health, /livez and /readyz."),
        new("backup-url", Text, "", $"Address of a continuous archive of the cluster: {Archive.ArchiveAddress.Forms}. See tenetutl backup."),
        new("backup-interval", Duration, "10s", "Time within which a write reaches the archive. If all members are lost, so are at most the writes of this time.") { TakesDays = true },
        new("backup-retention", Duration, "168h0m0s", "Time for which any past state can be restored from the archive, such as 30d; 0 keeps everything.") { TakesDays = true },
        new("backup-key-file", Text, "", "File with the keys that encrypt the archive, one on each line: 32 bytes in base64 or hex. The first encrypts, the others read older objects."),
        new("pki-dir", Text, "", "Directory with the keys and certificates of tenet init or tenet join, which the member renews. This flag is Tenet's own.") { InsteadInHost = OwnCertificates },
        new("pki-extra-names", Text, "", "More DNS names and IP addresses for the server certificate in --pki-dir, comma-separated.") { InsteadInHost = OwnCertificates },
        new("read-only", Switch, "false", "Refuse all changes by clients, and let leases never end: to look at the state of a backup. This flag is Tenet's own."),
        new("self-heal", Switch, "true", "If data of this member is damaged or lost, get it again from the other members. An empty member votes only after they have said that it never ran. This flag is Tenet's own."),
        new("memory-limit", Text, "", "Memory that the member may use, without the mapped database, such as 512MiB or 2G. Default: the container's limit, else the machine's memory. This flag is Tenet's own."),
        new("max-snapshots", Unsigned, "5", "Maximum number of snapshot files to keep; 0 keeps all."),
        new("max-wals", Unsigned, "5", "Maximum number of write-ahead log files to keep; files that are still needed are always kept. 0 keeps all."),
        new("quota-backend-bytes", Integer, "0", "Maximum size of the database in bytes. Beyond it, writes are refused and an alarm is raised. 0 means 2 GiB, a negative value no limit."),
        new("quota-mode", Choice, "file", "What --quota-backend-bytes limits: file (its size, as in etcd), or in-use (without free pages, so that a compaction alone ends the alarm). This flag is Tenet's own.")
            { Choices = ["file", "in-use"], ListsChoices = true },
        new("upkeep", Choice, "off",
            "auto keeps a day of history, or --auto-compaction-retention, and less if space runs short. It defragments when needed, and the quota counts bytes in use. This flag is Tenet's own.")
            { Choices = ["off", "auto"], ListsChoices = true },
        new("backend-bbolt-freelist-type", Text, "map", "Accepted for compatibility with etcd; has no effect."),
        new("backend-batch-interval", Duration, "0s", "Maximum time between two commits of the database; 0 means 100ms, or up to 10s while little is written."),
        new("backend-batch-limit", Integer, "0", "Maximum number of operations between two commits of the database; 0 means 10000."),
        new("max-txn-ops", Unsigned, "128", "Maximum number of comparisons, and of operations in each branch, of a transaction."),
        new("max-request-bytes", Unsigned, "1572864", "Maximum size of a client's request, in bytes."),
        new("max-concurrent-streams", Unsigned, "4294967295", "Maximum number of concurrent streams (calls) on one client connection.") { Maximum = uint.MaxValue },
        new("max-learners", Integer, "1", "Maximum number of learners in the cluster."),
        new("leader-priority", Unsigned, "0", "Leadership moves to the healthy, caught-up voter with the highest priority. Elections do not wait for it. This flag is Tenet's own."),
        new("standby", Switch, "false", "Stay a learner, report the lag, and be ready for 'tenet take-over'. A member that votes keeps its vote. This flag is Tenet's own."),
        new("grpc-keepalive-min-time", Duration, "5s", "Minimum time between two pings of a client; clients that ping more often are disconnected. 0 means 5m."),
        new("grpc-keepalive-interval", Duration, "2h0m0s", "Time without traffic after which the member pings a client; 0 means 2h."),
        new("grpc-keepalive-timeout", Duration, "20s", "Time to wait for the answer to such a ping before the connection is closed."),
        new("raft-read-timeout", Duration, "5s", "Time without incoming data after which a connection to a peer is closed; at least 5s."),
        new("raft-write-timeout", Duration, "5s", "Time without progress in sending after which a connection to a peer is closed; at least 5s."),
        new("socket-reuse-port", Switch, "false", "Set SO_REUSEPORT on listeners: other processes may listen on the same port at the same time."),
        new("socket-reuse-address", Switch, "false", "Set SO_REUSEADDR on listeners: an address can be used again while its old connections are in TIME_WAIT."),
        new("enable-grpc-gateway", Switch, "true", "Serve the API as JSON over HTTP too, below /v3/."),
        new("console", Choice, "read", "Web page at the client URLs that shows keys and the cluster: off, read, or write, which can also change them. Needs --enable-grpc-gateway. This flag is Tenet's own.")
            { Choices = ["off", "read", "write"], ListsChoices = true },
        new("cluster-name", Text, "", "Name of the cluster that the console shows on every screen, such as production. This flag is Tenet's own."),
        new("enable-grpc-reflection", Switch, "false", "Serve gRPC reflection, which tells tools such as grpcurl which methods exist. This flag is Tenet's own."),
    ];

    private static Flag[] Clustering() =>
    [
        new("initial-advertise-peer-urls", Urls, "http://localhost:2380", "Comma-separated peer URLs of this member that are announced to the cluster."),
        new("initial-cluster", Text, "", "Members of a new cluster: <name>=<peer url>, comma-separated. Empty means this member alone.") { Shape = FlagShape.Map },
        new("initial-cluster-state", Choice, "new", "new to create a cluster, existing to join one. Ignored if the member has data already.") { Choices = ["new", "existing"] },
        new("initial-cluster-token", Text, "etcd-cluster", "Text that distinguishes this cluster from others that were created with the same names and URLs."),
        new("advertise-client-urls", Urls, "http://localhost:2379", "Comma-separated client URLs of this member that are announced to clients."),
        new("cluster-version", Choice, "",
            "Raise the cluster version to 3.5, 3.6 or 3.7 once all members support it, and hold it there under any leader. Empty: 3.5, unless a leader of etcd raises it. This flag is Tenet's own.")
            { Choices = ["", "3.5", "3.6", "3.7"], ListsChoices = true },
        new("strict-reconfig-check", Switch, "true", "Refuse membership changes that would cost the cluster its quorum."),
        new("pre-vote", Switch, "true", "Ask the other members, before an election, whether this member could win it. Prevents needless elections."),
        new("auto-compaction-mode", Text, "periodic", "Unit of --auto-compaction-retention: periodic (time) or revision (number of revisions).")
            { Choices = ["periodic", "revision"] },
        new("auto-compaction-retention", Text, "0",
            "Length of history to keep when compacting automatically: a duration such as 5m (a bare number means hours), or a number of revisions. 0 disables automatic compaction.")
            { Unit = TimeSpan.FromHours(1) },
        new("v2-deprecation", Choice, "write-only",
            "A member refuses keys of API version 2, in a directory of etcd or in a leader's snapshot. With write-only-skip-check, write-only-drop-data or gone, it drops them.")
            { Choices = ["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"] },
    ];

    private static Flag[] Discovery() =>
    [
        new("discovery-endpoints", Text, "",
            "Comma-separated endpoints (host:port or URL) of an existing etcd cluster, the discovery cluster, through which the members of a new cluster find each other.")
            { Shape = FlagShape.List },
        new("discovery-token", Text, "", "Token shared by the members of the new cluster. The discovery cluster keeps their addresses under it."),
        new("discovery-dial-timeout", Duration, "2s", "Maximum time to connect to the discovery cluster."),
        new("discovery-request-timeout", Duration, "5s", "Maximum time for one request to the discovery cluster."),
        new("discovery-keepalive-time", Duration, "2s", "Time without traffic after which the discovery cluster is pinged; less than 10s means 10s."),
        new("discovery-keepalive-timeout", Duration, "6s", "Time to wait for the answer to such a ping before the connection is closed."),
        new("discovery-insecure-transport", Switch, "true", "Connect without TLS to discovery endpoints that have no scheme, unless a certificate is given."),
        new("discovery-insecure-skip-tls-verify", Switch, "false", "Do not verify the certificate of the discovery cluster. For tests only."),
        new("discovery-cert", Text, "", "Path of the client certificate for the discovery cluster (PEM)."),
        new("discovery-key", Text, "", "Path of the private key of --discovery-cert (PEM)."),
        new("discovery-cacert", Text, "", "Path of the CA certificates that verify the discovery cluster's certificate (PEM)."),
        new("discovery-user", Text, "", "User name for the discovery cluster; needs --discovery-password."),
        new("discovery-password", Text, "", "Password of --discovery-user."),
        new("discovery-fallback", Choice, "exit", "What to do when discovery fails. Only exit is supported.") { Choices = ["exit", "proxy"] },
        new("discovery-srv", Text, "", "DNS domain whose SRV records list the members of the new cluster."),
        new("discovery-srv-name", Text, "", "Suffix of the SRV service names: with x, _etcd-server-x is looked up instead of _etcd-server."),
    ];

    private static Flag[] Security() =>
    [
        new("cert-file", Text, "", "Path of the server certificate for https client URLs (PEM). All TLS files can be replaced while running."),
        new("key-file", Text, "", "Path of the private key of --cert-file (PEM)."),
        new("trusted-ca-file", Text, "", "Path of the CA certificates that verify client certificates (PEM). If set, https clients must present one."),
        new("client-cert-file", Text, "", "Path of the certificate that this member presents when it connects to client URLs; empty means --cert-file."),
        new("client-key-file", Text, "", "Path of the private key of --client-cert-file (PEM)."),
        new("client-cert-auth", Switch, "false", "Require client certificates, and use their common name (CN) as the user name."),
        new("client-crl-file", Text, "", "Path of one or more revocation lists (CRLs) for client certificates. A revocation also ends open connections."),
        new("client-cert-allowed-cn", Text, "", "Comma-separated common names (CN); a client certificate must have one of them. In etcd only the configuration file has this setting.")
            { Shape = FlagShape.List },
        new("client-cert-allowed-hostname", Text, "", "Comma-separated host names; a client certificate must be valid for one of them.") { Shape = FlagShape.List },
        new("client-cert-uri-identity", Switch, "false", "Name a client by the URI in its certificate (a SPIFFE ID) instead of the common name: as a user, and in --client-cert-allowed-cn."),
        new("client-cert-gateway-identity", Switch, "false", "With --client-cert-auth, the JSON gateway takes the user from the client certificate too. Web pages never act as that user."),
        new("auto-tls", Switch, "false", "Generate a self-signed certificate for https client URLs if --cert-file is not given."),
        new("peer-cert-file", Text, "", "Path of the server certificate for https peer URLs (PEM)."),
        new("peer-key-file", Text, "", "Path of the private key of --peer-cert-file (PEM)."),
        new("peer-trusted-ca-file", Text, "", "Path of the CA certificates that verify peer certificates (PEM). If set, peers must present one."),
        new("peer-client-cert-file", Text, "", "Path of the certificate that this member presents when it connects to peers; empty means --peer-cert-file."),
        new("peer-client-key-file", Text, "", "Path of the private key of --peer-client-cert-file (PEM)."),
        new("peer-client-cert-auth", Switch, "false", "Require certificates of peers that connect."),
        new("peer-crl-file", Text, "", "Path of one or more revocation lists (CRLs) for peer certificates. A revocation also ends open connections."),
        new("peer-cert-allowed-cn", Text, "", "Comma-separated common names (CN); a peer certificate must have one of them.") { Shape = FlagShape.List },
        new("peer-cert-allowed-hostname", Text, "", "Comma-separated host names; a peer certificate must be valid for one of them.") { Shape = FlagShape.List },
        new("peer-cert-uri-identity", Switch, "false", "Name a peer by the URI in its certificate (a SPIFFE ID) instead of the common name in --peer-cert-allowed-cn."),
        new("peer-skip-client-san-verification", Switch, "false", "Do not check that a peer's certificate is valid for the address that the peer connects from."),
        new("peer-auto-tls", Switch, "false", "Generate a self-signed certificate for https peer URLs if --peer-cert-file is not given."),
        new("self-signed-cert-validity", Unsigned, "1", "Validity of generated certificates, in years."),
        new("cipher-suites", Text, "", "Comma-separated names of the TLS 1.2 cipher suites to allow; empty means the operating system's choice.") { Shape = FlagShape.List },
        new("tls-min-version", Text, "TLS1.2", "Lowest TLS version to accept: TLS1.2 or TLS1.3."),
        new("tls-max-version", Text, "", "Highest TLS version to accept: TLS1.2 or TLS1.3; empty means the highest available."),
        new("cors", Urls, "", "Comma-separated origins whose web pages may call the HTTP API (CORS); * means all, and empty only the member's own."),
        new("host-whitelist", Text, "*", "Comma-separated host names that HTTP requests without TLS may use in their Host header; * or empty means all.")
            { Shape = FlagShape.List },
        new("same-user-only", Switch, "false", "Accept at the client URLs only programs on this machine that run as the same Unix user. It needs Linux. This flag is Tenet's own."),
    ];

    private static Flag[] Auth() =>
    [
        new("auth-token", Text, "simple", "Type of authentication tokens: simple, or jwt with its options (jwt,pub-key=<path>,priv-key=<path>,sign-method=<name>,ttl=<duration>)."),
        new("bcrypt-cost", Unsigned, "10", "Cost of hashing passwords with bcrypt, 4 to 31. Each step doubles the time."),
        new("auth-token-ttl", Unsigned, "300", "Lifetime of a simple token after its last use, in seconds.") { Unit = TimeSpan.FromSeconds(1) },
    ];

    private static Flag[] ProfilingAndMonitoring() =>
    [
        new("enable-pprof", Switch, "false",
            "Serve information on threads and memory at /debug/pprof/ of the client URLs, and let dotnet-trace and dotnet-counters attach. /debug/pprof/profile has the command for a CPU profile."),
        new("metrics", Text, "basic", "Level of detail of /metrics: basic, or extensive, which adds a histogram of the duration of calls (grpc_server_handling_seconds).")
            { Choices = ["basic", "extensive"] },
        new("metrics-names", Switch, "false", "Name callers and key prefixes in /metrics to everybody who reaches it, also without a certificate or login. This flag is Tenet's own."),
        new("warning-apply-duration", Duration, "100ms", "Log a warning if applying a request takes longer than this."),
        new("warning-unary-request-duration", Duration, "300ms", "Log a warning if answering a request takes longer than this; 0 means 300ms."),
    ];

    private static Flag[] Logging() =>
    [
        new("logger", Text, "zap", "Format of log records. Only zap is supported.") { InsteadInHost = UseLogging },
        new("log-outputs", Text, "default", "Comma-separated targets of the log: default (standard error), stderr, stdout, systemd/journal, or paths of files.")
            { InsteadInHost = UseLogging },
        new("log-level", Text, "info", "Lowest level to log: debug, info, warn, error, panic or fatal.") { InsteadInHost = "set Logging:LogLevel:Tenet" },
        new("log-format", Text, "json", "Format of log lines: json or console. On a terminal, a more readable form is used unless this flag is given.")
            { InsteadInHost = UseLogging },
        new("enable-log-rotation", Switch, "false", "Start a new log file when the current one is full. Needs exactly one file in --log-outputs.") { InsteadInHost = UseLogging },
        new("log-rotation-config-json", Text, DefaultRotation,
            "Log rotation: maxsize (MB) of a file; maxage (days) and maxbackups (files) of old ones, 0 means no limit; localtime names them by local time; compress packs them with gzip.")
            { InsteadInHost = UseLogging },
        new("audit-log", Text, "", "File, or stdout, for the audit log: a JSON line for each write, administrative call, login, denial, snapshot and read of the archive."),
        new("audit-log-reads", Text, "", "Comma-separated key prefixes whose reads and watches are audited too; * for all keys.") { Shape = FlagShape.List },
        new("audit-log-strict", Switch, "false", "Has no effect: each audited call is recorded before it runs, and refused if that fails."),
        new("audit-log-rotation-config-json", Text, """{"maxsize": 100, "maxbackups": 10}""", "Rotation of the audit log, with the keys of --log-rotation-config-json."),
    ];

    private static Flag[] DistributedTracing() =>
    [
        new("enable-distributed-tracing", Switch, "false", "Send traces of calls to an OpenTelemetry collector.") { InsteadInHost = UseTracing },
        new("distributed-tracing-address", Text, "localhost:4317", "Address (host:port) of the collector, which must accept OTLP over gRPC.") { InsteadInHost = UseTracing },
        new("distributed-tracing-service-name", Text, "etcd", "Service name in traces, the same for all members of the cluster.") { InsteadInHost = UseTracing },
        new("distributed-tracing-instance-id", Text, "", "Instance name in traces, different for each member.") { InsteadInHost = UseTracing },
        new("distributed-tracing-sampling-rate", Integer, "0", "Number of calls to trace out of each million. Calls that the client traces are always traced.")
            { InsteadInHost = UseTracing },
    ];

    private static Flag[] Features() =>
    [
        new("corrupt-check-time", Duration, "12h0m0s", "Time between two comparisons of the whole data of all members; 0 disables them (etcd's default)."),
        new("compact-hash-check-time", Duration, "1m0s", "Time between two comparisons of the hashes that members compute when they compact."),
        new("compaction-batch-limit", Integer, "0", "Maximum number of revisions to compact in one step; 0 means 1000."),
        new("compaction-sleep-interval", Duration, "0s", "Pause between two steps of a compaction; 0 means 10ms."),
        new("watch-progress-notify-interval", Duration, "0s", "Time between two progress notifications to a watcher without events; 0 means 10m."),
        new("downgrade-check-time", Duration, "5s", "Time between two checks whether a downgrade of the cluster is complete; 0 disables them."),
        new("memory-mlock", Switch, "false", "Lock the database's pages in memory (mlock). Needs a sufficient limit for locked memory (ulimit -l)."),
        new("bootstrap-defrag-threshold-megabytes", Unsigned, "0", "Defragment the database at start if that frees at least this many megabytes; 0 disables it."),
        new("feature-gates", Text, "", "Comma-separated feature gates to switch: <name>=true or <name>=false. See the list below.") { Accumulates = true, Shape = FlagShape.Map },
    ];

    private static Flag[] Unsafe() =>
    [
        new("force-new-cluster", Switch, "false", "Turn this member into a new cluster with one member, keeping its data. For recovery after a lost quorum. It acts once, and raises the revision."),
        new("unsafe-no-fsync", Switch, "false", "Never fsync files. A power failure then loses acknowledged writes."),
    ];

    private static Flag[] Other() =>
    [
        new("config-file", Text, "", "Path of a configuration file, YAML or JSON. All other flags and environment variables are ignored then.")
            { InsteadInHost = "move the settings of the file into this section" },
        new("version", Switch, "false", "Print the version and exit.") { InsteadInHost = "see the version of the package Tenet.Hosting" },
        new("help", Switch, "false", "Print this text and exit.") { InsteadInHost = "see the reference of tenet" },
    ];

    private const string UseLogging = "configure the host's logging";
    private const string UseTracing = "add the sources Tenet.* to the host's OpenTelemetry";
    private const string OwnCertificates = "give the member certificates of your own CA";

    private const string DefaultRotation = """{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}""";

    private static string[] IgnoredByEtcd() =>
    [
        "cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force", "max-result-buffer", "max-retry-attempts",
        "peer-heartbeat-interval", "peer-election-timeout", "retry-interval", "snapshot", "v", "vv", "test.coverprofile", "test.outputdir",
    ];

    /// <summary>
    /// Flags of etcd 3.5 for its v2 API, proxy and discovery. Existing configurations contain many of them with their defaults.
    /// </summary>
    private static Flag[] Retired() =>
    [
        new("enable-v2", Switch, "false", "The v2 API is not supported."),
        new("experimental-enable-v2v3", Text, "", "The v2 API is not supported."),
        new("proxy", Choice, "off", "Not supported. See tenet grpc-proxy and tenet gateway.") { Choices = ["off", "readonly", "on"] },
        OfProxy("failure-wait"), OfProxy("refresh-interval"), OfProxy("dial-timeout"), OfProxy("write-timeout"), OfProxy("read-timeout"),
        new("discovery", Text, "", "Not supported. Use --discovery-endpoints and --discovery-token."),
        new("discovery-proxy", Text, "", "Belongs to --discovery."),
    ];

    private static Flag OfProxy(string name) => new("proxy-" + name, Unsigned, "0", "Belongs to --proxy.");

    /// <summary>Flags that were experimental up to etcd 3.6. Existing configurations of 3.5 and 3.6 contain many of them.</summary>
    private static string[] ExperimentalFlags() =>
    [
        "corrupt-check-time", "compact-hash-check-time", "compaction-batch-limit", "compaction-sleep-interval", "peer-skip-client-san-verification",
        "watch-progress-notify-interval", "downgrade-check-time", "memory-mlock", "warning-apply-duration", "bootstrap-defrag-threshold-megabytes",
        "snapshot-catchup-entries", "enable-distributed-tracing", "distributed-tracing-address", "distributed-tracing-service-name",
        "distributed-tracing-instance-id", "distributed-tracing-sampling-rate", "warning-unary-request-duration",
    ];

    /// <summary>Flags of etcd 3.5 that have become feature gates.</summary>
    private static (string Name, string Gate)[] ExperimentalGates() =>
    [
        ("initial-corrupt-check", "InitialCorruptCheck"),
        ("compact-hash-check-enabled", "CompactHashCheck"),
        ("txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer"),
        ("stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag"),
        ("enable-lease-checkpoint", "LeaseCheckpoint"),
        ("enable-lease-checkpoint-persist", "LeaseCheckpointPersist"),
    ];
}
