using Microsoft.AspNetCore.Http;
using Tenet.Client.Calls;
using Tenet.Client.Routing;
using Tenet.Client.Tests.Faults;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>When the decision on a restore waits for a silent endpoint. The client follows cluster 1, which the silent endpoints would name too.</summary>
public sealed class SilentVoteTests
{
    /// <summary>Longer than a test moves the clock in small steps, so no question times out.</summary>
    private static readonly TimeSpan s_dialTimeout = TimeSpan.FromHours(4);

    private readonly VirtualClock _clock = new();
    private readonly BlockableLink _silence = new();
    private volatile uint _cluster = 1;

    [Theory]
    [InlineData("new new silent", 0)]
    [InlineData("new silent", 1)]
    [InlineData("new new silent silent", 1)]
    public async Task Each_restore_is_noticed_without_the_answer_of_a_silent_endpoint(string endpoints, int silentHours)
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using TenetClient client = await FollowAsync(server, endpoints, silentHours);
        foreach (uint restored in (uint[])[2, 3])
        {
            Epoch epoch = client.Invoker.Pool.History!.Current;
            _cluster = restored;
            Task deciding = ExamineFirstAsync(client);
            await _clock.AdvanceUntilAsync("the client has decided", () => deciding.IsCompleted);
            Assert.True(epoch.HasEnded);
        }
    }

    [Theory]
    [InlineData("new silent", 0)]
    [InlineData("new silent silent", 1)]
    [InlineData("new old silent", 1)]
    [InlineData("stray silent", 1)]
    public async Task An_endpoint_that_may_only_be_slow_or_may_outvote_the_others_is_heard(string endpoints, int silentHours)
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using TenetClient client = await FollowAsync(server, endpoints, silentHours);
        _cluster = 2;
        Task deciding = ExamineFirstAsync(client);
        for (int counts = 0; counts < 3; counts++)
            await _clock.ElapseAsync(TimeSpan.FromMilliseconds(100));
        _silence.Unblock();
        await Assert.ThrowsAsync<CallException>(() => deciding.WaitAsync(Eventually.Limit));
        Assert.Null(client.Invoker.Pool.History!.Current.Start);
    }

    [Fact]
    public async Task A_stray_endpoint_is_outvoted_without_the_answer_of_a_silent_one()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using TenetClient client = await FollowAsync(server, "new old old silent", silentHours: 0);
        _cluster = 2;
        await Assert.ThrowsAsync<CallException>(() => ExamineFirstAsync(client).WaitAsync(Eventually.Limit));
    }

    private static Task ExamineFirstAsync(TenetClient client) => client.Invoker.Pool.History!.ExamineAsync(client.Invoker.Pool.InUse[0]);

    /// <summary>The name of an endpoint says how it answers. A stray one has never served cluster 1.</summary>
    private async Task<TenetClient> FollowAsync(FakeServer server, string endpoints, int silentHours)
    {
        _silence.Block();
        TenetClientOptions options = new TenetClientOptions { Endpoints = ["old:99"] }.On(_clock);
        options.DialTimeout = s_dialTimeout;
        options.Connect = (endpoint, cancellation) => (IsSilent(endpoint) ? _silence : new()).Over(null)(server.Endpoint, cancellation);
        TenetClient client = new(options);
        await client.Kv.GetAsync("key");
        client.Invoker.UseEndpoints([.. endpoints.Split(' ').Select(static (name, i) => $"{name}:{i + 1}")]);
        foreach (RoutedEndpoint endpoint in client.Invoker.Pool.InUse)
        {
            if (IsSilent(endpoint.Channel.Endpoint))
                client.Invoker.Pool.Probe(endpoint);
            else
                await client.Invoker.Pool.History!.IdentifyAsync(endpoint);
        }

        _clock.Advance(TimeSpan.FromHours(silentHours));
        return client;

        static bool IsSilent(string endpoint) => endpoint.StartsWith("silent", StringComparison.Ordinal);
    }

    private Task AnswerAsync(HttpContext context)
    {
        uint cluster = context.Request.Host.Host switch
        {
            "new" => _cluster,
            "stray" => 2,
            _ => 1,
        };
        return FakeServer.AnswerAsync(context, new RangeResponse { Header = new() { ClusterId = cluster, Revision = 1 } });
    }
}
