using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc.Http;
using Tenet.Rpc.Tests.Support;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Tests.Limits;

/// <summary>What clients see of a server that has memory for one connection. Its clock stands still, so reserves are not refilled.</summary>
public sealed class FullServerTests : IAsyncLifetime
{
    private const string Watch = "/etcdserverpb.Watch/Watch";

    private static readonly WatchRequest Create = new() { CreateRequest = new WatchCreateRequest() };

    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-full-").FullName;
    private readonly UsageLedger _ledger = new(28 << 10, TimeSpan.FromSeconds(1), NoLog.Instance, scheduler: new Scheduler(new VirtualClock()));
    private TestServer _server = null!;
    private TlsClient _tls = null!;

    public async Task InitializeAsync()
    {
        using TestAuthority authority = new(_scratch);
        TestPair pair = authority.Issue("server", "server", "127.0.0.1");
        _tls = new TlsClient(new TlsSettings { TrustedCaFile = authority.File }, NoLog.Instance);
        RpcListener secure = new("https://127.0.0.1:0")
        {
            Tls = new TlsServer(new TlsSettings { CertFile = pair.CertFile, KeyFile = pair.KeyFile }, ListenerKind.Clients, NoLog.Instance),
            Endpoints = [new HttpEndpoint("/health", static _ => new(EndpointReply.Text(200, "ok")))],
        };
        _server = await TestServer.StartAsync(
            options => options with { Usage = _ledger, Listeners = [new RpcListener("http://127.0.0.1:0") { Gateway = true }, secure] }, TestServer.Put(), TestServer.EchoWatch());
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_scratch, recursive: true);
    }

    [Fact]
    public async Task A_newcomer_makes_short_calls_and_watches_only_when_a_slot_is_free()
    {
        using GrpcClient late = new(_server.Uri);
        using (var first = RawConnection.OpenHttp2(_server.Uri))
        {
            Assert.NotNull(first.ReadFrame());
            (await late.CallAsync(Watch, GrpcClient.Frame(Create))).IsRefusal(StatusCode.Unavailable, _ledger.FullReason.Message);
            (await late.PutAsync()).IsOk();

            using HttpClient http = new();
            using StringContent body = new("{}");
            using HttpResponseMessage json = await http.PostAsync(new Uri(_server.Uri, "/v3/watch"), body);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, json.StatusCode);
        }

        await Eventually.TrueAsync("the slot is free", () => _ledger.Admission.Bytes == 0);
        (await late.CallAsync(Watch, GrpcClient.Frame(Create))).IsOk();
    }

    [Fact]
    public async Task A_crowd_gets_no_handshake_while_a_health_check_does_and_who_is_in_is_served()
    {
        using GrpcClient resident = new(_server.Uri);
        (await resident.PutAsync()).IsOk();
        for (int i = 0; i <= ConnectionReserve.Size; i++)
        {
            using RawConnection agent = new(_server.Uri);
            agent.Send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"u8);
            Assert.Equal(i < ConnectionReserve.Size, agent.ReadFrame() is not null);
        }

        await Assert.ThrowsAnyAsync<IOException>(() => OpenTlsAsync(SslApplicationProtocol.Http2));
        Assert.Equal(2, _ledger.Admission.Refused);

        await using Stream probe = await OpenTlsAsync(SslApplicationProtocol.Http11);
        await probe.WriteAsync("GET /health HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
        using StreamReader answer = new(probe);
        Assert.Equal("HTTP/1.1 200 OK", await answer.ReadLineAsync());
        (await resident.CallAsync(Watch, GrpcClient.Frame(Create))).IsOk();
    }

    [Fact]
    public async Task A_failed_handshake_and_a_closed_connection_free_their_slots()
    {
        _ledger.Budget.Share = 1 << 20;
        using (RawConnection garbage = new(new Uri(_server.Server.Urls[1])))
        {
            garbage.Send("GET / HTTP/1.1\r\n\r\n"u8);
            Assert.Null(garbage.ReadFrame());
        }

        foreach (SslApplicationProtocol protocol in (SslApplicationProtocol[])[SslApplicationProtocol.Http11, SslApplicationProtocol.Http2, SslApplicationProtocol.Http11])
        {
            await Eventually.TrueAsync("the slot is free", () => _ledger.Admission.Bytes == 0);
            await using Stream stream = await OpenTlsAsync(protocol);
            Assert.InRange(_ledger.Admission.Bytes, ConnectionAdmission.TlsSlotBytes, ConnectionAdmission.SslStreamSlotBytes);
        }
    }

    private async Task<Stream> OpenTlsAsync(SslApplicationProtocol protocol)
    {
        using CancellationTokenSource limit = new(TestServer.MaxWait);
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(_server.Server.Urls[1]).Port, limit.Token);
        return await _tls.OpenAsync(new NetworkStream(socket, ownsSocket: true), "127.0.0.1", protocol, limit.Token);
    }
}
