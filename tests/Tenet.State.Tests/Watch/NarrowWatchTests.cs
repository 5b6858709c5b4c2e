using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc;
using Tenet.State.Tests.Mvcc;
using Tenet.State.Watch;
using static Tenet.State.Tests.Mvcc.StoreFixture;
using static Tenet.State.Tests.Watch.WatchFixture;

namespace Tenet.State.Tests.Watch;

/// <summary>The history of a few keys is read without the records of the others.</summary>
public sealed class NarrowWatchTests : IDisposable
{
    private static readonly WantedKeys[] Narrow = [new(Bytes("a").Memory, Bytes("b").Memory)];

    private StoreFixture _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("b")]
    public void A_watcher_and_a_scan_of_changes_pass_other_keys_in_one_step(string end)
    {
        _store.Put("a", "1");
        PutOthers(9_996);
        for (int i = 0; i < 3; i++)
            _store.Put("a", "2");
        PutOthers(5_000);

        List<WatchResponse> replies = Watch(end, out int passes, catchUpBytes: 200);
        Assert.Equal(1, passes);
        Assert.Equal(["2 9999 10000 10001"], replies.Select(static reply => string.Join(' ', reply.Events.Select(static change => change.Kv.ModRevision))));

        ChangeScan scan = new(new ChangesRequest { Key = Bytes("a"), RangeEnd = Bytes(end) }, isVisible: null);
        scan.SkipTo(1);
        scan.Step(_store.Store, view: null, _store.Store.CurrentRevision);
        Assert.Equal((_store.Store.CurrentRevision, 4), (scan.Reached, scan.TakePage().Count));
    }

    [Theory]
    [InlineData(ChangeQueue.KeysMax - 100, 1, false)]
    [InlineData(ChangeQueue.KeysMax + 1, 1, true)]
    [InlineData(1_000, 1_000, true)]
    public void Other_records_are_read_only_for_many_keys_or_frequent_changes(int keys, int changed, bool readsOthers)
    {
        PutTogether(keys);
        PutOthers(1_000);
        PutTogether(changed);
        Assert.Equal(changed + (readsOthers ? 1_000 : 0), _store.Store.ReadHistory(3, long.MaxValue, Narrow).Response!.Events.Count);
    }

    [Fact]
    public void Scattered_events_take_one_pass_and_a_large_revision_has_a_response_of_its_own()
    {
        for (int i = 0; i < 40; i++)
        {
            _store.Put("a", "v");
            PutOthers(999);
        }

        Assert.Equal(40, Assert.Single(Watch("b", out int passes)).Events.Count);
        Assert.Equal(1, passes);
        PutTogether(MvccWrite.PartEvents + 1);
        PutOthers(40_000);
        Assert.True(_store.Store.ReadHistory(39_003, long.MaxValue, Narrow).Response!.IsLarge);
        Assert.Equal([40, MvccWrite.PartEvents + 1], Watch("b", out _).Select(static reply => reply.Events.Count));
    }

    [Fact]
    public void Several_changes_of_a_key_in_one_revision_keep_their_order()
    {
        using (MvccWrite write = _store.Store.BeginWrite())
        {
            write.Put("a2"u8, "1"u8, lease: 0);
            write.DeleteRange("a2"u8, []);
            write.Put("a1"u8, "2"u8, lease: 0);
            write.Put("a2"u8, "3"u8, lease: 0);
        }

        Assert.Equal(["1", "", "2", "3"], Assert.Single(Watch("b", out _)).Events.Select(static change => change.Kv.Value.ToStringUtf8()));
    }

    [Fact]
    public void A_stored_deletion_of_a_deleted_key_is_an_event_too()
    {
        _store.Put("a", "1");
        _store.Delete("a");
        MvccEvent again = MvccEvent.Deletion(new Revision(3, 1), "a"u8, out ReadOnlyMemory<byte> record);
        _store.Backend.PutRecord(new StoredRevision(again.Revision, IsTombstone: true), record);
        _store = _store.Reopen();
        Assert.Equal([2, 3, 3], Assert.Single(Watch("", out _)).Events.Select(static change => change.Kv.ModRevision));
    }

    [Fact]
    public void A_compaction_that_begins_during_a_page_takes_no_event_from_it()
    {
        for (int i = 0; i < 5; i++)
            _store.Put("a", "v");
        using ReadView view = _store.Store.OpenView(from: 2);
        HistoryCursor cursor = new(_store.Store, view, Narrow, new Revision(2, 0), until: 6);
        _store.Store.StartCompaction(6);
        List<long> found = [];
        for (; cursor.MoveNext(); _store.Store.RunCompactionBatch(100))
            found.Add(cursor.Position.Revision.Main);
        Assert.Equal([2, 3, 4, 5, 6], found);
    }

    private void PutOthers(int count)
    {
        for (int i = 0; i < count; i++)
            _store.Put("other", "v");
    }

    private void PutTogether(int count)
    {
        using MvccWrite write = _store.Store.BeginWrite();
        for (int i = 0; i < count; i++)
            write.Put(Bytes($"a{i}").Span, "v"u8, lease: 0);
    }

    private List<WatchResponse> Watch(string end, out int passes, long catchUpBytes = 1 << 20)
    {
        WatchHub hub = new(_store.Store, new WatchHubOptions { ClusterId = 1, MemberId = 2, RaftTerm = static () => 3, CatchUpBytes = catchUpBytes });
        using WatchStream stream = hub.OpenStream(TimeSpan.Zero);
        stream.Handle(Create("a", end, start: 1));
        Assert.True(TakeOne(stream).Created);
        for (passes = 0; hub.HasUnsynced; passes++)
            hub.RunCatchUp();
        return TakeAll(stream);
    }
}
