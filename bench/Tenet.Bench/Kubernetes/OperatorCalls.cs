using System.Net;
using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Kubernetes;

/// <summary>Calls beside the load, to one member of a cluster. A refusal fails the run.</summary>
internal sealed class OperatorCalls(TlsCluster cluster, int member = 0) : IDisposable
{
    private const int PrefixBytes = 5;

    private readonly HttpClient _http = new(new SocketsHttpHandler { SslOptions = cluster.ClientFiles.ClientOptions(), UseProxy = false })
    {
        DefaultRequestVersion = HttpVersion.Version20,
        Timeout = TimeSpan.FromMinutes(30),
    };

    /// <returns>The encoded answer.</returns>
    public async Task<byte[]> CallAsync(string path, IMessage request)
    {
        using ByteArrayContent content = new(Requests.Frame(request));
        content.Headers.ContentType = new("application/grpc");
        using HttpResponseMessage response = await _http.PostAsync(new Uri(cluster.ClientUrls[member] + path), content);
        byte[] frame = await response.Content.ReadAsByteArrayAsync();
        if (!response.IsSuccessStatusCode || frame.Length < PrefixBytes)
            throw new InvalidOperationException($"{path} was refused: {response}");
        return frame[PrefixBytes..];
    }

    /// <summary>Compacts, and waits until the history is removed from this member's database.</summary>
    public Task CompactAsync(long revision) => CallAsync("/etcdserverpb.KV/Compact", new CompactionRequest { Revision = revision, Physical = true });

    public async Task<StatusResponse> StatusAsync() => StatusResponse.Parser.ParseFrom(await CallAsync("/etcdserverpb.Maintenance/Status", new StatusRequest()));

    public void Dispose() => _http.Dispose();
}
