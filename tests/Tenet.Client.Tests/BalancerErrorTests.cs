using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>A load balancer takes a request, and answers by itself. It may have passed the request on, so its answer is no refusal.</summary>
public sealed class BalancerErrorTests
{
    private const int RefusedStream = 7;

    private static readonly string[] Errors = ["http 500", "http 401", "http 403", "http 404", "http 413", "http 200", "reset 11", "reset 12", "status 99"];

    public enum Way
    {
        HttpClient,
        OwnConnection,
        Pieces,
        Blocking,
    }

    public static TheoryData<string> SomeErrors => [.. Errors];

    [Theory]
    [InlineData(Way.HttpClient)]
    [InlineData(Way.OwnConnection)]
    [InlineData(Way.Pieces)]
    [InlineData(Way.Blocking)]
    public async Task Every_HTTP_status_and_reset_leaves_a_write_in_doubt(Way way)
    {
        string error = "";
        await using FakeServer server = await FakeServer.StartAsync(context =>
            context.Request.Path == KvMethods.Put.Path ? FailAsync(context, Volatile.Read(ref error)) : FakeServer.AnswerAsync(context, new RangeResponse()));
        Dictionary<string, StatusCode> refusals = [];
        IEnumerable<string> statuses = Enumerable.Range(200, 400).Except([204, 205, 304]).Select(static status => $"http {status}");
        IEnumerable<string> resets = Enumerable.Range(1, 20).Except([RefusedStream]).Select(static code => $"reset {code}");
        foreach (string[] some in statuses.Concat(resets).Concat(["status 99", "status x"]).Chunk(50))
        {
            // HttpClient is left after many calls.
            await using Channel channel = await OpenAsync(server, way);
            using BlockingChannel blocking = channel.CreateBlocking();
            foreach (string next in some)
            {
                Volatile.Write(ref error, next);
                CallException failure = await Assert.ThrowsAsync<CallException>(() => way switch
                {
                    Way.Blocking => Task.Run(() => blocking.Unary(KvMethods.Put, new PutRequest(), CancellationToken.None)),
                    Way.Pieces => channel.BeginAsync(KvMethods.Put, new PutRequest(), CallOptions.None, null, CancellationToken.None),
                    _ => (Task)channel.UnaryAsync(KvMethods.Put, new PutRequest(), CallOptions.None),
                });
                if (!FailureKinds.MayHaveRun(failure))
                    refusals[next] = failure.Code;
            }
        }

        Assert.Empty(refusals);
    }

    [Theory]
    [InlineData("http 401", StatusCode.Unauthenticated)]
    [InlineData("http 403", StatusCode.PermissionDenied)]
    [InlineData("http 404", StatusCode.Unimplemented)]
    public async Task A_read_learns_that_its_path_is_forbidden_or_missing(string error, StatusCode code)
    {
        await using FakeServer server = await FakeServer.StartAsync(context => FailAsync(context, error));
        await using Channel channel = new(server.Endpoint);
        Assert.Equal(code, (await Assert.ThrowsAsync<CallException>(() => channel.UnaryAsync(KvMethods.Range, new RangeRequest(), CallOptions.None))).Code);
    }

    [Theory]
    [InlineData(Way.HttpClient, false)]
    [InlineData(Way.HttpClient, true)]
    [InlineData(Way.OwnConnection, false)]
    [InlineData(Way.OwnConnection, true)]
    public async Task A_refused_stream_is_sent_again_only_if_its_answer_had_not_begun(Way way, bool hasBegun)
    {
        int puts = 0;
        await using FakeServer server = await FakeServer.StartAsync(async context =>
        {
            if (context.Request.Path != KvMethods.Put.Path || Interlocked.Increment(ref puts) > 1)
            {
                await FakeServer.AnswerAsync(context, new PutResponse());
                return;
            }

            // More than the sockets hold, so the head has arrived when this ends.
            if (hasBegun)
                await FakeServer.SendAsync(context, new PutResponse { PrevKv = new() { Value = Bytes.Of(new string('v', 16 << 20)) } });
            await FailAsync(context, $"reset {RefusedStream}");
        });
        await using Channel channel = await OpenAsync(server, way);
        Exception? failure = await Record.ExceptionAsync(() => channel.UnaryAsync(KvMethods.Put, new PutRequest(), CallOptions.None));
        Assert.Equal((hasBegun, hasBegun ? 1 : 2), (failure is CallException end && FailureKinds.MayHaveRun(end), puts));
    }

    [Theory]
    [MemberData(nameof(SomeErrors))]
    public async Task A_write_is_repeated_with_its_ID(string error)
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);
        members.Then(context => FailAsync(context, error));
        await using TenetClient client = members.Client();
        Assert.Equal(7, (await client.Kv.PutAsync("a", "b").WaitAsync(Eventually.Limit)).Revision);
        Assert.Equal([members.Writes[0], members.Writes[0] with { IsRepeat = true }], members.Writes);
    }

    [Theory]
    [MemberData(nameof(SomeErrors))]
    public async Task A_write_without_an_ID_has_an_unknown_outcome(string error)
    {
        int writes = 0;
        await using FakeServer server = await FakeServer.StartAsync(context =>
        {
            Interlocked.Increment(ref writes);
            return FailAsync(context, error);
        });
        await using TenetClient client = new(server.Endpoint);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Kv.PutAsync("a", "b"));
        Assert.Equal(1, writes);
    }

    [Theory]
    [InlineData("http 200")]
    [InlineData("http 405")]
    public async Task A_watch_and_a_wait_for_a_lock_end_at_a_web_server_that_is_no_member(string page)
    {
        await using FakeServer server = await FakeServer.StartAsync(context => FailAsync(context, page));
        await using TenetClient client = new(server.Endpoint);
        await using IAsyncEnumerator<WatchEvent> events = client.Watch.EventsAsync(KeyRange.Single("k")).GetAsyncEnumerator();
        foreach (Task call in new Task[] { events.MoveNextAsync().AsTask(), client.Locks.AcquireAsync("job") })
            Assert.Contains("unexpected HTTP status", (await Assert.ThrowsAnyAsync<CallException>(() => call.WaitAsync(Eventually.Limit))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http 500")]
    [InlineData("reset 11")]
    [InlineData("reset 12")]
    [InlineData("status 99")]
    public async Task A_wait_for_a_lock_goes_on_whichever_of_its_calls_fails(string error)
    {
        TaskCompletionSource watchesAgain = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Protocol.Mvccpb.KeyValue holder = new() { Key = Bytes.Of("job/1"), CreateRevision = 2, ModRevision = 2, Lease = 1 };
        ResponseHeader header = new() { Revision = 3 };
        ConcurrentDictionary<string, bool> failed = [];
        await using FakeServer server = await FakeServer.StartAsync(context =>
        {
            string path = context.Request.Path;
            if (failed.TryAdd(path, true))
                return FailAsync(context, error);
            if (path == WatchMethods.Watch.Path)
            {
                watchesAgain.TrySetResult();
                return Task.Delay(Timeout.Infinite, context.RequestAborted);
            }

            return FakeServer.AnswerAsync(
                context,
                path == LeaseMethods.LeaseGrant.Path ? new LeaseGrantResponse { Header = header, ID = 2, TTL = 3600 }
                : path == KvMethods.Txn.Path ? new TxnResponse { Header = header, Succeeded = true, Responses = { new ResponseOp { ResponseRange = new() { Header = header, Count = 1 } } } }
                : path == KvMethods.Range.Path ? new RangeResponse { Header = header, Count = 1, Kvs = { holder } }
                : new LeaseRevokeResponse { Header = header });
        });
        await using TenetClient client = new(server.Endpoint);
        using CancellationTokenSource stop = new();
        Task waiting = client.Locks.AcquireAsync("job", new LockOptions { TimeToLive = TimeSpan.FromHours(1) }, stop.Token);
        await await Task.WhenAny(waiting, watchesAgain.Task).WaitAsync(Eventually.Limit);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    private static async Task<Channel> OpenAsync(FakeServer server, Way way)
    {
        Channel channel = new(server.Endpoint, new ChannelOptions { DialTimeout = Eventually.Limit });
        await Eventually.TrueAsync("the wanted connection", async _ =>
        {
            await Task.WhenAll(Enumerable.Range(0, way == Way.OwnConnection ? 100 : 1).Select(_ => channel.UnaryAsync(KvMethods.Range, new RangeRequest(), CallOptions.None)));
            return channel.HasDirectConnection == (way == Way.OwnConnection);
        });
        return channel;
    }

    private static async Task FailAsync(HttpContext context, string error)
    {
        context.Request.BodyReader.AdvanceTo((await context.Request.BodyReader.ReadAsync()).Buffer.End);
        switch (error.Split(' '))
        {
            case ["http", var status]:
                (context.Response.StatusCode, context.Response.ContentType) = (int.Parse(status, null), "text/plain");
                await context.Response.WriteAsync("Internal Server Error");
                break;
            case ["reset", var code]:
                context.Features.GetRequiredFeature<IHttpResetFeature>().Reset(int.Parse(code, null));
                break;
            case [_, var status]:
                (context.Response.ContentType, context.Response.Headers["grpc-status"]) = ("application/grpc", status);
                break;
        }
    }
}
