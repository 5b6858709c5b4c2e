using System.Net.Security;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Discovery;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;

namespace Tenet.Client;

/// <summary>Endpoints, credentials and time limits of a <see cref="TenetClient"/>.</summary>
public sealed partial class TenetClientOptions
{
    /// <summary>Timers accept no longer time.</summary>
    private const int DaysMax = 49;

    /// <summary>
    /// The members' client URLs: <c>host:port</c>, <c>http://…</c>, <c>https://…</c> or <c>unix:path</c>. Calls are distributed over them.
    /// </summary>
    public IList<string> Endpoints { get; set; } = [];

    /// <summary>
    /// A domain whose SRV records name the endpoints, instead of <see cref="Endpoints"/>: <c>_etcd-client-ssl._tcp.DOMAIN</c> those with TLS and
    /// <c>_etcd-client._tcp.DOMAIN</c> those without, which are not used if there are settings for TLS. The records are read at the first call,
    /// and again when no endpoint can be reached.
    /// </summary>
    public string? DiscoverySrv { get; set; }

    /// <summary>A suffix for the services' names in DNS: with <c>x</c>, <c>_etcd-client-x</c> is looked up instead of <c>_etcd-client</c>.</summary>
    public string? DiscoverySrvName { get; set; }

    /// <summary>
    /// The time between two readings of the cluster's member list, from which the endpoints are taken; zero for never. With it, a client goes on
    /// after all members have been replaced. The members must advertise client URLs that this program can reach.
    /// </summary>
    public TimeSpan AutoSyncInterval { get; set; }

    /// <summary>
    /// The beginning of all keys, such as <c>app/</c>: the client adds it to keys in requests, removes it from those in answers, and sees no
    /// others. Null for all keys. See <see cref="TenetClient.WithPrefix"/>.
    /// </summary>
    public string? Prefix { get; set; }

    /// <summary>The name of the user, together with <see cref="Password"/>; null for no user.</summary>
    public string? User { get; set; }

    /// <summary>The user's password.</summary>
    public string? Password { get; set; }

    /// <summary>An authentication token that was issued elsewhere (JWT). It is sent unchanged and never renewed.</summary>
    public string? Token { get; set; }

    /// <summary>
    /// The file (PEM) with the client's certificate, together with <see cref="KeyFile"/>; null for none. The files are read again for each
    /// connection, so a renewed certificate needs no restart.
    /// </summary>
    public string? CertFile { get; set; }

    /// <summary>The file (PEM) with the key of <see cref="CertFile"/>, without a passphrase.</summary>
    public string? KeyFile { get; set; }

    /// <summary>
    /// The file (PEM) with the authorities that sign the members' certificates; null for those that the system trusts. It is read again for
    /// each connection.
    /// </summary>
    public string? TrustedCaFile { get; set; }

    /// <summary>The name for which every member's certificate must be valid; null for the host of its endpoint.</summary>
    public string? ServerName { get; set; }

    /// <summary>
    /// The TLS settings for endpoints with TLS, if the options above are not sufficient; null uses the certificates that the system trusts. With
    /// these settings .NET's rules decide whether a member is trusted, not etcd's. If <see
    /// cref="SslClientAuthenticationOptions.TargetHost"/> is set, every member's certificate must be valid for that name.
    /// </summary>
    public SslClientAuthenticationOptions? Tls { get; set; }

    /// <summary>
    /// The time limit for opening a connection, up to the server's first frame; infinite for none. With several endpoints, one that does not
    /// answer a probe within this time is left.
    /// </summary>
    public TimeSpan DialTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The time limit for a call, including repetitions. It does not apply to calls that wait, such as taking a lock. Infinite disables it.
    /// </summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time without traffic after which a connection with open calls is pinged. Members close connections that are pinged more often
    /// than every five seconds.
    /// </summary>
    public TimeSpan KeepAliveTime { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>True to ping connections without open calls too.</summary>
    public bool KeepAliveWithoutCalls { get; set; }

    /// <summary>The time to wait for the answer to a ping before the connection is considered lost.</summary>
    public TimeSpan KeepAliveTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum size of a message to send, in bytes.</summary>
    public int SendBytesMax { get; set; } = 2 * 1024 * 1024;

    /// <summary>The maximum size of a message to receive, in bytes.</summary>
    public int ReceiveBytesMax { get; set; } = int.MaxValue;

    /// <summary>
    /// True to let the code after an <c>await</c> of a call run on the thread that reads the connection, instead of the thread pool. That saves
    /// CPU time, but a caller that blocks there delays the answers of all others by up to 100 ms.
    /// </summary>
    public bool InlineContinuations { get; set; }

    /// <summary>Opens the connection to an endpoint (the argument) instead of a socket. For members in the same process.</summary>
    /// <remarks>The status of the cluster and of its archive then comes only from the endpoints, and not from other members' client URLs.</remarks>
    public Func<string, CancellationToken, ValueTask<Stream>>? Connect { get; set; }

    /// <summary>
    /// Called after each failed attempt of a call, whether or not another attempt follows. It runs on the thread of the call and must not
    /// throw or block.
    /// </summary>
    public Action<FailedAttempt>? AttemptFailed { get; set; }

    /// <summary>
    /// The clock for deadlines, pauses between attempts, lease renewals and lease expiry. Tests can replace it with a clock that they advance.
    /// A clock that is slower than the members' clocks reports a lost lease too late.
    /// </summary>
    public TimeProvider TimeProvider { get; set; } = TimeProvider.System;

    /// <summary>
    /// What the health check of <c>AddTenetClient</c> reports while the cluster does not answer. The default is <c>Unhealthy</c>, after the call timeout.
    /// Choose <c>Degraded</c> for a service that can work without the cluster: the check then waits at most half a second, and the status code stays 200.
    /// </summary>
    public HealthStatus HealthFailureStatus { get; set; } = HealthStatus.Unhealthy;

    /// <summary>The service registrations that these options come from.</summary>
    internal ClientRegistrations Registrations { get; } = new();

    /// <summary>Mistakes in the configuration that these options were read from.</summary>
    internal List<string> ConfigurationProblems { get; } = [];

    /// <summary>The keys of the configuration where endpoints are expected; null if the options do not come from one.</summary>
    internal string? EndpointsAreIn { get; set; }

    /// <summary>The section of the configuration that these options were read from; null if they do not come from one.</summary>
    internal string? Section { get; set; }

    /// <summary>Finds SRV records; null to ask the system's name servers.</summary>
    internal SrvRecords? SrvRecords { get; set; }

    /// <summary>True to let even a call without a deadline fail if the first login has no answer within <see cref="CallTimeout"/>, as etcdctl does.</summary>
    internal bool LimitsFirstLogin { get; set; }

    /// <summary>True to call the first endpoint that has shown a quorum, and not all in turn.</summary>
    internal bool OrdersEndpoints { get; set; }

    /// <summary>How long an open connection may stay silent after a probe; null for <see cref="DialTimeout"/>.</summary>
    internal TimeSpan? SilenceLimit { get; set; }

    /// <summary>True if <see cref="Endpoints"/> come from a member list, while the user has named only endpoints with TLS.</summary>
    internal bool KeepsLoginsSecret { get; set; }

    /// <summary>The files that <see cref="Tls"/> was made from, so that new connections read them again; null if there are none.</summary>
    internal ClientTls? TlsSource { get; set; }

    /// <summary>Says which endpoints are reached through a web proxy.</summary>
    internal Outgoing Outgoing { get; set; } = Outgoing.Direct;

    /// <summary>True if endpoints without TLS must not be used unless they were given.</summary>
    internal bool UsesTls => Tls is not null || HasTlsFiles || Endpoints.Any(static endpoint => endpoint.StartsWith("https:", StringComparison.OrdinalIgnoreCase));

    private bool HasTlsFiles => new[] { CertFile, KeyFile, TrustedCaFile, ServerName }.Any(static name => !string.IsNullOrEmpty(name));

    /// <summary>Throws if the options are invalid.</summary>
    /// <exception cref="ArgumentException">The options are invalid; the message lists the reasons.</exception>
    internal void Check()
    {
        string problems = string.Join("; ", Problems());
        if (problems.Length > 0)
            throw new ArgumentException(problems);
    }

    internal ChannelOptions ToChannelOptions(ILogger log)
    {
        ClientTls? files = HasTlsFiles ? new ClientTls(CertFile, KeyFile, TrustedCaFile, ServerName, log) : TlsSource;
        return new ChannelOptions
        {
            DialTimeout = DialTimeout,
            KeepAliveTime = KeepAliveTime,
            KeepAliveTimeout = KeepAliveTimeout,
            KeepAliveWithoutCalls = KeepAliveWithoutCalls,
            Tls = files?.Options ?? Tls,
            TlsFiles = files,
            KeepsLoginsSecret = KeepsLoginsSecret,
            Outgoing = Outgoing,
            SendBytesMax = SendBytesMax,
            ReceiveBytesMax = ReceiveBytesMax,
            Connect = Connect,
            InlineContinuations = InlineContinuations,
            Time = TimeProvider,
        };
    }

    private IEnumerable<string> OwnProblems()
    {
        if (Registrations.Problem is { } problem)
            yield return problem;
        foreach (string mistake in ConfigurationProblems)
            yield return mistake;
        if (!string.IsNullOrEmpty(DiscoverySrv) && Endpoints.Count > 0)
            yield return KeyOf(nameof(DiscoverySrv)) + "either Endpoints or DiscoverySrv is given, not both";
        if (string.IsNullOrEmpty(DiscoverySrv) && Endpoints.Count == 0)
            yield return "at least one endpoint is needed" + (EndpointsAreIn is null ? "" : $": set {EndpointsAreIn}");
        foreach (string endpoint in Endpoints)
        {
            if (!EndpointAddress.IsOne(endpoint, out string mistake))
                yield return (EndpointsAreIn is null ? "" : $"{EndpointsAreIn}: ") + mistake;
        }

        if (User is { Length: > 0 } && Password is null)
            yield return KeyOf(nameof(Password)) + "a user needs a password";
        if (User is { Length: > 0 } && Token is { Length: > 0 })
            yield return KeyOf(nameof(Token)) + "either a user or a token is given, not both";
        if (TlsProblem() is { } tls)
            yield return KeyOf(nameof(CertFile)) + tls;
        if (DialTimeout <= TimeSpan.Zero && DialTimeout != Timeout.InfiniteTimeSpan)
            yield return KeyOf(nameof(DialTimeout)) + "the dial timeout must be positive or infinite";
        if (CallTimeout <= TimeSpan.Zero && CallTimeout != Timeout.InfiniteTimeSpan)
            yield return KeyOf(nameof(CallTimeout)) + "the call timeout must be positive or infinite";
        if (AutoSyncInterval < TimeSpan.Zero)
            yield return KeyOf(nameof(AutoSyncInterval)) + "the interval for reading the member list must be positive, or zero for never";
        if (KeepAliveTime < TimeSpan.FromSeconds(1) && KeepAliveTime != Timeout.InfiniteTimeSpan)
            yield return KeyOf(nameof(KeepAliveTime)) + "the keep-alive time must be a second or more, or infinite";
        if (KeepAliveTimeout < TimeSpan.FromSeconds(1) && KeepAliveTimeout != Timeout.InfiniteTimeSpan)
            yield return KeyOf(nameof(KeepAliveTimeout)) + "the keep-alive timeout must be a second or more, or infinite";
        foreach (string name in TooLongTimes())
            yield return KeyOf(name) + $"{name} must be at most {DaysMax} days";
        if (SendBytesMax <= 0 || ReceiveBytesMax <= 0)
            yield return "message limits must be positive";
        if (TimeProvider is null)
            yield return "TimeProvider must not be null; the default is TimeProvider.System";
    }

    private IEnumerable<string> TooLongTimes()
    {
        (string Name, TimeSpan Value)[] times =
        [
            (nameof(DialTimeout), DialTimeout), (nameof(CallTimeout), CallTimeout), (nameof(AutoSyncInterval), AutoSyncInterval),
        ];
        return times.Where(static time => time.Value > TimeSpan.FromDays(DaysMax)).Select(static time => time.Name);
    }

    /// <summary>The start of a message about an option: its key in the configuration, if it may come from there.</summary>
    private string KeyOf(string option) => Section is null ? "" : $"{Section}:{option}: ";

    private string? TlsProblem()
    {
        if (!HasTlsFiles)
            return null;
        if (Tls is not null)
            return "either Tls or CertFile, KeyFile, TrustedCaFile and ServerName are given, not both";
        if (string.IsNullOrEmpty(CertFile) != string.IsNullOrEmpty(KeyFile))
            return "CertFile and KeyFile are given together or not at all";
        try
        {
            _ = new ClientTls(CertFile, KeyFile, TrustedCaFile, ServerName);
            return null;
        }
        catch (TrustException failure)
        {
            return $"CertFile, KeyFile or TrustedCaFile cannot be used: {(failure.IsMissingFile ? failure.InnerException! : failure).Message}";
        }
    }
}
