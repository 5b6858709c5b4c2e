using System.Net;
using System.Net.Sockets;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Shipped.Runtime;
using Tenet.TestSupport.Stores;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Field;

/// <summary>The field scenario on four hosts, which know each other only by DNS names. The members listen on 0.0.0.0.</summary>
[Collection(nameof(FieldTests))]
[Trait("Run", "Long")]
public sealed class OtherNetworkTests(ITestOutputHelper output)
{
    /// <summary>Only the proxy knows this name.</summary>
    private const string StoreName = "s3.outside.test";
    private const string Store = $"{StoreName}:443";

    [NetworkFieldFact]
    public async Task Real_programs_lose_nothing_with_only_IPv6()
    {
        await using Network network = await Network.CreateWithDnsAsync(AddressFamily.InterNetworkV6);
        await using Site site = new();
        await site.AddHostsAsync(network, FieldCluster.Names);
        await RunAsync(site, static scenario => scenario.CheckAsync());
    }

    [NetworkFieldFact]
    public async Task They_lose_nothing_behind_a_web_proxy_with_large_values_and_short_tokens()
    {
        await using Network network = await Network.CreateWithDnsAsync(AddressFamily.InterNetwork);
        await using Site site = new() { LargeValue = new string('v', 100_000), HasShortTokens = true, ArchiveUrl = $"s3://bucket/field?endpoint=https://{StoreName}" };
        await site.AddHostsAsync(network, FieldCluster.Names);
        using FakeS3 store = new(site.Issue("store", "store", StoreName));
        using WebProxy proxy = new();
        PutBehind(proxy, site, store);

        await RunAsync(site, async scenario =>
        {
            await scenario.OutlastTokensAsync();
            await scenario.CheckAsync();
            Assert.Equal([Store], proxy.AskedBy(FieldCluster.Names.Select(site.HostOf)));
            Assert.Equal([Store], proxy.AskedBy(site.Clients));
            await TunnelAsync(proxy, site, scenario.Cluster);
        });
    }

    private static void PutBehind(WebProxy proxy, Site site, FakeS3 store)
    {
        site.AddLog("proxy", () => proxy.Log);
        proxy.Routes[Store] = async () =>
        {
            Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, store.Url.Port);
            return new NetworkStream(socket, ownsSocket: true);
        };
        foreach (SiteHost host in FieldCluster.Names.Select(site.HostOf).Append(site.Clients))
        {
            // The members get no exception, and must still call each other directly.
            proxy.Serve(host);
            host.SetProxy(WebProxy.Url, except: host == site.Clients ? Network.Domain : "");
            host.Variables["AWS_CA_BUNDLE"] = site.IntermediateCa;
            foreach ((string name, string value) in ObjectStore.Variables())
                host.Variables[name] = value;
        }
    }

    /// <summary>Without NO_PROXY, tenetctl goes through the proxy as etcdctl does.</summary>
    private static async Task TunnelAsync(WebProxy proxy, Site site, FieldCluster cluster)
    {
        SiteHost shell = new(site.Clients.Node);
        shell.SetProxy(WebProxy.Url);
        ServerBinary[] tools = [ServerBinary.Native("etcdctl", Binaries.Etcdctl), Binaries.Built("tenetctl")];
        foreach ((ServerBinary tool, FieldMember member) in tools.Zip(cluster.Members))
        {
            IPEndPoint target = new(IPAddress.Parse(site.HostOf(member.Name).Address), new Uri(member.ClientUrl).Port);
            proxy.Routes[member.Address] = () => shell.Node.ConnectAsync(target, CancellationToken.None);
            string[] get = ["get", "--prefix", Etcdctl.Prefix, "--limit=1", "--print-value-only"];
            ToolResult got = await shell.RunAsync(tool, [$"--endpoints={member.ClientUrl}", .. cluster.AsRoot, "--dial-timeout=50s", "--command-timeout=50s", .. get]);
            Assert.Equal(site.LargeValue, Host.Succeeded(got, [tool.Name, .. get]));
            Assert.Contains(member.Address, proxy.AskedBy(site.Clients));
        }
    }

    private async Task RunAsync(Site site, Func<Scenario, Task> check)
    {
        try
        {
            Scenario scenario = new(site, databaseNodes: 1);
            await scenario.StartAsync();
            await scenario.DisturbAsync(rounds: 1);
            await check(scenario);
            output.WriteLine(site.Journal);
        }
        catch (Exception failure)
        {
            throw new ClusterTestException($"{failure.Message}\n{site.SaveLogs()}", failure);
        }
    }
}
