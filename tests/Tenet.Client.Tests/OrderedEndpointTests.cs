using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>How tenetctl chooses a member on a machine of the cluster.</summary>
public sealed class OrderedEndpointTests
{
    private static readonly CallOptions Limit = new() { Timeout = TimeSpan.FromSeconds(30) };

    private readonly ConcurrentQueue<string> _puts = new();

    [Theory]
    [InlineData("sound", "sound", "own")]
    [InlineData("learner", "sound", "other")]
    [InlineData("leaderless", "sound", "other")]
    [InlineData("leaderless", "leaderless", "own")]
    [InlineData("learner", "leaderless", "other")]
    [InlineData("cut off", "sound", "other")]
    public async Task A_write_goes_once_to_the_first_member_with_a_quorum_or_else_to_the_first_voter(string ownState, string otherState, string expected)
    {
        await using FakeServer own = await FakeServer.StartAsync(context => AnswerAsync(context, "own", ownState));
        await using FakeServer other = await FakeServer.StartAsync(context => AnswerAsync(context, "other", otherState));
        TenetClientOptions options = new() { Endpoints = [own.Endpoint, other.Endpoint], OrdersEndpoints = true, DialTimeout = TimeSpan.FromMinutes(1) };

        // Time stands still unless a member is silent, so a slow machine does not use up the first one's head start.
        await using ClientInvoker invoker = new(ownState == "cut off" ? options : options.On(new VirtualClock()));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => invoker.UnaryAsync(KvMethods.Put, new PutRequest(), Limit).WaitAsync(Eventually.Limit));
        Assert.Equal([expected], _puts);
    }

    private Task AnswerAsync(HttpContext context, string name, string state)
    {
        if (context.Request.Path == KvMethods.Put.Path)
        {
            _puts.Enqueue(name);
            return FakeServer.RefuseAsync(context, EtcdErrors.Timeout);
        }

        return state switch
        {
            "learner" => FakeServer.RefuseAsync(context, EtcdErrors.NotSupportedForLearner),
            "leaderless" => FakeServer.RefuseAsync(context, EtcdErrors.NoLeader),
            "cut off" => Task.Delay(Timeout.Infinite, context.RequestAborted),
            _ => FakeServer.AnswerAsync(context, new MemberListResponse()),
        };
    }
}
