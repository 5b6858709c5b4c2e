using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Cluster;

/// <summary>Single calls to one member, outside of any load.</summary>
/// <param name="port">Where it serves clients.</param>
/// <param name="token">The auth token; empty for anonymous calls.</param>
internal sealed class MemberCalls(int port, string token = "") : IDisposable
{
    private const int PrefixBytes = 5;

    private readonly HttpClient _http = new(new SocketsHttpHandler { EnableMultipleHttp2Connections = false, ConnectTimeout = TimeSpan.FromSeconds(1) })
    {
        BaseAddress = new Uri(BenchServer.Url(port)),
        DefaultRequestVersion = HttpVersion.Version20,
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        Timeout = Timeout.InfiniteTimeSpan,
    };

    public void Dispose() => _http.Dispose();

    public Task<StatusResponse?> StatusAsync(TimeSpan timeout) =>
        CallAsync("/etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser, timeout);

    /// <summary>Whether a put is acknowledged.</summary>
    public async Task<bool> TryPutAsync(string key, TimeSpan timeout, string value = "")
    {
        PutRequest request = new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
        return await CallAsync("/etcdserverpb.KV/Put", request, PutResponse.Parser, timeout) is not null;
    }

    /// <summary>Whether the member says that its database is defragmented.</summary>
    public async Task<bool> TryDefragmentAsync(TimeSpan timeout) =>
        await CallAsync("/etcdserverpb.Maintenance/Defragment", new DefragmentRequest(), DefragmentResponse.Parser, timeout) is not null;

    /// <summary>Compacts all history, and waits until it is removed from the database.</summary>
    public async Task CompactAsync()
    {
        TimeSpan timeout = TimeSpan.FromMinutes(10);
        StatusResponse status = await StatusAsync(timeout) ?? throw new InvalidOperationException("the member did not tell its revision");
        CompactionRequest request = new() { Revision = status.Header.Revision, Physical = true };
        if (await CallAsync("/etcdserverpb.KV/Compact", request, CompactionResponse.Parser, timeout) is null)
            throw new InvalidOperationException($"the member did not compact to revision {request.Revision}");
    }

    /// <returns>The answer; null if there was none, or if it was an error.</returns>
    public async Task<T?> CallAsync<T>(string path, IMessage request, MessageParser<T> parser, TimeSpan timeout)
        where T : class, IMessage<T>
    {
        byte[] frame = new byte[PrefixBytes + request.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - PrefixBytes);
        request.WriteTo(frame.AsSpan(PrefixBytes));
        using HttpRequestMessage message = new(HttpMethod.Post, path)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(frame) { Headers = { ContentType = new("application/grpc") } },
        };
        message.Headers.TE.Add(new("trailers"));
        if (token.Length > 0)
            message.Headers.Add("token", token);
        using CancellationTokenSource limit = new(timeout);
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(message, limit.Token);
            byte[] body = await response.Content.ReadAsByteArrayAsync(limit.Token);
            return body.Length >= PrefixBytes ? parser.ParseFrom(body.AsSpan(PrefixBytes)) : null;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }
}
