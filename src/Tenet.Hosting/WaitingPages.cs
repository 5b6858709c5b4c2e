using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Rpc;
using Tenet.Rpc.Http;
using Tenet.Transport.Tls;

namespace Tenet.Hosting;

/// <summary>
/// The health pages of a member that reads its data, or waits for its disk or its cluster. The process is alive, and a restart would not help: it would
/// begin the wait again. So they are served at every address that has them once the member runs.
/// </summary>
internal sealed class WaitingPages(ClientListeners listeners) : IAsyncDisposable
{
    /// <summary>
    /// Scripts take an open client port for a member that serves, so it stays closed during a usual start. A liveness probe allows much more than this.
    /// </summary>
    public static readonly TimeSpan UsualStart = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task<GrpcServer?> _atClientUrls = Task.FromResult<GrpcServer?>(null);
    private volatile string _reason = "the member starts";

    private IReadOnlyList<HttpEndpoint> All =>
    [
        new("/livez", Alive),
        new("/livez/serializable_read", Alive),
        new("/health", request => new(Health(request))),
        new("/readyz", _ => new(EndpointReply.Error(503, $"[-]start failed: {_reason}"))),
    ];

    /// <summary>Answers at all addresses for a time between two starts.</summary>
    public static async Task PauseAsync(TenetOptions options, string reason, TimeSpan time, CancellationToken cancellation)
    {
        using TrustMetrics trust = new(new MetricRegistry());
        await using WaitingPages pages = new(ClientListeners.Plan(options, trust, audit: null, NoLog.Instance));
        pages.Say(reason);
        pages.OpenClientUrls(TimeSpan.Zero);
        await using GrpcServer? metrics = await pages.OpenMetricsUrlsAsync(cancellation);
        await Task.Delay(time, cancellation);
    }

    public void Say(string reason) => _reason = reason;

    /// <summary>The caller ends this server, because the member has metrics before it serves clients.</summary>
    public Task<GrpcServer?> OpenMetricsUrlsAsync(CancellationToken cancellation) => listeners.ServeMetricsAsync(_ => All, NoLog.Instance, cancellation);

    public void OpenClientUrls(TimeSpan after) => _atClientUrls = OpenAsync(after);

    /// <summary>Frees the client URLs. It may be called again.</summary>
    public async ValueTask DisposeAsync()
    {
        _ended.TrySetResult();
        if (await _atClientUrls is { } server)
            await server.DisposeAsync();
    }

    private static ValueTask<EndpointReply> Alive(EndpointRequest request) => new(EndpointReply.Text(200, "ok\n"));

    private async Task<GrpcServer?> OpenAsync(TimeSpan after)
    {
        await _ended.Task.WaitAsync(after).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            return _ended.Task.IsCompleted ? null : await listeners.ServeOnlyAsync(All);
        }
        catch (IOException)
        {
            // An address that cannot be bound is reported when the member binds it.
            return null;
        }
    }

    /// <summary>The serializable form is the liveness probe of older manifests.</summary>
    private EndpointReply Health(EndpointRequest request) =>
        request.QueryValues("serializable") is ["true", ..] ? EndpointReply.Text(200, HealthText.Of(null)) : EndpointReply.Error(503, HealthText.Of(_reason));
}
