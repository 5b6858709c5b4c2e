using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Server.Tests.Support;
using Tenet.State.Mvcc;
using Tenet.State.Watch;

namespace Tenet.Server.Tests;

/// <summary>A program that calls the services itself gets large answers whole, whether their records were kept or not.</summary>
public sealed class WholeAnswerTests
{
    private static readonly ByteString First = ByteString.CopyFromUtf8("k");
    private static readonly ByteString End = ByteString.CopyFromUtf8("l");
    private static readonly string[] Values = [.. "abcdef".Select(static letter => new string(letter, 100_000))];

    [Theory]
    [InlineData(0)]
    [InlineData(1 << 20)]
    [InlineData(8 << 20)]
    public void Large_ranges_and_previous_values_arrive_whole_and_leave_nothing_charged(int keptBytes)
    {
        using TestMember member = Filled(keptBytes);
        RangeRequest range = new() { Key = First, RangeEnd = End, Limit = 5 };
        PutRequest put = TestMember.PutRequest("k0", Values[0]);
        put.PrevKv = true;

        using RangeResult found = member.Run(member.Member.Kv.Range(range, member.Call));
        TxnResponse read = member.Run(member.Member.Kv.Txn(new() { Success = { Enumerable.Repeat(new RequestOp { RequestRange = range }, 9) } }, member.Call));
        PutResponse replaced = member.Run(member.Member.Kv.Put(put, member.Call));
        DeleteRangeResponse deleted = member.Run(member.Member.Kv.DeleteRange(new() { Key = First, RangeEnd = End, PrevKv = true }, member.Call));

        Assert.Equal((7L, 6L, 5, true), (found.Revision, found.Count, found.KvCount, found.More));
        Assert.Equal(Values[..5], found.ToResponse().Kvs.Select(TextOf));
        Assert.Equal(Values[..5], read.Responses[8].ResponseRange.Kvs.Select(TextOf));
        Assert.Equal(Values[0], TextOf(replaced.PrevKv));
        Assert.Equal(Values, deleted.PrevKvs.Select(TextOf));
        Assert.Equal(0, member.Call.Account.Held);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 3)]
    public void A_large_watch_response_arrives_whole_or_in_fragments(bool fragment, int messages)
    {
        using TestMember member = Filled(keptBytes: 0);
        using TestCall call = new();
        QueueReader<WatchRequest> requests = new();
        CollectingWriter<WatchReply, WatchResponse> responses = new(static reply => reply.ToMessage());
        requests.Send(new WatchRequest { CreateRequest = new() { Key = First, RangeEnd = End, PrevKv = true, Fragment = fragment, WatchId = 5 } });
        Task watching = member.Member.Watch.Watch(requests, responses, call);
        member.RunUntil(() => responses.Items.Count == 1);

        DeleteRangeResponse deleted = member.Run(member.Member.Kv.DeleteRange(new() { Key = First, RangeEnd = End }, member.Call));
        member.RunUntil(() => responses.Items is [_, .., { Fragment: false }]);
        call.Cancel();
        member.RunUntil(() => watching.IsCompleted);

        WatchResponse[] got = [.. responses.Items.Skip(1)];
        Event[] events = [.. got.SelectMany(static response => response.Events)];
        Assert.Equal(messages, got.Length);
        Assert.All(got, response => Assert.Equal((5L, new ResponseHeader(deleted.Header) { Revision = response.Fragment ? 7 : 8 }), (response.WatchId, response.Header)));
        Assert.All(events, static change => Assert.Equal((Event.Types.EventType.Delete, 8L), (change.Type, change.Kv.ModRevision)));
        Assert.Equal(Values, events.Select(static change => TextOf(change.PrevKv)));
        Assert.Equal(0, call.Account.Held);
    }

    [Fact]
    public void A_program_may_reuse_the_memory_of_its_value_after_the_answer()
    {
        using TestMember member = TestMember.Started();
        using TestCall call = new();
        QueueReader<WatchRequest> requests = new();
        CollectingWriter<WatchReply, WatchReply> responses = new(static reply => reply);
        requests.Send(new WatchRequest { CreateRequest = new() { Key = First } });
        Task watching = member.Member.Watch.Watch(requests, responses, call);
        member.RunUntil(() => responses.Items.Count == 1);

        byte[] value = new byte[5_000];
        member.Run(member.Member.Kv.Put(new() { Key = First, Value = UnsafeByteOperations.UnsafeWrap(value) }, member.Call));
        member.RunUntil(() => responses.Items.Count == 2);
        Array.Fill(value, (byte)1);
        call.Cancel();
        member.RunUntil(() => watching.IsCompleted);

        Assert.Equal(new byte[5_000], responses.Items[1].ToMessage().Events[0].Kv.Value.ToByteArray());
    }

    private static string TextOf(KeyValue pair) => pair.Value.ToStringUtf8();

    private static TestMember Filled(int keptBytes)
    {
        TestMember member = TestMember.Started(replace: environment => environment with { ReadLimits = new() { KeptBytesMax = keptBytes }, FragmentBytes = 250_000 });
        for (int i = 0; i < Values.Length; i++)
            member.Put($"k{i}", Values[i]);
        return member;
    }
}
