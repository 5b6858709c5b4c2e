using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Faults;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>Calls go only to endpoints that can answer. The clock stands still during the calls, so none of them has waited for a timeout.</summary>
[Collection(SharedServersCollection.Name)]
public sealed class ReadinessTests(SharedServers servers)
{
    private readonly VirtualClock _clock = new();
    private readonly ConcurrentQueue<FailedAttempt> _failed = [];
    private readonly Dictionary<string, BlockableLink> _links = new() { ["a:1"] = new(), ["b:1"] = new() };

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_silent_endpoint_gets_no_call(ServerKind kind)
    {
        using TcpListener silent = new(IPAddress.Loopback, 0);
        silent.Start();
        for (int clients = 0; clients < 8; clients++)
        {
            await using TenetClient client = Client(silent.LocalEndpoint.ToString()!, (await servers.GetAsync(kind)).Endpoint);
            await PutSomeAsync(client);
        }
    }

    [Fact]
    public async Task A_channel_sends_no_request_before_the_server_has_spoken()
    {
        using TcpListener silent = new(IPAddress.Loopback, 0);
        silent.Start();
        await using Channel channel = new(silent.LocalEndpoint.ToString()!, new ChannelOptions { DialTimeout = TimeSpan.FromHours(1), Time = _clock });
        Task put = channel.UnaryAsync(KvMethods.Put, new PutRequest(), CallOptions.None);
        using TcpClient accepted = await silent.AcceptTcpClientAsync();
        await accepted.GetStream().ReadExactlyAsync(new byte[24]);
        _clock.Advance(TimeSpan.FromHours(1));
        CallException failure = await Assert.ThrowsAsync<CallException>(() => put.WaitAsync(Eventually.Limit));
        Assert.Equal((true, "connection error: desc = \"error reading server preface: i/o timeout\""), (failure.NeverSent, failure.Message));
        Assert.DoesNotContain("KV/Put", await new StreamReader(accepted.GetStream()).ReadToEndAsync());
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task An_endpoint_that_froze_while_the_client_was_idle_gets_no_call(ServerKind kind)
    {
        await using TenetClient client = await LinkedClientAsync(kind);
        _links["a:1"].Block();
        _clock.Advance(TimeSpan.FromSeconds(2));
        await PutSomeAsync(client);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_frozen_endpoint_is_left_and_taken_back_without_a_call(ServerKind kind)
    {
        await using TenetClient client = await LinkedClientAsync(kind);

        // The link must freeze on the write itself. A PING or a window update may be on its way out, and a write that waits behind that
        // was never sent, so the client rightly repeats it at the other endpoint.
        Task frozen = _links["a:1"].BlockAtAsync("frozen");

        // Calls take turns, so one of each pair meets the frozen endpoint. The read waits there behind the blocked write.
        Task<PutResult>[] writes = [client.Kv.PutAsync("ready", "frozen"), client.Kv.PutAsync("ready", "frozen")];
        await frozen.WaitAsync(Eventually.Limit);
        await await Task.WhenAny(writes);
        Task reads = Task.WhenAll(client.Kv.GetAsync("ready"), client.Kv.GetAsync("ready"));
        await _clock.AdvanceUntilAsync("the calls have ended", () => reads.IsCompleted && writes.All(static write => write.IsCompleted));
        await reads;
        if (kind == ServerKind.Etcd)
            Assert.IsType<OutcomeUnknownException>(Assert.Single(writes, static write => write.IsFaulted).Exception!.InnerException);
        else
            Assert.Equal(1, Math.Abs((await writes[0]).Revision - (await writes[1]).Revision));

        _links["a:1"].Unblock();
        await _clock.AdvanceUntilAsync("the endpoint is ready again", () => client.Invoker.Pool.All.All(static one => one.IsOpen && !one.IsFailing));
    }

    [Fact]
    public async Task A_write_outlasts_a_pause_of_all_endpoints()
    {
        await using TenetClient client = await LinkedClientAsync(ServerKind.Tenet);
        _links.Values.ToList().ForEach(static link => link.Block());
        Task write = client.Kv.PutAsync("ready", "");
        await _clock.AdvanceUntilAsync("the client has noticed the pause", () => client.Invoker.Pool.Problem is not null);
        _links.Values.ToList().ForEach(static link => link.Unblock());
        await write.WaitAsync(Eventually.Limit);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_without_a_leader_costs_no_write(bool isRawCall)
    {
        await using FakeServer cutOff = await FakeServer.StartAsync(static context =>
            FakeServer.RefuseAsync(context, context.Request.Headers["hasleader"] == "true" ? EtcdErrors.NoLeader : EtcdErrors.Timeout));
        await using TenetClient client = Client(cutOff.Endpoint, (await servers.GetAsync(ServerKind.Tenet)).Endpoint);
        await Eventually.TrueAsync("the client has met the member", async _ =>
        {
            await (isRawCall ? client.Invoker.UnaryAsync(KvMethods.Put, new PutRequest { Key = Bytes.Of("ready") }, CallOptions.None) : PutSomeAsync(client));
            return client.Invoker.Pool.Problem?.Message == EtcdErrors.NoLeader.Message;
        });
    }

    [Fact]
    public async Task Without_a_leader_a_serializable_read_is_answered_and_a_write_is_known_to_have_failed()
    {
        await using FakeServer cutOff = await FakeServer.StartAsync(static context =>
            context.Request.Headers["hasleader"] == "true" ? FakeServer.RefuseAsync(context, EtcdErrors.NoLeader) : FakeServer.AnswerAsync(context, new RangeResponse()));
        TaskCompletionSource pausing = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _clock.TimerCreated = due => _ = due.TotalMilliseconds is > 20 and < 30 && pausing.TrySetResult();
        await using TenetClient client = Client(cutOff.Endpoint, $"127.0.0.1:{Ports.Next()}");
        Task write = client.Kv.PutAsync("key", "");
        await pausing.Task.WaitAsync(Eventually.Limit);
        Assert.Null(await client.Kv.GetAsync("key", new RangeOptions { Serializable = true }).WaitAsync(Eventually.Limit));
        _clock.Advance(Eventually.Limit);
        Assert.Equal("context deadline exceeded: etcdserver: no leader", (await Assert.ThrowsAsync<UnavailableException>(() => write.WaitAsync(Eventually.Limit))).Message);
    }

    [Fact]
    public async Task A_client_with_one_endpoint_sends_no_probes()
    {
        await using FakeServer server = await FakeServer.StartAsync(static context => FakeServer.AnswerAsync(context, new PutResponse { Header = new() }));
        await using TenetClient client = Client(server.Endpoint);
        await PutSomeAsync(client);
        _clock.Advance(TimeSpan.FromHours(1));
        await PutSomeAsync(client);
        Assert.Equal(0, server.HealthChecks);
    }

    private TenetClient Client(params string[] endpoints) => new(new TenetClientOptions { Endpoints = endpoints, AttemptFailed = _failed.Enqueue }.On(_clock));

    /// <summary>Creates a client with two ready endpoints, which are two links to one member.</summary>
    private async Task<TenetClient> LinkedClientAsync(ServerKind kind)
    {
        TestServer server = await servers.GetAsync(kind);
        TenetClient client = server.Client(_clock, options =>
        {
            (options.Endpoints, options.AttemptFailed) = ([.. _links.Keys], _failed.Enqueue);
            (options.DialTimeout, options.CallTimeout, options.KeepAliveTime) = (TimeSpan.FromSeconds(20), TimeSpan.FromHours(1), Timeout.InfiniteTimeSpan);
            options.Connect = (endpoint, cancellation) => _links[endpoint].Over(null)(server.Endpoint, cancellation);
        });
        await Eventually.TrueAsync("both endpoints are ready", async _ =>
        {
            await client.Kv.GetAsync("ready");
            return client.Invoker.Pool.All.All(static one => one is { IsOpen: true, IsProbed: false, ClusterId: not 0 });
        });
        return client;
    }

    private async Task PutSomeAsync(TenetClient client)
    {
        for (int i = 0; i < 6; i++)
            await client.Kv.PutAsync("ready", "").WaitAsync(Eventually.Limit);
        Assert.Empty(_failed);
    }
}
