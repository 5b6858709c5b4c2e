using System.Net;
using Google.Protobuf;

namespace Tenet.Bench.Kubernetes;

/// <summary>Calls beside the load, to the first member of a cluster. A refusal fails the run.</summary>
internal sealed class OperatorCalls(TlsCluster cluster) : IDisposable
{
    private const int PrefixBytes = 5;

    private readonly HttpClient _http = new(new SocketsHttpHandler { SslOptions = cluster.ClientFiles.ClientOptions(), UseProxy = false }) { DefaultRequestVersion = HttpVersion.Version20 };

    /// <returns>The encoded answer.</returns>
    public async Task<byte[]> CallAsync(string path, IMessage request)
    {
        using ByteArrayContent content = new(Requests.Frame(request));
        content.Headers.ContentType = new("application/grpc");
        using HttpResponseMessage response = await _http.PostAsync(new Uri(cluster.ClientUrls[0] + path), content);
        byte[] frame = await response.Content.ReadAsByteArrayAsync();
        if (!response.IsSuccessStatusCode || frame.Length < PrefixBytes)
            throw new InvalidOperationException($"{path} was refused: {response}");
        return frame[PrefixBytes..];
    }

    public void Dispose() => _http.Dispose();
}
