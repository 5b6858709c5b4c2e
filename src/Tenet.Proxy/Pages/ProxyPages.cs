using System.Buffers;
using System.Net.Sockets;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;
using Tenet.Rpc.Http;

namespace Tenet.Proxy.Pages;

/// <summary>Serves metrics and health of the servers, and those of the proxy itself.</summary>
internal sealed class ProxyPages(Upstream upstream, GrpcProxyOptions options, MetricRegistry metrics, ILog log)
{
    private const string ServerMetricsPath = "/metrics";

    /// <summary>The time limit for a server's health check.</summary>
    private static readonly TimeSpan ReadMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WatchMax = TimeSpan.FromSeconds(3);

    private static readonly ByteString Probe = ByteString.CopyFromUtf8("a");

    private readonly Counter _success = metrics.Counter("etcd_server_health_success", "Times that a health page found all well.");
    private readonly Counter _failures = metrics.Counter("etcd_server_health_failures", "Times that a health page found something unwell.");

    public IReadOnlyList<HttpEndpoint> All =>
    [
        new(ServerMetricsPath, ShowServerMetricsAsync),
        new("/health", request => AnswerHealthAsync(request, ReadProblemAsync)),
        new("/proxy/metrics", _ => new(ShowMetrics())),
        new("/proxy/health", request => AnswerHealthAsync(request, ProxyProblemAsync)),
    ];

    /// <summary>Gets a page for an address that strangers reach. The members give their metrics only to the proxy's certificate.</summary>
    public static HttpEndpoint ForStrangers(HttpEndpoint page) => page.Path == ServerMetricsPath
        ? page with { Answer = static _ => new(EndpointReply.Error(403, "This address asks for no certificate, so it does not show the members' metrics. Read them at --metrics-addr.")) }
        : page;

    /// <summary>A member names callers and keys to the proxy because of its certificate, which the reader of this page may lack.</summary>
    private static ReadOnlyMemory<byte> WithoutNames(ReadOnlySpan<byte> page)
    {
        ArrayBufferWriter<byte> kept = new(page.Length + 1);
        while (!page.IsEmpty)
        {
            int end = page.IndexOf((byte)'\n');
            ReadOnlySpan<byte> line = end < 0 ? page : page[..(end + 1)];
            if (!line.StartsWith("tenet_caller_"u8) && !line.StartsWith("tenet_prefix_"u8))
                kept.Write(line);
            page = page[line.Length..];
        }

        return kept.WrittenMemory;
    }

    private async ValueTask<EndpointReply> ShowServerMetricsAsync(EndpointRequest request)
    {
        try
        {
            ReadOnlyMemory<byte> page = await options.ServerMetrics(request.Cancellation);
            return new EndpointReply(200, "text/plain; version=0.0.4", options.MetricsNames ? page : WithoutNames(page.Span));
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException || (failure is OperationCanceledException && !request.Cancellation.IsCancellationRequested))
        {
            log.Warn("failed to read the metrics of an etcd server", new LogField("error", FailureText.Of(failure)));
            return EndpointReply.Error(500, "Internal server error");
        }
    }

    private EndpointReply ShowMetrics()
    {
        PooledBody page = new();
        metrics.WriteText(page);
        return new EndpointReply(200, MetricRegistry.ContentType, default) { Pooled = page };
    }

    private async ValueTask<EndpointReply> AnswerHealthAsync(EndpointRequest request, Func<CancellationToken, Task<string?>> problemAsync)
    {
        if (request.Method != "GET")
            return EndpointReply.MethodNotAllowed;
        string? reason = await problemAsync(request.Cancellation);
        string body = HealthText.Of(reason);
        if (reason is null)
        {
            _success.Increment();
            log.Debug("/health OK", new LogField("status-code", 200));
            return EndpointReply.Text(200, body);
        }

        _failures.Increment();
        log.Warn("/health error", new LogField("output", body), new LogField("status-code", 503));
        return EndpointReply.Error(503, body);
    }

    /// <summary>Gets the reason why the servers are unhealthy; null if they are healthy. "Permission denied" counts as healthy.</summary>
    private async Task<string?> ReadProblemAsync(CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(ReadMax);
        try
        {
            await upstream.CallAsync(KvMethods.Range, new RangeRequest { Key = Probe }, default, timeout.Token);
            return null;
        }
        catch (RefusalException refusal)
        {
            return refusal.Error.Code == StatusCode.PermissionDenied ? null : $"GET ERROR:{refusal.Message}";
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return "GET ERROR:context deadline exceeded";
        }
    }

    private async Task<string?> ProxyProblemAsync(CancellationToken cancellation)
    {
        if (options.AdvertiseClientUrl.Length == 0)
            return "no connection to proxy";
        if (await ReadProblemAsync(cancellation) is { } problem)
            return problem;
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(WatchMax);
        try
        {
            await using IDuplexCall<WatchRequest, WatchResponse> watch = upstream.Open(WatchMethods.Watch, default, timeout.Token);
            await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Probe } }, timeout.Token);
            return await watch.ReadAsync(timeout.Token) is null ? "WATCH TIMEOUT" : null;
        }
        catch (Exception failure) when (failure is CallException || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return "WATCH TIMEOUT";
        }
    }
}
