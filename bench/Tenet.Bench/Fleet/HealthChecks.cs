using System.Net;
using System.Net.Http.Headers;
using Tenet.Bench.Kubernetes;

namespace Tenet.Bench.Fleet;

/// <summary>Asks the first member's client port for its health every second, by HTTP and by gRPC, each time on a new connection.</summary>
internal sealed class HealthChecks(TlsCluster cluster)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the percentage of checks that said "healthy" in time.</summary>
    public async Task<double> RunAsync(CancellationToken stop)
    {
        List<Task<bool>> checks = [];
        while (!stop.IsCancellationRequested)
        {
            checks.Add(CheckAsync(PageAsync));
            checks.Add(CheckAsync(CallAsync));
            await Task.Delay(1000, CancellationToken.None);
        }

        return (await Task.WhenAll(checks)).Average(static isHealthy => isHealthy ? 100.0 : 0);
    }

    private async Task<bool> PageAsync(HttpClient http)
    {
        using HttpResponseMessage response = await http.GetAsync(new Uri(cluster.ClientUrls[0] + "/health"));
        return response.IsSuccessStatusCode;
    }

    private async Task<bool> CallAsync(HttpClient http)
    {
        (http.DefaultRequestVersion, http.DefaultVersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        using ByteArrayContent request = new(new byte[5]);
        request.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        using HttpResponseMessage response = await http.PostAsync(new Uri(cluster.ClientUrls[0] + "/grpc.health.v1.Health/Check"), request);
        return await response.Content.ReadAsByteArrayAsync() is [.., 8, 1]; // SERVING
    }

    private async Task<bool> CheckAsync(Func<HttpClient, Task<bool>> ask)
    {
        using SocketsHttpHandler handler = new() { SslOptions = cluster.ClientFiles.ClientOptions(), UseProxy = false };
        handler.SslOptions.ApplicationProtocols = null;
        using HttpClient http = new(handler) { Timeout = RequestTimeout };
        try
        {
            return await ask(http);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
