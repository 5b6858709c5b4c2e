using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Hosting.Testing;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Tests.Support;
using static Tenet.Proxy.Tests.Support.ProxyBed;

namespace Tenet.Proxy.Tests.Keys;

/// <summary>The proxy loses a member's answer. Its callers send etcd's plain methods.</summary>
public sealed class RepeatedWriteTests
{
    [Theory]
    [InlineData(3, false)]
    [InlineData(200_000, false)]
    [InlineData(3, true)]
    public async Task A_write_happens_once_as_its_caller_and_gives_its_own_result(int previousBytes, bool hasUsers)
    {
        await using ProxyBed bed = await StartAsync();
        string previous = new('p', previousBytes);
        await bed.PutAsync("a", previous, bed.Direct);
        CallOptions alice = hasUsers ? (await bed.EnableAuthAsync())[1] : CallOptions.None;
        await using Lossy proxy = await Lossy.StartAsync(new([bed.Member.Urls[0]]));

        Task<int> sent = proxy.Relay.LoseAnswerToAsync(WriteMetadata.Id);
        Task<PutResponse> put = proxy.Client.UnaryAsync(KvMethods.Put, new PutRequest { Key = B("a"), Value = B("new"), PrevKv = true }, alice);
        await sent;
        await Eventually.TrueAsync("it is applied", async _ => (await ReadAsync(bed.Direct, alice)).Header.Revision == 3);
        await bed.Direct.UnaryAsync(KvMethods.Put, new PutRequest { Key = B("a"), Value = B("later") }, alice);
        proxy.Relay.Cut();

        PutResponse answer = await put.WaitAsync(MaxWait);
        Assert.Equal((3, previous), (answer.Header.Revision, answer.PrevKv.Value.ToStringUtf8()));
        RangeResponse now = await ReadAsync(proxy.Client, alice);
        Assert.Equal((4, "later"), (now.Header.Revision, now.Kvs[0].Value.ToStringUtf8()));
    }

    [Fact]
    public async Task A_lease_with_an_ID_is_granted_once()
    {
        await using ProxyBed bed = await StartAsync();
        await using Lossy proxy = await Lossy.StartAsync(new([bed.Member.Urls[0]]));
        Task<int> sent = proxy.Relay.LoseAnswerToAsync(WriteMetadata.Id);
        Task<LeaseGrantResponse> grant = proxy.Client.UnaryAsync(LeaseMethods.LeaseGrant, new LeaseGrantRequest { ID = 77, TTL = 600 }, CallOptions.None);
        await sent;
        await Eventually.TrueAsync("it is granted", async _ => (await bed.Direct.UnaryAsync(LeaseMethods.LeaseLeases, new(), CallOptions.None)).Leases.Count == 1);
        proxy.Relay.Cut();
        Assert.Equal(77, (await grant.WaitAsync(MaxWait)).ID);
    }

    [Fact]
    public async Task A_write_with_previous_values_leaves_a_frozen_member()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync();
        FaultyRelay? relay = null;
        await cluster.CreateClient(options => relay = new(cluster.Endpoints, options.Connect)).DisposeAsync();
        await using Lossy proxy = await Lossy.StartAsync(relay!);
        Task<int> frozen = proxy.Relay.LoseAnswerToAsync(WriteMetadata.Id);
        PutResponse answer = await proxy.Client.UnaryAsync(KvMethods.Put, new PutRequest { Key = B("a"), PrevKv = true }, new CallOptions { Timeout = MaxWait });
        await frozen;
        Assert.Equal((2, null), (answer.Header.Revision, answer.PrevKv));
    }

    [Theory]
    [InlineData(500, null)]
    [InlineData(413, null)]
    [InlineData(200, 11)]
    [InlineData(200, 12)]
    public async Task The_error_of_a_load_balancer_reaches_the_caller_as_an_unknown_outcome(int status, int? reset)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Listen(System.Net.IPAddress.Loopback, 0, static listen => listen.Protocols = HttpProtocols.Http2));
        await using WebApplication balancer = builder.Build();
        balancer.Run(async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            context.Response.StatusCode = status;
            if (reset is { } code)
                context.Features.GetRequiredFeature<IHttpResetFeature>().Reset(code);
        });
        await balancer.StartAsync();
        await using ClientInvoker servers = new(new TenetClientOptions { Endpoints = [.. balancer.Urls] });
        await using GrpcProxy proxy = await GrpcProxy.StartAsync(new GrpcProxyOptions { ListenUrl = "http://127.0.0.1:0" }, servers);
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [proxy.Urls[0]], CallTimeout = MaxWait });

        // The proxy reads an answer with previous values in pieces.
        foreach (bool previous in (bool[])[false, true])
        {
            CallException failure = await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Kv.PutAsync("a", "b", new PutOptions { Previous = previous }));
            Assert.Contains(reset is null ? $"server: {status}" : "RST_STREAM", failure.Message);
        }
    }

    [Fact]
    public async Task The_proxy_itself_takes_no_IDs()
    {
        await using ProxyBed bed = await StartAsync();
        CallException refusal = await Assert.ThrowsAsync<CallException>(() => bed.Client.UnaryAsync(ClientMethod.Of(Routes.PutOnce), new PutRequest { Key = B("a") }, CallOptions.None));
        Assert.Equal(StatusCode.Unimplemented, refusal.Code);
        await using TenetClient client = new(bed.Proxy.Urls[0]);
        Assert.Equal(2, (await client.Kv.PutAsync("a", "b")).Revision);
    }

    private static Task<RangeResponse> ReadAsync(Channel channel, CallOptions options) => channel.UnaryAsync(KvMethods.Range, new RangeRequest { Key = B("a"), Serializable = true }, options);

    private sealed record Lossy(FaultyRelay Relay, ClientInvoker Servers, GrpcProxy Proxy, Channel Client) : IAsyncDisposable
    {
        public static async Task<Lossy> StartAsync(FaultyRelay relay)
        {
            // Pings would end a frozen connection too, but only after the callers' usual deadlines.
            ClientInvoker servers = new(new TenetClientOptions { Endpoints = [.. relay.Endpoints], KeepAliveTime = Timeout.InfiniteTimeSpan });
            GrpcProxy proxy = await GrpcProxy.StartAsync(new GrpcProxyOptions { ListenUrl = "http://127.0.0.1:0" }, servers);
            return new(relay, servers, proxy, new Channel(proxy.Urls[0]));
        }

        public async ValueTask DisposeAsync()
        {
            await Client.DisposeAsync();
            await Proxy.DisposeAsync();
            await Servers.DisposeAsync();
            Relay.Dispose();
        }
    }
}
