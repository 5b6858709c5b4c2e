using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Tests;

/// <summary>Peer URLs answer one call of gRPC, unless the member has a peer certificate.</summary>
public sealed class GrpcAtPeerUrlsTests : IDisposable
{
    private const string MemberList = "/etcdserverpb.Cluster/MemberList";

    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-peer-grpc-").FullName;

    public void Dispose() => Directory.Delete(_scratch, recursive: true);

    [Fact]
    public async Task Only_the_list_of_members_is_answered_beside_the_pages_of_peers()
    {
        await using TenetMember member = await TenetMember.StartAsync(Options("http") with { ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")] });
        using GrpcClient client = new(new Uri(member.Urls[0]));
        using GrpcClient peer = new(new Uri(member.PeerUrls[0]));
        Assert.Equal(StatusCode.Ok, (await client.PutAsync()).Code);
        Assert.Equal(StatusCode.Ok, (await peer.CallAsync(MemberList, GrpcClient.Frame(new MemberListRequest()))).Code);
        foreach (MethodRoute route in Routes.Methods.Where(static route => route.Path != MemberList))
        {
            StatusCode refusal = route == Routes.Authenticate ? StatusCode.FailedPrecondition : StatusCode.Unimplemented;
            Assert.Equal((route.Path, refusal), (route.Path, (await peer.CallAsync(route.Path, GrpcClient.Frame([]))).Code));
        }

        using HttpClient http = new();
        Assert.StartsWith("[{\"id\":", await http.GetStringAsync(new Uri(member.PeerUrls[0] + "/members")));
    }

    [Fact]
    public async Task A_client_with_a_password_gets_the_list_but_no_token()
    {
        await using TenetMember member = await TenetMember.StartAsync(Options("http") with { ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")] });
        using GrpcClient client = new(new Uri(member.Urls[0]));
        await SucceedAsync(client, "UserAdd", new AuthUserAddRequest { Name = "root", Password = "secret" });
        await SucceedAsync(client, "RoleAdd", new AuthRoleAddRequest { Name = "root" });
        await SucceedAsync(client, "UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await SucceedAsync(client, "AuthEnable", new AuthEnableRequest());

        await using TenetClient root = new(new TenetClientOptions { Endpoints = [member.PeerUrls[0]], User = "root", Password = "secret" });
        Assert.Single((await root.Invoker.UnaryAsync(ClusterMethods.MemberList, new MemberListRequest(), CallOptions.None)).Members);
        using GrpcClient peer = new(new Uri(member.PeerUrls[0]));
        GrpcResult login = await peer.CallAsync(Routes.Authenticate.Path, GrpcClient.Frame(new AuthenticateRequest { Name = "root", Password = "secret" }));
        Assert.Equal(EtcdErrors.AuthNotEnabled.Message, login.Message);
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
        Assert.Equal(StatusCode.Unimplemented, (await grpc.PutAsync()).Code);
    }

    private static async Task SucceedAsync(GrpcClient grpc, string method, Google.Protobuf.IMessage request) =>
        Assert.Equal(StatusCode.Ok, (await grpc.CallAsync($"/etcdserverpb.Auth/{method}", GrpcClient.Frame(request))).Code);

    private static TenetOptions Options(string scheme)
    {
        TenetOptions options = TenetOptions.InMemory();
        return options with { Member = options.Member with { BcryptCost = 4 }, ListenPeerUrls = [EtcdUrl.Parse($"{scheme}://127.0.0.1:0")] };
    }
}
