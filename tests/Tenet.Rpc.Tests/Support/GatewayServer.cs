using System.Collections.Concurrent;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc.Http;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Tests.Support;

/// <summary>A gateway and one page, with and without TLS. It remembers the keys of the puts that reach their handler.</summary>
internal sealed class GatewayServer : IAsyncDisposable
{
    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-gateway-").FullName;
    private TestServer _server = null!;

    public ConcurrentQueue<string> Keys { get; } = new();

    public Uri Plain => _server.Uri;

    public Uri Secure => new(_server.Server.Urls[1]);

    public static async Task<GatewayServer> StartAsync(HttpAccess access)
    {
        GatewayServer gateway = new();
        using TestAuthority authority = new(gateway._scratch);
        TestPair pair = authority.Issue("server", "server", "127.0.0.1");
        TlsServer tls = new(new TlsSettings { CertFile = pair.CertFile, KeyFile = pair.KeyFile }, ListenerKind.Clients, new RecordingLog());
        RpcListener plain = new("http://127.0.0.1:0") { Gateway = true, Access = access, Endpoints = [new HttpEndpoint("/page", static _ => new(EndpointReply.Text(200, "page")))] };
        gateway._server = await TestServer.StartAsync(
            options => options with { Listeners = [plain, plain with { Url = "https://127.0.0.1:0", Tls = tls }] },
            TestServer.Put((request, _) =>
            {
                gateway.Keys.Enqueue(request.Key.ToStringUtf8());
                return new(new PutResponse());
            }),
            TestServer.EchoWatch());
        return gateway;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_scratch, recursive: true);
    }
}
