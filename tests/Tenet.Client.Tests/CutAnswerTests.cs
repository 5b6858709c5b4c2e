using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Framing;

namespace Tenet.Client.Tests;

/// <summary>An older member may end a call in the middle of a message, with a status that says why.</summary>
public sealed class CutAnswerTests
{
    private const string Reason = "etcdserver: this member is short of memory";

    private static readonly ChannelOptions Patient = new() { DialTimeout = Eventually.Limit };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_fails_with_the_status_and_is_not_repeated(bool afterManyCalls)
    {
        int deletions = 0;
        await using FakeServer server = await FakeServer.StartAsync(context =>
        {
            if (context.Request.Path == KvMethods.Put.Path)
                return FakeServer.AnswerAsync(context, new PutResponse { Header = new() });
            Interlocked.Increment(ref deletions);
            return CutAsync(context, new DeleteRangeResponse { PrevKvs = { Pair(1) } }, new DeleteRangeResponse { PrevKvs = { Pair(2) } });
        });
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [server.Endpoint] });
        await Eventually.TrueAsync("the wanted connection", async _ =>
        {
            await Task.WhenAll(Enumerable.Range(0, afterManyCalls ? 100 : 1).Select(_ => client.Kv.PutAsync("many", "calls")));
            return client.Invoker.Pool.All.Any(static place => place.Channel.HasDirectConnection) == afterManyCalls;
        });
        AssertCut(await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Invoker.UnaryAsync(KvMethods.DeleteRange, new DeleteRangeRequest(), CallOptions.None)));
        Assert.Equal(1, deletions);
    }

    [Fact]
    public async Task A_read_is_repeated_and_gives_only_the_whole_answer()
    {
        int reads = 0;
        RangeResponse whole = new() { Kvs = { Pair(1), Pair(2) } };
        await using FakeServer server = await FakeServer.StartAsync(context => Interlocked.Increment(ref reads) <= 2
            ? CutAsync(context, new RangeResponse { Kvs = { Pair(1) } }, new RangeResponse { Kvs = { Pair(2) } })
            : FakeServer.AnswerAsync(context, whole));
        await using Channel channel = new(server.Endpoint, Patient);
        AssertCut(await Assert.ThrowsAsync<CallException>(() => channel.UnaryAsync(KvMethods.Range, new RangeRequest(), CallOptions.None)));
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [server.Endpoint] });
        Assert.Equal(whole, await client.Invoker.UnaryAsync(KvMethods.Range, new RangeRequest(), CallOptions.None));
    }

    [Fact]
    public async Task A_stream_gives_its_whole_messages_and_then_the_status()
    {
        RangeStreamResponse chunk = new() { RangeResponse = new RangeResponse { Kvs = { Pair(1) } } };
        await using FakeServer server = await FakeServer.StartAsync(async context =>
        {
            await SendAsync(context, chunk, missing: 0);
            await CutAsync(context, chunk, chunk);
        });
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [server.Endpoint] });
        List<RangeStreamResponse> chunks = [];
        AssertCut(await Assert.ThrowsAsync<UnavailableException>(async () =>
        {
            await foreach (RangeStreamResponse response in client.Invoker.ServerStreamAsync(KvMethods.RangeStream, new RangeRequest(), CallOptions.None))
                chunks.Add(response);
        }));
        Assert.Equal(chunk, Assert.Single(chunks));
    }

    [Fact]
    public async Task A_body_keeps_its_last_bytes_if_the_status_is_not_OK()
    {
        await using FakeServer server = await FakeServer.StartAsync(async context =>
        {
            await SendAsync(context, new RangeResponse { Kvs = { Pair(1), Pair(2) } }, missing: 0);
            End(context);
        });
        await using Channel channel = new(server.Endpoint, Patient);
        using ResponseBody body = (await channel.BeginAsync(KvMethods.Range, new RangeRequest(), CallOptions.None, null, CancellationToken.None)).Body!;
        await body.ReadAsync(new byte[body.Length - 1], CancellationToken.None);
        AssertCut(await Assert.ThrowsAsync<CallException>(async () => await body.ReadAsync(new byte[1], CancellationToken.None)));
    }

    [Fact]
    public async Task A_watch_resumes_after_its_last_whole_response()
    {
        ConcurrentQueue<long> starts = new();
        await using FakeServer server = await FakeServer.StartAsync(async context =>
        {
            ReadResult read = await context.Request.BodyReader.ReadAtLeastAsync(MessageFrame.HeaderBytes + 1);
            long start = WatchRequest.Parser.ParseFrom(read.Buffer.Slice(MessageFrame.HeaderBytes).ToArray()).CreateRequest.StartRevision;
            context.Request.BodyReader.AdvanceTo(read.Buffer.End);
            starts.Enqueue(start);
            await SendAsync(context, new WatchResponse { Header = new() { Revision = 100 }, Created = true }, missing: 0);
            await SendAsync(context, Change(start), missing: 0);
            await CutAsync(context, Change(start + 1), Change(start + 2));
        });
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [server.Endpoint] });
        using CancellationTokenSource limit = new(Eventually.Limit);
        List<long> revisions = [];
        await foreach (WatchEvent change in client.Watch.EventsAsync(KeyRange.All, new WatchOptions { StartRevision = 5 }, limit.Token))
        {
            revisions.Add(change.Item.ModRevision);
            if (revisions.Count == 3)
                break;
        }

        Assert.Equal([5, 6, 7], revisions);
        Assert.Equal([5, 6, 7], starts);
    }

    private static Protocol.Mvccpb.KeyValue Pair(long revision) => new() { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFrom(new byte[100_000]), ModRevision = revision };

    private static WatchResponse Change(long revision) => new() { Header = new() { Revision = 100 }, Events = { new Protocol.Mvccpb.Event { Kv = Pair(revision) } } };

    private static void AssertCut(CallException failure) => Assert.Equal((StatusCode.Unavailable, Reason), (failure.Code, failure.Message));

    /// <summary>Announces both parts as one message and sends the first, which could be decoded by itself.</summary>
    private static async Task CutAsync(HttpContext context, IMessage sent, IMessage rest)
    {
        await SendAsync(context, sent, rest.CalculateSize());
        End(context);
    }

    private static async Task SendAsync(HttpContext context, IMessage message, int missing)
    {
        if (!context.Response.HasStarted)
            context.Response.ContentType = "application/grpc";
        byte[] frame = new byte[MessageFrame.HeaderBytes + message.CalculateSize()];
        MessageFrame.WriteHeader(frame, compressed: false, message.CalculateSize() + missing);
        message.WriteTo(frame.AsSpan(MessageFrame.HeaderBytes));
        await context.Response.BodyWriter.WriteAsync(frame);
    }

    private static void End(HttpContext context)
    {
        context.Response.AppendTrailer("grpc-status", "14");
        context.Response.AppendTrailer("grpc-message", Reason);
    }
}
