using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;

namespace Tenet.Interop.Tests.Transports;

/// <summary>A client with exactly one connection. A request fails if it would need another one, so a server cannot hide a fault by closing.</summary>
internal sealed class KeptConnection : IDisposable
{
    /// <summary>Long enough for the server to wait for input again. No test depends on its length.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(30);

    private readonly HttpClient _http;
    private readonly Version _version;
    private int _connections;

    /// <param name="address">Where the server listens.</param>
    /// <param name="tls">Null without TLS.</param>
    /// <param name="version">The version of HTTP.</param>
    public KeptConnection(EndPoint address, SslClientAuthenticationOptions? tls, Version version)
    {
        _version = version;
        SocketsHttpHandler handler = new()
        {
            UseProxy = false,
            MaxConnectionsPerServer = 1,
            AutomaticDecompression = DecompressionMethods.GZip,
            SslOptions = tls ?? new SslClientAuthenticationOptions(),
            ConnectCallback = (_, cancellation) => ConnectAsync(address, cancellation),
        };
        int port = address is IPEndPoint tcp ? tcp.Port : 2379;
        _http = new HttpClient(handler) { BaseAddress = new Uri($"{(tls is null ? "http" : "https")}://127.0.0.1:{port}"), Timeout = Eventually.Limit };
    }

    /// <summary>The token that calls carry, or null.</summary>
    public string? Token { get; set; }

    /// <summary>True to mark calls as the console's page does.</summary>
    public bool IsConsolePage { get; set; }

    /// <summary>What precedes the path of each page and JSON call.</summary>
    public string Root { get; init; } = "";

    /// <summary>Gets a page, which must exist.</summary>
    public async Task<string> GetAsync(string path, string accept = "*/*")
    {
        using HttpRequestMessage request = Request(HttpMethod.Get, path, null);
        request.Headers.Add("Accept", accept);
        using HttpResponseMessage response = await SendAsync(request);
        return await response.Content.ReadAsStringAsync().WaitAsync(Eventually.Limit);
    }

    /// <summary>Sends JSON and reads the whole answer.</summary>
    public async Task<JsonNode> CallAsync(string path, object message, Body body = Body.Prompt, HttpMethod? method = null)
    {
        using HttpResponseMessage response = await OpenAsync(path, JsonSerializer.Serialize(message), body, method);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync().WaitAsync(Eventually.Limit))!;
    }

    /// <summary>Sends JSON, and returns when the answer's headers are there.</summary>
    public async Task<HttpResponseMessage> OpenAsync(string path, string json, Body body, HttpMethod? method = null)
    {
        using HttpRequestMessage request = Request(method ?? HttpMethod.Post, path, Content(Encoding.UTF8.GetBytes(json), body));
        if (IsConsolePage)
            request.Headers.Add("Tenet-Console", "1");
        if (Token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", Token);
        return await SendAsync(request);
    }

    /// <summary>Makes a gRPC call that must succeed.</summary>
    public async Task<T> GrpcAsync<T>(string method, IMessage message, Body body)
        where T : IMessage<T>, new()
    {
        using HttpRequestMessage request = GrpcClient.Request(method, Content(GrpcClient.Frame(message), body), ("token", Token!));
        using HttpResponseMessage response = await _http.SendAsync(request);
        byte[] answer = await response.Content.ReadAsByteArrayAsync();
        Assert.Equal((0, ""), GrpcClient.StatusOf(response));
        T read = new();
        read.MergeFrom(answer.AsSpan(5));
        return read;
    }

    /// <summary>Opens a duplex gRPC call.</summary>
    public async Task<GrpcStream> OpenGrpcAsync(string method)
    {
        GrpcClient.OpenContent content = new();
        HttpRequestMessage request = GrpcClient.Request(method, content, ("token", Token!));
        Task<HttpResponseMessage> response = _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return new GrpcStream(request, content, await content.Stream.Task.WaitAsync(Eventually.Limit), response);
    }

    /// <summary>Turns the connection into a WebSocket.</summary>
    public async Task<ClientWebSocket> UpgradeAsync(string path)
    {
        ClientWebSocket socket = new();
        socket.Options.SetRequestHeader("Cookie", $"token={Token}");
        UriBuilder uri = new(_http.BaseAddress!) { Scheme = _http.BaseAddress!.Scheme == "https" ? "wss" : "ws", Path = path };
        await socket.ConnectAsync(uri.Uri, _http, CancellationToken.None).WaitAsync(Eventually.Limit);
        return socket;
    }

    public void Dispose() => _http.Dispose();

    private static HttpContent Content(byte[] bytes, Body body) => body == Body.Late ? new LateContent(bytes) : new ByteArrayContent(bytes);

    private HttpRequestMessage Request(HttpMethod method, string path, HttpContent? content) =>
        new(method, Root + path) { Version = _version, VersionPolicy = HttpVersionPolicy.RequestVersionExact, Content = content };

    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request)
    {
        HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        if (!response.IsSuccessStatusCode)
            Assert.Fail($"{request.RequestUri}: {(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}");
        Assert.Equal(_version, response.Version);
        return response;
    }

    private async ValueTask<Stream> ConnectAsync(EndPoint address, CancellationToken cancellation)
    {
        if (Interlocked.Increment(ref _connections) > 1)
            throw new InvalidOperationException("the server did not keep the connection");
        Socket socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        if (address is IPEndPoint)
            socket.NoDelay = true;
        await socket.ConnectAsync(address, cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private sealed class LateContent(byte[] bytes) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            foreach (byte[] half in bytes.Chunk(bytes.Length / 2 + 1))
            {
                await stream.FlushAsync();
                await Task.Delay(Pause);
                await stream.WriteAsync(half);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
