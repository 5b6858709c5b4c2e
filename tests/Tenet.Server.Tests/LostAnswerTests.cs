using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Errors;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.SelfHealing;
using Tenet.Server.Tests.Support;
using Tenet.State.Watch;

namespace Tenet.Server.Tests;

/// <summary>A read that only a response needs meets damage. The member goes on, and the caller learns what was written.</summary>
public sealed class LostAnswerTests
{
    private static readonly ByteString Damaged = ByteString.CopyFromUtf8("a");
    private static readonly ByteString Sound = ByteString.CopyFromUtf8("k1");
    private static readonly ByteString Fresh = ByteString.CopyFromUtf8("fresh");

    private readonly TestCluster _cluster = Harm.Filled(1);

    public LostAnswerTests() => Harm.Rot(_cluster[0]);

    private Member Member => _cluster[0].Running;

    [Theory]
    [InlineData("put", true)]
    [InlineData("deletion", true)]
    [InlineData("deletion of a range", true)]
    [InlineData("transaction that puts", true)]
    [InlineData("transaction that deletes in another", true)]
    [InlineData("transaction that deletes nothing", false)]
    [InlineData("transaction whose comparison fails", false)]
    public void The_error_says_whether_the_request_has_written(string kind, bool writes)
    {
        long before = _cluster.Put(_cluster[0], "k1", "v").Header.Revision;

        EtcdError error = Assert.Throws<RefusalException>(() => Send(kind)).Error;

        EtcdError lost = new(StatusCode.Internal, "etcdserver: the write was carried out, but its answer is lost: the database of this member is damaged and does not heal; see the member's log");
        Assert.Equal(writes ? lost : MemberErrors.DamagedUnhealed, error);
        Assert.Equal(before + (writes ? 2 : 1), _cluster.Put(_cluster[0], "after", "v").Header.Revision);
        Assert.Null(_cluster[0].Failure);
    }

    [Fact]
    public void A_watcher_of_damaged_history_fails_and_its_neighbour_gets_its_events()
    {
        _cluster.Put(_cluster[0], "fresh", "v");
        using TestCall unlucky = new(), lucky = new();
        (Task failing, _) = Watch(new() { Key = Damaged, StartRevision = 1 }, unlucky);
        (Task going, CollectingWriter<WatchReply, WatchResponse> responses) = Watch(new() { Key = Fresh, StartRevision = 1 }, lucky);

        _cluster.RunUntil(() => failing.IsCompleted && responses.Items.Any(static response => response.Events.Count == 1));

        Assert.Equal(MemberErrors.DamagedUnhealed, Assert.IsType<RefusalException>(failing.Exception?.InnerException).Error);
        Assert.False(going.IsCompleted);
        Assert.Null(_cluster[0].Failure);
    }

    private static RequestOp Delete(ByteString key) => new() { RequestDeleteRange = new() { Key = key } };

    private IMessage Send(string kind)
    {
        RequestOp get = new() { RequestRange = new() { Key = Damaged } };
        RequestOp put = new() { RequestPut = new() { Key = Sound } };
        Compare fails = new() { Key = Damaged, Target = Compare.Types.CompareTarget.Mod, ModRevision = 1 };
        return kind switch
        {
            "put" => _cluster.Run(Member.Kv.Put(new() { Key = Damaged, PrevKv = true }, _cluster.Call)),
            "deletion" => _cluster.Run(Member.Kv.DeleteRange(new() { Key = Damaged, PrevKv = true }, _cluster.Call)),
            "deletion of a range" => _cluster.Run(Member.Kv.DeleteRange(new() { Key = Damaged, RangeEnd = Fresh, PrevKv = true }, _cluster.Call)),
            "transaction that puts" => Txn(new() { Success = { get, put } }),
            "transaction that deletes in another" => Txn(new() { Success = { get, new RequestOp { RequestTxn = new() { Success = { Delete(Sound) } } } } }),
            "transaction that deletes nothing" => Txn(new() { Success = { get, Delete(Fresh) } }),
            _ => Txn(new() { Compare = { fails }, Success = { put }, Failure = { get } }),
        };

        TxnResponse Txn(TxnRequest request) => _cluster.Run(Member.Kv.Txn(request, _cluster.Call));
    }

    private (Task Watching, CollectingWriter<WatchReply, WatchResponse> Responses) Watch(WatchCreateRequest request, TestCall call)
    {
        QueueReader<WatchRequest> requests = new();
        CollectingWriter<WatchReply, WatchResponse> responses = new(static reply => reply.ToMessage());
        requests.Send(new WatchRequest { CreateRequest = request });
        return (Member.Watch.Watch(requests, responses, call), responses);
    }
}
