using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;
using Tenet.Proxy.Tests.Support;
using static Tenet.Proxy.Tests.Support.ProxyBed;

namespace Tenet.Proxy.Tests.Keys;

public sealed class LargeAnswerTests
{
    private const int Mebibyte = 1 << 20;

    [Theory]
    [InlineData("pieces")]
    [InlineData("log")]
    [InlineData("leasing")]
    [InlineData("another invoker")]
    public async Task Large_answers_have_the_bytes_of_the_member(string way)
    {
        await using ProxyBed bed = await StartAsync(options => options with { LogsCalls = way == "log", LeasingPrefix = way == "leasing" ? "owners/" : "" });
        bed.Probe.ReadsInPieces = way != "another invoker";
        await FillAsync(bed, "");
        RangeRequest all = new() { Key = B("k"), RangeEnd = B("l") };
        await AssertSameAsync(bed, KvMethods.Range.Path, all);
        await AssertSameAsync(bed, KvMethods.Txn.Path, new TxnRequest { Success = { new RequestOp { RequestRange = all }, new RequestOp { RequestRange = all } } });
        await AssertSameAsync(bed, KvMethods.Range.Path, new RangeRequest { Key = B("k1"), Revision = 4 });

        RangeResponse before = await bed.Direct.UnaryAsync(KvMethods.Range, all, CallOptions.None);
        PutResponse put = await bed.Client.UnaryAsync(KvMethods.Put, new PutRequest { Key = B("k0"), PrevKv = true }, CallOptions.None);
        Assert.Equal(before.Kvs[0], put.PrevKv);
        DeleteRangeResponse deleted = await bed.Client.UnaryAsync(KvMethods.DeleteRange, new DeleteRangeRequest { Key = B("k1"), RangeEnd = B("l"), PrevKv = true }, CallOptions.None);
        Assert.Equal(before.Kvs.Skip(1), deleted.PrevKvs);
    }

    [Fact]
    public async Task A_large_value_arrives_after_many_small_calls()
    {
        await using ProxyBed bed = await StartAsync();
        await FillAsync(bed, "");
        for (int round = 0; round < 10; round++)
        {
            await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => bed.ReadAsync("none")));
            await AssertSameAsync(bed, KvMethods.Range.Path, new RangeRequest { Key = B("k1") });
        }
    }

    [Fact]
    public async Task A_large_answer_loses_its_namespace()
    {
        await using ProxyBed bed = await StartAsync(static options => options with { Namespace = "team/" });
        await FillAsync(bed, "team/");
        Assert.Equal((await bed.ReadAsync("team/k", "team/l", bed.Direct)).Select(static pair => pair["team/".Length..]), await bed.ReadAsync("k", "l"));
    }

    [Fact]
    public async Task A_write_with_a_large_answer_is_seen_at_once_by_reads_from_memory()
    {
        await using ProxyBed bed = await StartAsync(static options => options with { Clock = new VirtualClock() });
        await FillAsync(bed, "");
        RangeRequest count = new() { Key = B("k"), RangeEnd = B("l"), CountOnly = true, Serializable = true };
        Assert.Equal(8, (await bed.Client.UnaryAsync(KvMethods.Range, count, CallOptions.None)).Count);
        using ResponseBody unread = await BeginAsync(bed.Client, KvMethods.DeleteRange, new DeleteRangeRequest { Key = B("k"), RangeEnd = B("l"), PrevKv = true });
        Assert.Equal(0, (await bed.Client.UnaryAsync(KvMethods.Range, count, CallOptions.None)).Count);
    }

    [Fact]
    public async Task A_large_answer_passes_the_check_of_the_order_with_its_revision()
    {
        await using ProxyBed bed = await StartAsync(static options => options with { SerializableOrdering = true });
        await FillAsync(bed, "");
        await bed.PutAsync("later", "");
        await AssertSameAsync(bed, KvMethods.Range.Path, new RangeRequest { Key = B("k"), RangeEnd = B("l"), Serializable = true });
    }

    [Fact]
    public async Task The_server_is_read_no_faster_than_the_caller_reads_and_other_calls_pass()
    {
        await using LargeAnswerServer bed = await LargeAnswerServer.StartAsync();
        using ResponseBody body = await BeginAsync(bed.Client, KvMethods.Range, LargeAnswerServer.Of(1024 * Mebibyte));
        for (int i = 0; i < 200; i++)
            Assert.Equal(7, (await bed.Client.UnaryAsync(KvMethods.Range, LargeAnswerServer.Of(0), CallOptions.None).WaitAsync(MaxWait)).Count);
        Assert.Equal(32, (await bed.Client.UnaryAsync(KvMethods.Range, LargeAnswerServer.Of(8 * Mebibyte), CallOptions.None).WaitAsync(MaxWait)).Count);
        Assert.InRange(bed.Produced - (8 * Mebibyte), 1, 2 * Mebibyte);

        await body.ReadAsync(new byte[4 * Mebibyte], CancellationToken.None).AsTask().WaitAsync(MaxWait);
        body.Dispose();
        await Eventually.TrueAsync("the server's answer has ended", () => bed.OpenAnswers == 0);
        // HttpClient may widen each of the two windows to twice what has been read.
        Assert.InRange(bed.Produced - (8 * Mebibyte), 4 * Mebibyte, 40 * Mebibyte);
    }

    [Theory]
    [InlineData("")]
    [InlineData("team/")]
    public async Task An_answer_that_the_server_cuts_off_ends_with_its_status(string prefix)
    {
        await using LargeAnswerServer bed = await LargeAnswerServer.StartAsync(prefix);
        bed.FailsAt = Mebibyte;
        CallException failure = await Assert.ThrowsAsync<CallException>(
            () => bed.Client.UnaryAsync(KvMethods.Range, LargeAnswerServer.Of(4 * Mebibyte), CallOptions.None).WaitAsync(MaxWait));
        Assert.Equal((LargeAnswerServer.CutOff.Code, "stream terminated by RST_STREAM with error code: REFUSED_STREAM; if the member has cut off its answer, its log says why"), (failure.Code, failure.Message));
    }

    [Fact]
    public async Task An_answer_that_is_needed_whole_and_cannot_fit_is_refused_unread()
    {
        const int Bytes = int.MaxValue - 101;
        // With more memory, every answer that gRPC allows fits.
        if (GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 18 >= Bytes)
            return;
        await using LargeAnswerServer bed = await LargeAnswerServer.StartAsync("team/");
        CallException failure = await Assert.ThrowsAsync<CallException>(() => bed.Client.UnaryAsync(KvMethods.Range, LargeAnswerServer.Of(Bytes), CallOptions.None).WaitAsync(MaxWait));
        Assert.Equal(StatusCode.ResourceExhausted, failure.Code);
        Assert.Contains("ask for less at once", failure.Message, StringComparison.Ordinal);
        Assert.InRange(bed.Produced, 1, 2 * Mebibyte);
    }

    [Fact]
    public async Task A_write_whose_answer_is_lost_in_the_proxy_says_that_it_was_carried_out()
    {
        await using LargeAnswerServer bed = await LargeAnswerServer.StartAsync("team/");
        bed.FailsAt = 8 * Mebibyte;
        PutRequest put = new() { Key = ProxyBed.B("a"), PrevKv = true, Lease = 16 * Mebibyte };
        CallException failure = await Assert.ThrowsAsync<CallException>(() => bed.Client.UnaryAsync(KvMethods.Put, put, CallOptions.None).WaitAsync(MaxWait));
        Assert.Equal(StatusCode.Internal, failure.Code);
        Assert.StartsWith("the request was carried out, but its answer is lost: ", failure.Message, StringComparison.Ordinal);
    }

    private static async Task<ResponseBody> BeginAsync<TRequest, TResponse>(Channel caller, ClientMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class
        => (await caller.BeginAsync(method, request, CallOptions.None, null, CancellationToken.None).WaitAsync(MaxWait)).Body!;

    private static async Task FillAsync(ProxyBed bed, string prefix)
    {
        for (int i = 0; i < 8; i++)
            await bed.PutAsync($"{prefix}k{i}", string.Join(',', Enumerable.Range(i * 100_000, 50_000)), bed.Direct);
    }

    private static async Task AssertSameAsync(ProxyBed bed, string path, IMessage request)
    {
        ClientMethod<RawMessage, RawMessage> raw = new(path, RawCodec.Instance, RawCodec.Instance);
        RawMessage direct = await bed.Direct.UnaryAsync(raw, new RawMessage(request.ToByteArray()), CallOptions.None);
        RawMessage passed = await bed.Client.UnaryAsync(raw, new RawMessage(request.ToByteArray()), CallOptions.None).WaitAsync(MaxWait);
        Assert.True(direct.Bytes.Length > ResponseBody.SmallBytesMax);
        Assert.True(direct.Bytes.AsSpan().SequenceEqual(passed.Bytes));
    }
}
