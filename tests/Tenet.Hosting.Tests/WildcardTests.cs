using Tenet.Hosting.Tests.Access;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;

namespace Tenet.Hosting.Tests;

/// <summary>A wildcard address means both IPv4 and IPv6, as in etcd.</summary>
public sealed class WildcardTests
{
    [Ipv6Theory]
    [InlineData("0.0.0.0")]
    [InlineData("[::]")]
    [InlineData("0.0.0.0 [::1]")]
    [InlineData("[::1] 0.0.0.0")]
    public async Task Each_port_answers_both_families_and_names_a_caller_by_its_own_address(string hosts)
    {
        (int clients, int peers, int metrics) = (Ports.Next(), Ports.Next(), Ports.Next());
        EtcdUrl[] At(int port) => [.. hosts.Split(' ').Select(host => EtcdUrl.Parse($"http://{host}:{port}"))];
        await using GuardedMember member = await GuardedMember.StartAsync(configure: options => new TenetOptions
        {
            Member = new() { Name = "one", DataDirectory = options.DataDirectory, InitialCluster = [new("one", ["http://localhost:2380"])], UnsafeNoFsync = true },
            Audit = options.Audit,
            ListenClientUrls = [.. options.ListenClientUrls, .. At(clients)],
            ListenPeerUrls = At(peers),
            ListenMetricsUrls = At(metrics),
        });
        Assert.Equal(At(peers).Select(static url => url.Text), member.Running.PeerUrls);

        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        foreach (string caller in (string[])["127.0.0.1", "[::1]"])
        {
            Assert.Contains("etcdserver", await http.GetStringAsync(new Uri($"http://{caller}:{peers}/version")));
            Assert.Contains("ok", await http.GetStringAsync(new Uri($"http://{caller}:{metrics}/livez")));
            using GrpcClient grpc = new(new Uri($"http://{caller}:{clients}"));
            (await grpc.CallAsync(Routes.RoleAdd.Path, GrpcClient.Frame(new AuthRoleAddRequest { Name = $"grpc{caller.Length}" }))).IsOk();
            using StringContent role = new($$"""{"name":"json{{caller.Length}}"}""");
            (await http.PostAsync(new Uri($"http://{caller}:{clients}/v3/auth/role/add"), role)).EnsureSuccessStatusCode();
            await member.LineAsync("grpc", $"\"{caller}:");
            await member.LineAsync("json", $"\"{caller}:");
        }

        TopResponse top = (await member.AdminAsync(Routes.Top, new TopRequest())).Messages<TopResponse>()[0];
        Assert.Equal(["127.0.0.1", "::1"], top.Callers.Select(static row => row.Name.ToStringUtf8().Split(':', 2)[1]).Order(StringComparer.Ordinal));
    }
}
