using System.Net;
using System.Net.Sockets;
using Tenet.Client.Discovery;
using Tenet.Foundation.Files;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Randomness;
using Tenet.Hosting.Discovery;
using Tenet.Peer;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc;
using Tenet.Rpc.Health;
using Tenet.Rpc.Http;
using Tenet.Rpc.Reflection;
using Tenet.Server;
using Tenet.Server.Features.Audit;
using Tenet.Server.Services;
using Tenet.Transport.InProcess;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;
using Tenet.WebConsole;

namespace Tenet.Hosting;

/// <summary>One life of a member with its listeners, from a start to the next stop. <see cref="MemberSupervisor"/> begins another one if the member heals.</summary>
internal sealed class MemberRun : IAsyncDisposable
{
    /// <summary>The time that calls in progress get to finish when the member stops.</summary>
    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(2);

    /// <summary>The size that etcd's receive limit adds to the largest request for protocol overhead.</summary>
    private const int RequestOverheadBytes = 512 * 1024;

    private readonly TenetOptions _options;
    private readonly ILog _log;
    private readonly GrpcServer _server;
    private readonly GrpcServer? _metricsServer;
    private readonly MemberMeter _meter;
    private readonly PeerNetwork _peers;
    private readonly Lock _lock = new();
    private ConsoleAtMember? _console;
    private TrustMetrics? _trust;
    private Task? _stop;

    private MemberRun(
        TenetOptions options,
        ILog log,
        Member member,
        MetricRegistry metrics,
        MemberMeter meter,
        PeerNetwork peers,
        GrpcServer? metricsServer,
        GrpcServer server,
        MemberPages pages,
        InProcessHost host)
    {
        _metricsServer = metricsServer;
        Host = host;
        Pages = pages;
        _meter = meter;
        // The last listener is for callers within the process and has no address that others can use.
        Urls = [.. server.Urls.SkipLast(1), .. metricsServer?.Urls ?? []];
        _options = options;
        _log = log;
        _peers = peers;
        _server = server;
        Member = member;
        Metrics = metrics;
    }

    public Member Member { get; }

    public MetricRegistry Metrics { get; }

    public MemberPages Pages { get; }

    /// <summary>Where in-process connections go.</summary>
    public InProcessHost Host { get; }

    public IReadOnlyList<string> Urls { get; }

    public IReadOnlyList<string> PeerUrls => _peers.Urls;

    /// <summary>Recovers the member's data, waits until it can serve, and accepts connections of clients.</summary>
    /// <remarks>The client URLs answer probes from <c>silence</c> on.</remarks>
    public static async Task<MemberRun> StartAsync(TenetOptions options, ILog log, AuditLog? audit, TimeSpan healingFor, TimeSpan silence, CancellationToken cancellation)
    {
        options = options.Complete();
        IFileSystem files = options.Files ?? OsFileSystem.Instance;
        RefuseUnusablePeerUrls(options);
        // Listeners come first: if an address is in use, the member's data stays as it was. Only self-signed certificates are written before.
        log.Info("configuring peer listeners", new LogField("listen-peer-urls", Texts(options.ListenPeerUrls)));
        MetricRegistry metrics = new();
        MemberMeter meter = new(options.Name, metrics);
        ProcessMetrics.Register(metrics);
        ShowFeatureGates(options, metrics);
        TrustMetrics trust = new(metrics);
        PeerNetwork? peers = null;
        Member? member = null;
        GrpcServer? metricsServer = null;
        ConsoleAtMember? console = null;
        try
        {
            peers = await PeerNetwork.OpenAsync(options, metrics, trust, audit, log, cancellation);
            log.Info("configuring client listeners", new LogField("listen-client-urls", Texts(options.ListenClientUrls)));
            ClientListeners plan = ClientListeners.Plan(options, trust, audit, log);
            foreach (EtcdUrl url in options.ListenClientUrls.Concat(options.ListenClientHttpUrls).Concat(options.ListenMetricsUrls))
                RefuseTakenAddress(url, options.SocketReuse);
            StartLines.Announce(options, files, peers.LocalAddress, log);
            using EtcdDiscoveryClient? discovery = options.DiscoveryEndpoints.Count > 0
                ? ListenerTls.Start(() => new EtcdDiscoveryClient(options, log))
                : null;
            await using WaitingPages waiting = new(plan);
            waiting.OpenClientUrls(silence);
            member = await StartMemberAsync(options, waiting, audit, new MemberEnvironment
            {
                Files = files,
                Log = log,
                Sinks = [.. (log as IQueuedLog)?.Outputs ?? [], HostCalls.Meters.Health, HostCalls.Traces.Health, peers.Transport.Addresses.Health, .. options.Sinks],
                Metrics = metrics,
                Peers = peers.Transport,
                Archive = options.Archive,
                Discovery = discovery,
                Services = options.Member.DiscoverySrv.Length > 0 ? new DnsSrvResolver(SrvRecords.OfSystem()) : null,
                Random = new SeededRandom(unchecked((ulong)Random.Shared.NextInt64())),
                StartCancellation = cancellation,
                HealingFor = healingFor,
                ListensForPeers = options.ListenPeerUrls.Count > 0,
                WalSegmentBytes = FilesInMemory.SegmentBytesOf(options, files),
                KeepsTimes = true,
                Plan = options.Plan,
                Machine = options.Machine?.Secrets,
            });
            member.Findings.Add(new TlsRules(trust, TimeProvider.System, hasOwnCa: options.Machine is not null));
            member.Reports.Settings = options.ShownSettings;
            options.Machine?.Attach(member);
            StartLines.ServingPeers(peers.Urls, log);
            MemberPages pages = new(new MemberHealth(member), new MemberVersions(member), metrics, log, new DebugVariables(member).ReadAsync);
            MetricsNames names = new(options, plan.DemandsCertificates, member.Engine.Requests.Access);
            metricsServer = await plan.ServeMetricsAsync(url => names.AtMetricsUrl(ClientListeners.Limited(pages.ForMetrics), url), log, cancellation);
            StartLines.Serving(options, member, log);
            waiting.Say("the member waits for its cluster");
            await WaitUntilReadyAsync(member, cancellation);
            InProcessHost host = options.Host ?? new InProcessNetwork().AddHost(TenetOptions.OwnAddress);
            console = options.Console == ConsoleMode.Off || !options.JsonGateway
                ? null
                : new ConsoleAtMember(options.Console, options.ClusterName, member, metrics, plan, options.PeerTls.TrustedCaFile, log)
                {
                    RequestBytesMax = options.Member.MaxRequestBytes,
                    OwnUrls = options.Member.AdvertiseClientUrls,
                };
            await waiting.DisposeAsync();
            GrpcServer server = await GrpcServer.StartAsync(ServerOptions(options, plan, member, pages, names, console, host, metrics, log), cancellation);
            peers.ServeGrpc(server.Serving(PeerPortMethods.Of(member)));
            plan.Announce(server.Urls, log);
            return new MemberRun(options, log, member, metrics, meter, peers, metricsServer, server, pages, host) { _console = console, _trust = trust };
        }
        catch
        {
            console?.Dispose();
            if (metricsServer is not null)
                await metricsServer.DisposeAsync();
            if (member is not null)
                await member.DisposeAsync();
            if (peers is not null)
                await peers.DisposeAsync();
            trust.Dispose();
            meter.Dispose();
            throw;
        }
    }

    /// <summary>Closes the listeners, then stops the member. Further calls wait for the first one.</summary>
    /// <param name="cutOff">True if the member was killed, and has neither disk nor network.</param>
    public Task StopAsync(bool cutOff)
    {
        lock (_lock)
            return _stop ??= StopOnceAsync(cutOff);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync(cutOff: false);

    private static async Task<Member> StartMemberAsync(TenetOptions options, WaitingPages pages, AuditLog? audit, MemberEnvironment environment)
    {
        await using GrpcServer? waiting = await pages.OpenMetricsUrlsAsync(environment.StartCancellation);
        return await Member.StartAsync(options.Member, environment with { Waits = pages.Say }, new MemberFeatures { Audit = audit });
    }

    private async Task StopOnceAsync(bool cutOff)
    {
        Member.AnnounceStop();
        if (!cutOff && Member.Planner is { } planner)
            await planner.AwaitShrinkingAsync();

        // A killed member cannot send responses, so its calls do not have to finish first.
        if (cutOff)
            await Member.StopAsync(handOver: false);
        await _server.StopAsync(cutOff ? TimeSpan.Zero : StopGrace);
        _console?.Dispose();
        if (_metricsServer is not null)
            await _metricsServer.DisposeAsync();
        await Member.StopAsync();
        // Last, because a leader transfers its leadership to a peer while it stops.
        await _peers.DisposeAsync();
        _trust?.Dispose();
        _meter.Dispose();
        _log.Debug("member and listeners are closed", new LogField("name", _options.Member.Name));
    }

    private static async Task WaitUntilReadyAsync(Member member, CancellationToken cancellation)
    {
        Task first = await Task.WhenAny(member.Ready, member.Failure).WaitAsync(cancellation);
        if (first == member.Failure)
            throw new MemberStartException(await member.Failure) { HealsOnNextStart = member.HealsOnNextStart, WasRemoved = member.WasRemoved };
        await member.Ready;
    }

    private static GrpcServerOptions ServerOptions(
        TenetOptions options, ClientListeners plan, Member member, MemberPages pages, MetricsNames names, ConsoleAtMember? console, InProcessHost host, MetricRegistry metrics, ILog log)
    {
        HealthService health = new(_ =>
        {
            if (member.Status.IsLearner)
                throw EtcdErrors.NotSupportedForLearner.ToException();
        });
        member.Maintenance.ServingChanged = health.SetServing;
        log.Info("grpc service status changed", new LogField("service", ""), new LogField("status", "SERVING"));
        Method[] methods = [.. ServiceMethods.All(member), .. health.Methods.Select(member.Gate.Limited)];
        if (options.GrpcReflection)
            methods = [.. methods, .. new ReflectionService(methods).Methods.Select(member.Gate.Limited)];
        bool httpApart = options.ListenClientHttpUrls.Count > 0;
        HttpAccess access = plan.Access(log) with
        {
            NamesAreUsers = options.Member.ClientCertAuth && options.JsonGateway ? () => member.AuthenticationIsOn : null,
            ActsAsCertificate = options.ClientCertGatewayIdentity ? static (headers, path) => !ConsoleAtMember.MayHaveSent(headers, path) : null,
            CallingPages = ConsoleSite.Undo,
        };
        IReadOnlyList<HttpEndpoint> forClients = names.AtClientUrl(ClientListeners.Limited(options.EnablePprof ? [.. pages.ForClients, .. ProfilePages.All] : pages.ForClients));
        return new GrpcServerOptions
        {
            Listeners =
            [
                .. plan.Listeners(
                clients: listener => listener with
                {
                    Endpoints = httpApart ? [] : forClients,
                    Gateway = options.JsonGateway && !httpApart,
                    Access = access,
                    Console = httpApart || console is null ? null : console.AnswerAsync,
                },
                http: listener => listener with { Grpc = false, Endpoints = forClients, Gateway = options.JsonGateway, Access = access, Console = console is null ? null : console.AnswerAsync }),
                new RpcListener(TenetOptions.ClientUrl(host.Address)) { Host = host, Endpoints = pages.ForClients, Gateway = options.JsonGateway },
            ],
            Methods = methods,
            Usage = member.Engine.Usage,
            Metrics = metrics,
            ExtensiveMetrics = options.ExtensiveMetrics,
            Log = log,
            ReceiveBytesMax = (int)Math.Min(int.MaxValue, (long)options.Member.MaxRequestBytes + RequestOverheadBytes),
            ConcurrentStreamsMax = options.MaxConcurrentStreams,
            SocketReuse = options.SocketReuse,
            KeepAliveMinTime = options.KeepAliveMinTime,
            KeepAliveInterval = options.KeepAliveInterval,
            KeepAliveTimeout = options.KeepAliveTimeout,
        };
    }

    private static void ShowFeatureGates(TenetOptions options, MetricRegistry metrics)
    {
        MetricFamily<Gauge> gates = metrics.Gauges("etcd_server_feature_enabled", "1 if the feature gate is enabled, 0 if it is disabled.", "name", "stage");
        foreach (FeatureGate gate in options.FeatureGates)
            gates.With(gate.Name, gate.Stage).Set(gate.Enabled ? 1 : 0);
    }

    /// <summary>Refuses a member that others cannot reach or that cannot reach them.</summary>
    private static void RefuseUnusablePeerUrls(TenetOptions options)
    {
        foreach (string url in options.Member.AdvertisePeerUrls.Concat(options.Member.InitialCluster.SelectMany(static member => member.PeerUrls)))
        {
            if (!PeerTransport.CanDial(url))
                throw new MemberStartException($"peer URL {url} cannot be dialled");
        }
    }

    /// <exception cref="IOException">Something listens there.</exception>
    public static void RefuseTakenAddress(EtcdUrl url, SocketReuse reuse)
    {
        if (url.IsSocketFile || url.PortNumber() is not { } port || port == 0)
            return;
        IPAddress address = url.Host == "localhost" ? IPAddress.Loopback : IPAddress.Parse(url.Host);
        try
        {
            using Socket probe = ListenSocket.Bind(new IPEndPoint(address, port), reuse);
        }
        catch (SocketException problem)
        {
            string reason = problem.SocketErrorCode == SocketError.AddressAlreadyInUse ? "address already in use" : problem.Message;
            throw new IOException($"listen tcp {url.Address}: bind: {reason}", problem);
        }
    }

    private static string[] Texts(IReadOnlyList<EtcdUrl> urls) => [.. urls.Select(url => url.Text)];
}
