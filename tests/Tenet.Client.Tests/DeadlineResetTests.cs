using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>etcd resets a stream when its deadline passes. Here the server's timer always fires before the client's.</summary>
public sealed class DeadlineResetTests
{
    private const int Cancel = 8;

    private static readonly TimeSpan s_limit = TimeSpan.FromHours(1);

    private readonly VirtualClock _clock = new();

    [Theory]
    [InlineData(false, 1, StatusCode.DeadlineExceeded)]
    [InlineData(true, 1, StatusCode.DeadlineExceeded)]
    [InlineData(false, 1000, StatusCode.Cancelled)]
    [InlineData(true, 1000, StatusCode.Cancelled)]
    public async Task A_reset_is_a_timeout_only_at_the_deadline(bool afterManyCalls, int earlyMilliseconds, StatusCode expected)
    {
        await using FakeServer server = await FakeServer.StartAsync(context =>
            context.Request.Path == KvMethods.Put.Path ? ResetAsync(context, earlyMilliseconds) : FakeServer.AnswerAsync(context, new RangeResponse()));
        await using Channel channel = new(server.Endpoint, new ChannelOptions { DialTimeout = Timeout.InfiniteTimeSpan, Time = _clock });
        await Eventually.TrueAsync("the wanted connection", async _ =>
        {
            await Task.WhenAll(Enumerable.Range(0, afterManyCalls ? 100 : 1).Select(_ => channel.UnaryAsync(KvMethods.Range, new RangeRequest(), CallOptions.None)));
            return channel.HasDirectConnection == afterManyCalls;
        });

        CallException failure = await Assert.ThrowsAsync<CallException>(() => channel.UnaryAsync(KvMethods.Put, new PutRequest(), new CallOptions { Timeout = s_limit }));
        Assert.Equal(expected, failure.Code);
    }

    /// <summary>A restored etcd lets calls with an older token hang. Behind a proxy the connection stays, so only the timeout shows it.</summary>
    [Fact]
    public async Task A_token_whose_calls_hang_until_a_reset_is_replaced()
    {
        string valid = "before.900";
        await using FakeServer proxy = await FakeServer.StartAsync(context =>
        {
            string token = Volatile.Read(ref valid);
            if (context.Request.Path == AuthMethods.Authenticate.Path)
                return FakeServer.AnswerAsync(context, new AuthenticateResponse { Token = token });
            return context.Request.Headers["token"] == token ? FakeServer.AnswerAsync(context, new PutResponse { Header = new() }) : ResetAsync(context, earlyMilliseconds: 1);
        });
        await using TenetClient client = new(new TenetClientOptions
        {
            Endpoints = [proxy.Endpoint],
            User = "app",
            Password = "app",
            TimeProvider = _clock,
            DialTimeout = s_limit,
            CallTimeout = s_limit,
            KeepAliveTime = Timeout.InfiniteTimeSpan,
        });
        await client.Kv.PutAsync("key", "");

        Volatile.Write(ref valid, "after.10");
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Kv.PutAsync("key", ""));
        await Eventually.TrueAsync("the check of the endpoint has ended", () => !client.Invoker.Pool.All[0].IsProbed);
        await client.Kv.PutAsync("key", "").WaitAsync(Eventually.Limit);
    }

    private async Task ResetAsync(HttpContext context, int earlyMilliseconds)
    {
        await context.Request.Body.CopyToAsync(Stream.Null);
        _clock.Advance(s_limit - TimeSpan.FromMilliseconds(earlyMilliseconds));
        context.Features.GetRequiredFeature<IHttpResetFeature>().Reset(Cancel);
    }
}
