using System.Net.Sockets;
using Tenet.Client.Calls;
using Tenet.Client.Discovery;
using Tenet.Client.Tests.Servers;
using Tenet.Hosting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Errors;
using Tenet.Server;

namespace Tenet.Client.Tests;

/// <summary>Endpoints that a client finds by itself.</summary>
[Collection(SharedServersCollection.Name)]
public sealed class EndpointSourceTests(SharedServers servers)
{
    private readonly VirtualClock _clock = new();

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_client_that_reads_the_member_list_goes_on_after_all_members_have_been_replaced()
    {
        int[] ports = [Ports.Next(), Ports.Next(), Ports.Next(), Ports.Next()];
        await using TenetMember first = await StartAsync("first", ports[0], ports[1], [new("first", [$"http://127.0.0.1:{ports[1]}"])]);
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [$"127.0.0.1:{ports[0]}"], AutoSyncInterval = TimeSpan.FromMilliseconds(100) });
        await client.Kv.PutAsync("greeting", "hello");
        ulong gone = (await client.Cluster.ListAsync()).Single().ID;

        MemberAddResponse added = await client.Cluster.AddAsync([$"http://127.0.0.1:{ports[3]}"]);
        InitialMember[] cluster = [.. added.Members.Select(static member => new InitialMember(member.Name.Length > 0 ? member.Name : "second", [.. member.PeerURLs]))];
        await using TenetMember second = await StartAsync("second", ports[2], ports[3], cluster, InitialClusterState.Existing);
        await Eventually.TrueAsync("the client uses the new member", () => client.Invoker.Pool.Endpoints.Contains($"http://127.0.0.1:{ports[2]}"));

        // A member that is asked to remove itself may be shut out before it hears of the commit, and then cannot tell the outcome.
        await using TenetClient atSecond = new(new TenetClientOptions { Endpoints = [$"127.0.0.1:{ports[2]}"] });
        await atSecond.Cluster.RemoveAsync(gone);
        await first.DisposeAsync();
        Assert.Equal("hello", (await client.Kv.GetAsync("greeting"))?.ValueText);
        await Eventually.TrueAsync("the client forgets the old member", () => client.Invoker.Pool.Endpoints.SequenceEqual([$"http://127.0.0.1:{ports[2]}"]));
    }

    [Fact]
    public async Task Members_that_advertise_unreachable_addresses_are_used_where_they_were_found_first()
    {
        int port = Ports.Next();
        await using TenetMember member = await StartAsync("far", port, Ports.Next(), [], advertised: $"http://127.0.0.1:{Ports.Next()}");
        RecordedLines log = new();
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [$"127.0.0.1:{port}"], AutoSyncInterval = TimeSpan.FromMilliseconds(100) }, log);
        await client.Kv.PutAsync("greeting", "hello");
        await Eventually.TrueAsync("the client has tried the advertised address", () => log.Told.Any(static line => line.StartsWith("Information: the endpoints are now", StringComparison.Ordinal)));
        Assert.Equal("hello", (await client.Kv.GetAsync("greeting"))?.ValueText);
        Assert.Equal([$"127.0.0.1:{port}"], client.Invoker.Pool.Endpoints);
    }

    [Fact]
    public async Task Addresses_that_mean_the_members_own_machine_are_not_used_from_another_one()
    {
        int port = Ports.Next();
        await using TenetMember member = await StartAsync("local", port, Ports.Next(), [], advertised: "http://0.0.0.0:2379,http://localhost:2379,http://elsewhere.example:2379");
        await using TenetClient client = new(new TenetClientOptions
        {
            Endpoints = ["member.example:2379"],
            AutoSyncInterval = TimeSpan.FromMilliseconds(100),
            Connect = async (_, cancellation) =>
            {
                Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync("127.0.0.1", port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        });
        await client.Kv.PutAsync("greeting", "hello");
        await Eventually.TrueAsync("the client has read the list", () => client.Invoker.Pool.Endpoints[0] != "member.example:2379");
        Assert.Equal(["http://elsewhere.example:2379"], client.Invoker.Pool.Endpoints);
    }

    [Theory]
    [InlineData(null, "_etcd-client._tcp.example.com")]
    [InlineData("stock", "_etcd-client-stock._tcp.example.com")]
    public async Task Endpoints_come_from_the_records_of_a_domain(string? name, string record)
    {
        TestServer server = await servers.GetAsync(ServerKind.Tenet);
        await using FakeDnsServer dns = new(FakeDnsServer.AnswerFor(record, (1, 1, (ushort)server.Port, "localhost")));
        await using TenetClient client = new(Options(dns, options => options.DiscoverySrvName = name));
        await client.Kv.PutAsync("found", "by DNS").WaitAsync(Eventually.Limit);
        Assert.Equal([$"http://localhost:{server.Port}"], client.Invoker.Pool.Endpoints);
        Assert.Equal(2, dns.AskedNames.Count);
    }

    [Fact]
    public async Task A_domain_without_usable_records_is_named_when_a_call_fails()
    {
        await using FakeDnsServer dns = new(FakeDnsServer.AnswerFor("_etcd-client._tcp.example.com", (1, 1, 2379, "localhost")));
        await using TenetClient secure = new(Options(dns, static options => options.ServerName = "etcd"));
        Assert.Equal("context deadline exceeded: example.com has only endpoints without TLS, and the client's options ask for TLS", await ProblemAsync(secure));
        await using TenetClient lost = new(Options(dns, static options => options.DiscoverySrvName = "x"));
        Assert.StartsWith("context deadline exceeded: dns lookup errors: lookup _etcd-client-ssl-x._tcp.example.com on ", await ProblemAsync(lost));

        async Task<string> ProblemAsync(TenetClient client)
        {
            Task call = client.Kv.GetAsync("a");
            await Eventually.TrueAsync("the lookup has failed", () => client.Invoker.Pool.Source!.Problem is not null);
            _clock.Advance(TimeSpan.FromHours(1));
            CallException failure = await Assert.ThrowsAsync<UnavailableException>(() => call.WaitAsync(Eventually.Limit));
            Assert.Equal(StatusCode.DeadlineExceeded, failure.Code);
            return failure.Message;
        }
    }

    private TenetClientOptions Options(FakeDnsServer dns, Action<TenetClientOptions> configure)
    {
        TenetClientOptions options = new()
        {
            DiscoverySrv = "example.com",
            SrvRecords = new SrvRecords([dns.Address], Eventually.Limit),
        };
        configure(options);
        return options.On(_clock);
    }

    private static Task<TenetMember> StartAsync(
        string name, int clientPort, int peerPort, IReadOnlyList<InitialMember> cluster, InitialClusterState state = InitialClusterState.New, string? advertised = null)
    {
        TenetOptions options = TenetOptions.InMemory(name);
        return TenetMember.StartAsync(options with
        {
            Member = options.Member with
            {
                InitialCluster = cluster,
                InitialClusterState = state,
                StrictReconfigCheck = false,
                AdvertiseClientUrls = advertised?.Split(',') ?? [$"http://127.0.0.1:{clientPort}"],
                AdvertisePeerUrls = [$"http://127.0.0.1:{peerPort}"],
            },
            ListenClientUrls = [EtcdUrl.Parse($"http://127.0.0.1:{clientPort}")],
            ListenPeerUrls = [EtcdUrl.Parse($"http://127.0.0.1:{peerPort}")],
        });
    }
}
