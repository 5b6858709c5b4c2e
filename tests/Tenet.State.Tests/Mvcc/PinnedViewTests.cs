using System.Buffers;
using System.Net;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc;
using Tenet.State.Tests.Apply;
using Tenet.State.Watch;
using static Tenet.State.Tests.Mvcc.StoreFixture;

namespace Tenet.State.Tests.Mvcc;

/// <summary>A read in steps gives the state of its revision, or fails, whatever happens between two steps.</summary>
public sealed class PinnedViewTests
{
    private const int Keys = 1_500;

    private static readonly RangeRequest All = new() { Key = Bytes("k"), RangeEnd = Bytes("l") };

    /// <summary>A call that has no spare memory, so that everything is read twice.</summary>
    private readonly CallAccount _call = new UsageLedger(0, TimeSpan.Zero, NoLog.Instance).Connect(new IPEndPoint(IPAddress.Loopback, 1), null, false, static () => { }).Own;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compaction_waits_for_an_answer_until_its_view_is_revoked(bool revokes)
    {
        using StoreFixture store = new();
        for (int i = 0; i < Keys; i++)
            store.Put($"k{i:d4}", new string('v', 200));
        RangeResponse expected = store.Range(All);
        using PendingAnswer answer = store.Kv.Ranges.Open(All).Response!;
        Assert.Null(answer.Measure(_call).Finish());
        ArrayBufferWriter<byte> bytes = new();
        using IEnumerator<ReadStep> steps = answer.Write(new RecordSink { Output = bytes, StepBytesMax = 1_000 }).GetEnumerator();
        Assert.True(steps.MoveNext());

        store.Delete("k", "l");
        Assert.Null(store.Store.StartCompaction(store.Put("other", "")));
        for (int i = 0; i < 100; i++)
            Assert.True(store.Store.RunCompactionBatch(1_000));
        store.Backend.CommitNow();

        if (revokes)
        {
            Assert.Single(store.Store.ViewsInTheWay()).Dispose();
            store.FinishCompaction();
            Assert.Throws<ViewRevokedException>(() => steps.MoveNext());
            return;
        }

        while (steps.MoveNext())
            Assert.InRange(bytes.WrittenCount, 0, answer.Length);
        Assert.Equal(expected, RangeResponse.Parser.ParseFrom(bytes.WrittenSpan));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_answer_goes_on_in_a_leaders_snapshot_unless_its_revision_is_compacted_there(bool isCompacted)
    {
        using StateFixture leader = new();
        using StateFixture follower = new();
        for (int i = 0; i < Keys; i++)
        {
            leader.Put($"k{i:d4}", new string('v', 200));
            follower.Put($"k{i:d4}", new string('v', 200));
        }

        using PendingAnswer answer = new RangeReader(follower.Store).Open(All).Response!;
        Assert.Null(answer.Measure(_call).Finish());
        leader.Delete("k", "l");
        if (isCompacted)
            leader.Compact(leader.Store.CurrentRevision);
        follower.Install(leader.Image(), leader);

        ArrayBufferWriter<byte> bytes = new();
        Assert.Equal(isCompacted ? LimitErrors.RevisionLost : null, answer.Write(new RecordSink { Output = bytes }).Finish());
        Assert.Equal(isCompacted ? 0 : Keys, RangeResponse.Parser.ParseFrom(bytes.WrittenSpan).Kvs.Count);
    }

    [Fact]
    public void A_watcher_that_is_created_during_a_large_write_gets_all_of_it()
    {
        using StoreFixture store = new();
        WatchHub hub = new(store.Store, new WatchHubOptions { ClusterId = 1, MemberId = 1, RaftTerm = static () => 1 });
        store.Store.Observer = hub;
        using WatchStream stream = hub.OpenStream(TimeSpan.Zero);

        using (MvccWrite write = store.Store.BeginWrite())
        {
            for (int i = 0; i < 3 * MvccWrite.PartEvents; i++)
            {
                write.Put(Bytes($"k{i:d5}").Span, [], 0);
                if (i == 2 * MvccWrite.PartEvents)
                    stream.Handle(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("k"), RangeEnd = Bytes("l") } });
            }
        }

        Assert.True(stream.TryTake(out WatchReply created) && created.Created);
        Assert.True(stream.TryTake(out WatchReply events));
        Assert.Equal(3 * MvccWrite.PartEvents, events.EventCount);
    }

    [Fact]
    public void The_estimate_of_the_index_grows_with_history_and_returns_to_nothing()
    {
        using StoreFixture store = new();
        for (int i = 0; i < 300; i++)
            store.Put($"k{i % 100}", "");
        long withHistory = store.Store.IndexBytes;
        store.Compact(store.Store.CurrentRevision);
        Assert.InRange(store.Store.IndexBytes, 100 * 7, withHistory - 100 * 32);

        store.Delete("k", "l");
        store.Put("x", "");
        store.Compact(store.Store.CurrentRevision);

        Assert.InRange(store.Store.IndexBytes, 1, 100);
    }
}
