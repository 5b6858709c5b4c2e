using System.Net;

namespace Tenet.Interop.Tests.Transports;

/// <summary>
/// Every kind of route over every transport that has it, with authentication on. Each is used several times on one connection, with pauses, and with
/// bodies that are late or large.
/// </summary>
public sealed class RouteTests(RouteTests.Deployments deployments) : IClassFixture<RouteTests.Deployments>
{
    private static readonly Listener[] Member = [Listener.Clients, Listener.Gateway];

    private static readonly Route[] Table =
    [
        new("gRPC calls", Speaks.Grpc, [.. Member, Listener.GrpcProxy], static routes => routes.GrpcCallsAsync()),
        new("gRPC streams", Speaks.Grpc, [.. Member, Listener.GrpcProxy], static routes => routes.GrpcWatchAsync()),
        new("JSON calls", Speaks.Pages, [.. Member, Listener.ToolConsole], static routes => routes.JsonCallsAsync()),
        new("JSON streams", Speaks.Pages, [.. Member, Listener.ToolConsole], static routes => routes.JsonStreamsAsync()),
        new("WebSocket", Speaks.Http1, Member, static routes => routes.WebSocketAsync()),
        new("health", Speaks.Pages, [.. Member, Listener.Metrics], static routes => routes.HealthAsync()),
        new("metrics", Speaks.Pages, [.. Member, Listener.Metrics, Listener.GrpcProxy], static routes => routes.MetricsAsync()),
        new("the proxy's metrics", Speaks.Pages, [Listener.GrpcProxy], static routes => routes.ProxyMetricsAsync()),
        new("console", Speaks.Pages, [.. Member, Listener.ToolConsole], static routes => routes.ConsoleAsync()),
        new("peers' pages", Speaks.Http1, [Listener.Peers], static routes => routes.PeerPagesAsync()),
    ];

    private enum Speaks
    {
        /// <summary>HTTP/2.</summary>
        Grpc,

        /// <summary>HTTP/1.1, and with TLS also HTTP/2.</summary>
        Pages,

        Http1,
    }

    public static TheoryData<Transport, Listener, int> Rows()
    {
        TheoryData<Transport, Listener, int> rows = [];
        foreach (Transport transport in Enum.GetValues<Transport>())
        {
            foreach (Listener listener in Enum.GetValues<Listener>())
            {
                foreach (int http in Enumerable.Range(1, 2).Where(http => RoutesOf(transport, listener, http).Any()))
                    rows.Add(transport, listener, http);
            }
        }

        return rows;
    }

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Every_route_answers_each_request_of_a_kept_connection(Transport transport, Listener listener, int http)
    {
        Deployment deployment = await deployments.GetAsync(transport);
        string[] failures = await Task.WhenAll(RoutesOf(transport, listener, http).Select(async route =>
        {
            using KeptConnection connection = deployment.Connect(listener, http == 1 ? HttpVersion.Version11 : HttpVersion.Version20);
            Exception? failure = await Record.ExceptionAsync(() => route.Use(new Routes(deployment, connection)));
            return failure is null ? "" : $"{route.Name}: {failure}\n";
        }));
        Assert.True(string.Concat(failures).Length == 0, string.Concat(failures) + deployment.Log);
    }

    [Fact]
    public async Task A_watch_over_https_ends_when_its_client_disconnects()
    {
        await using Deployment deployment = new(Transport.Tls);
        await deployment.StartAsync();
        using KeptConnection metrics = deployment.Connect(Listener.Metrics, HttpVersion.Version11);
        Task WatchersAsync(int count) => Eventually.TrueAsync($"the member has {count} watchers", async _ =>
            (await metrics.GetAsync("/metrics")).Contains($"\netcd_debugging_mvcc_watcher_total {count}\n", StringComparison.Ordinal));

        using (KeptConnection watcher = deployment.Connect(Listener.Clients, HttpVersion.Version11))
        using (await watcher.OpenAsync("/v3/watch", """{"create_request": {"key": "YQ=="}}""", Body.Prompt))
            await WatchersAsync(1);
        await WatchersAsync(0);
    }

    private static IEnumerable<Route> RoutesOf(Transport transport, Listener listener, int http)
    {
        // The gateway and the tool's console reach members only over TCP.
        if (Deployment.IsUnix(transport) && listener is Listener.Gateway or Listener.ToolConsole)
            return [];
        bool negotiatesHttp2 = Deployment.HasTls(transport) && listener != Listener.ToolConsole;
        return Table.Where(route => route.At.Contains(listener)).Where(route => route.Speaks switch
        {
            Speaks.Grpc => http == 2,
            Speaks.Pages => http == 1 || negotiatesHttp2,
            _ => http == 1,
        });
    }

    /// <summary>One deployment for each transport, started when its first row runs.</summary>
    public sealed class Deployments : IAsyncLifetime
    {
        private readonly Dictionary<Transport, (Deployment Deployment, Task Started)> _all = [];

        public Task InitializeAsync() => Task.CompletedTask;

        public async Task DisposeAsync()
        {
            foreach ((Deployment deployment, _) in _all.Values)
                await deployment.DisposeAsync();
        }

        internal async Task<Deployment> GetAsync(Transport transport)
        {
            if (!_all.TryGetValue(transport, out (Deployment Deployment, Task Started) known))
            {
                Deployment deployment = new(transport);
                _all[transport] = known = (deployment, deployment.StartAsync());
            }

            await known.Started;
            return known.Deployment;
        }
    }

    private sealed record Route(string Name, Speaks Speaks, Listener[] At, Func<Routes, Task> Use);
}
