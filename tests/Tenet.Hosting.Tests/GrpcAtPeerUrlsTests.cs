using Tenet.Client;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Tests;

/// <summary>etcd 3.5 answers gRPC at its peer URLs unless it has a peer certificate.</summary>
public sealed class GrpcAtPeerUrlsTests : IDisposable
{
    private const string MemberList = "/etcdserverpb.Cluster/MemberList";

    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-peer-grpc-").FullName;

    public void Dispose() => Directory.Delete(_scratch, recursive: true);

    [Fact]
    public async Task Calls_are_answered_beside_the_pages_of_peers_and_need_the_same_login()
    {
        await using TenetMember member = await TenetMember.StartAsync(Options("http"));
        using GrpcClient grpc = new(new Uri(member.PeerUrls[0]));
        Assert.Equal(StatusCode.Ok, (await grpc.CallAsync(MemberList, GrpcClient.Frame(new MemberListRequest()))).Code);
        Assert.Equal(StatusCode.Ok, (await grpc.PutAsync()).Code);
        using HttpClient http = new();
        Assert.StartsWith("[{\"id\":", await http.GetStringAsync(new Uri(member.PeerUrls[0] + "/members")));

        await SucceedAsync(grpc, "UserAdd", new AuthUserAddRequest { Name = "root", Password = "secret" });
        await SucceedAsync(grpc, "RoleAdd", new AuthRoleAddRequest { Name = "root" });
        await SucceedAsync(grpc, "UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await SucceedAsync(grpc, "AuthEnable", new AuthEnableRequest());
        Assert.Equal("etcdserver: user name is empty", (await grpc.PutAsync()).Message);
        await using TenetClient root = new(new TenetClientOptions { Endpoints = [member.PeerUrls[0]], User = "root", Password = "secret" });
        Assert.Equal("bar", await root.GetAsync("foo"));
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task With_a_peer_certificate_no_peer_URL_answers_calls(string scheme)
    {
        using TestAuthority authority = new(_scratch);
        TestPair pair = authority.Issue("peer", "root", "127.0.0.1");
        await using TenetMember member = await TenetMember.StartAsync(
            Options(scheme) with { PeerTls = new TlsSettings { CertFile = pair.CertFile, KeyFile = pair.KeyFile } });
        using SocketsHttpHandler handler = new();
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate?.Subject.Contains("CN=root", StringComparison.Ordinal) == true;
        using HttpClient http = new(handler);
        Assert.StartsWith("[{\"id\":", await http.GetStringAsync(new Uri(member.PeerUrls[0] + "/members")));

        using HttpRequestMessage call = new(HttpMethod.Post, new Uri(member.PeerUrls[0] + MemberList))
        {
            Version = new(2, 0),
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(GrpcClient.Frame(new MemberListRequest())) { Headers = { ContentType = new("application/grpc") } },
        };
        await Assert.ThrowsAsync<HttpRequestException>(() => http.SendAsync(call));
    }

    [Fact]
    public async Task A_plain_peer_URL_is_no_way_around_client_certificates()
    {
        using TestAuthority authority = new(_scratch);
        TestPair pair = authority.Issue("server", "server", "127.0.0.1");
        await using TenetMember member = await TenetMember.StartAsync(Options("http") with
        {
            ListenClientUrls = [EtcdUrl.Parse("https://127.0.0.1:0")],
            ClientTls = new TlsSettings { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = authority.File },
        });
        using GrpcClient grpc = new(new Uri(member.PeerUrls[0]));
        await Assert.ThrowsAsync<HttpRequestException>(() => grpc.PutAsync());
    }

    private static async Task SucceedAsync(GrpcClient grpc, string method, Google.Protobuf.IMessage request) =>
        Assert.Equal(StatusCode.Ok, (await grpc.CallAsync($"/etcdserverpb.Auth/{method}", GrpcClient.Frame(request))).Code);

    private static TenetOptions Options(string scheme)
    {
        TenetOptions options = TenetOptions.InMemory();
        return options with { Member = options.Member with { BcryptCost = 4 }, ListenPeerUrls = [EtcdUrl.Parse($"{scheme}://127.0.0.1:0")] };
    }
}
