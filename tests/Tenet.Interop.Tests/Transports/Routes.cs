using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Transports;

/// <summary>Every kind of route, as a check that uses it several times on one connection.</summary>
/// <param name="deployment">The programs. Events for watches are written on other connections.</param>
/// <param name="connection">The connection.</param>
internal sealed class Routes(Deployment deployment, KeptConnection connection)
{
    /// <summary>A prompt request follows each other kind, because a fault often shows only in the next request.</summary>
    private static readonly Body[] Bodies = [Body.Prompt, Body.Prompt, Body.Late, Body.Large, Body.Prompt];

    private readonly byte[] _key = Guid.NewGuid().ToByteArray();

    public Task GrpcCallsAsync() => ForEachBodyAsync(async body =>
    {
        ByteString value = ByteString.CopyFrom(Value(body));
        await connection.GrpcAsync<PutResponse>("/etcdserverpb.KV/Put", new PutRequest { Key = ByteString.CopyFrom(_key), Value = value }, body);
        RangeResponse range = await connection.GrpcAsync<RangeResponse>("/etcdserverpb.KV/Range", new RangeRequest { Key = ByteString.CopyFrom(_key) }, body);
        Assert.Equal(value, Assert.Single(range.Kvs).Value);
    });

    public async Task GrpcWatchAsync()
    {
        using GrpcStream watch = await connection.OpenGrpcAsync("/etcdserverpb.Watch/Watch");
        await Task.Delay(KeptConnection.Pause);
        await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFrom(_key), StartRevision = 1 } });
        Assert.True((await watch.ReadAsync<WatchResponse>())?.Created);
        await ExpectEventsAsync(async () => Assert.Single((await watch.ReadAsync<WatchResponse>())!.Events).Kv.Value.ToByteArray());
    }

    public Task JsonCallsAsync() => ForEachBodyAsync(async body =>
    {
        byte[] value = Value(body);
        await connection.CallAsync("/v3/kv/put", new { key = _key, value }, body);
        JsonNode range = await connection.CallAsync("/v3/kv/range", new { key = _key }, body);
        Assert.Equal(Convert.ToBase64String(value), (string?)range["kvs"]![0]!["value"]);
    });

    /// <summary>Streams that end, so that the connection is used again; then one that does not.</summary>
    public async Task JsonStreamsAsync()
    {
        string lease = (string)(await connection.CallAsync("/v3/lease/grant", new { TTL = 600 }))["ID"]!;
        await ForEachBodyAsync(async body =>
        {
            string padding = body == Body.Large ? new string(' ', 200_000) : "";
            string renewals = string.Concat(Enumerable.Repeat($$"""{"ID": {{padding}}"{{lease}}"}""" + "\n", 3));
            using HttpResponseMessage answer = await connection.OpenAsync("/v3/lease/keepalive", renewals, body);
            string[] lines = (await answer.Content.ReadAsStringAsync().WaitAsync(Eventually.Limit)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            Assert.Equal(["600", "600", "600"], lines.Select(static line => (string?)JsonNode.Parse(line)!["result"]!["TTL"]));
        });

        using HttpResponseMessage watch = await connection.OpenAsync("/v3/watch", WatchJson(), Body.Late);
        using StreamReader events = new(await watch.Content.ReadAsStreamAsync());
        await ExpectJsonEventsAsync(async () => JsonNode.Parse((await events.ReadLineAsync())!)!);
    }

    public async Task WebSocketAsync()
    {
        await connection.GetAsync("/version");
        await Task.Delay(KeptConnection.Pause);
        using ClientWebSocket socket = await connection.UpgradeAsync("/v3/watch");
        await Task.Delay(KeptConnection.Pause);
        await socket.SendAsync(System.Text.Encoding.UTF8.GetBytes(WatchJson()), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        await ExpectJsonEventsAsync(async () =>
        {
            using MemoryStream message = new();
            await WebSocketStream.CreateReadableMessageStream(socket).CopyToAsync(message);
            return JsonNode.Parse(message.ToArray())!;
        });
    }

    public Task HealthAsync() => ExpectPagesAsync(("/health", "\"health\":\"true\""), ("/livez", "ok"), ("/readyz", "ok"));

    public Task MetricsAsync() => ExpectPagesAsync(("/metrics", "etcd_server_has_leader 1"));

    public Task ProxyMetricsAsync() => ExpectPagesAsync(("/proxy/metrics", "etcd_grpc_proxy_cache_hits_total"));

    public Task ConsoleAsync() => ForEachBodyAsync(async body =>
    {
        connection.IsConsolePage = true;
        Assert.Contains("</html>", await connection.GetAsync("/", accept: "text/html"), StringComparison.Ordinal);
        Assert.Contains("export", await connection.GetAsync("/console/api.js"), StringComparison.Ordinal);
        Assert.NotNull((await connection.CallAsync("/v3/maintenance/status", new { }, body))["leader"]);
    });

    public Task PeerPagesAsync() => ForEachBodyAsync(async body =>
    {
        Assert.Contains("etcdserver", await connection.GetAsync("/version"), StringComparison.Ordinal);
        Assert.Contains(Processes.ServerProcess.PeerUrl, await connection.GetAsync("/members"), StringComparison.Ordinal);
        Assert.Contains("\"OK\":true", await connection.GetAsync("/raft/probing"), StringComparison.Ordinal);
        Assert.NotNull((await connection.CallAsync("/members/hashkv", new { revision = 0 }, body, HttpMethod.Get))["hash"]);
    });

    private static byte[] Value(Body body) => RandomNumberGenerator.GetBytes(body == Body.Large ? 1_000_000 : 20);

    private static async Task ForEachBodyAsync(Func<Body, Task> use)
    {
        foreach (Body body in Bodies)
        {
            await use(body);
            await Task.Delay(KeptConnection.Pause);
        }
    }

    private Task ExpectPagesAsync(params (string Path, string Text)[] pages) => ForEachBodyAsync(async _ =>
    {
        foreach ((string path, string text) in pages)
            Assert.Contains(text, await connection.GetAsync(path), StringComparison.Ordinal);
    });

    private string WatchJson() => JsonSerializer.Serialize(new { create_request = new { key = _key } });

    private async Task ExpectJsonEventsAsync(Func<Task<JsonNode>> next)
    {
        Assert.True((bool?)(await next().WaitAsync(Eventually.Limit))["result"]!["created"]);
        await ExpectEventsAsync(async () => Convert.FromBase64String((string)(await next())["result"]!["events"]![0]!["kv"]!["value"]!));
    }

    private Task ExpectEventsAsync(Func<Task<byte[]>> nextValue) => ForEachBodyAsync(async body =>
    {
        byte[] value = Value(body);
        using (KeptConnection writer = deployment.Connect(Listener.Clients, HttpVersion.Version11))
            await writer.CallAsync("/v3/kv/put", new { key = _key, value });
        Assert.Equal(value, await nextValue().WaitAsync(Eventually.Limit));
    });
}
