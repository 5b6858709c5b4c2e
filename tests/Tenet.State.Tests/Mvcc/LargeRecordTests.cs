using System.Buffers;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc;
using Tenet.State.Watch;

namespace Tenet.State.Tests.Mvcc;

/// <summary>Large records are measured and verified with the table of records. None is served with damage.</summary>
public sealed class LargeRecordTests
{
    [Theory]
    [InlineData(4_000)]
    [InlineData(4_100)]
    [InlineData(10_000)]
    [InlineData(15_000)]
    [InlineData(300_000)]
    public void A_flipped_bit_in_or_before_a_value_never_changes_an_answer(int valueBytes)
    {
        using StoreFixture store = Filled(valueBytes);
        RangeResponse whole = store.Get("a", "z");
        int start = StartOfDamagedValue(store);
        foreach (int offset in Enumerable.Range(start - 100, 101).Append(start + valueBytes - 1))
        {
            Flip(store, offset);
            RangeResponse? found = null;
            Exception? failure = Record.Exception(() => found = store.Get("a", "z"));
            Assert.True(failure is CorruptionException || whole.Equals(found), $"at {offset - start}: {failure}");
            Flip(store, offset);
        }

        Flip(store, start);
        Assert.Throws<CorruptionException>(() => store.Get("c"));
    }

    [Fact]
    public void After_one_answer_has_met_damage_the_next_fails_before_it_begins()
    {
        using StoreFixture store = Filled(15_000);
        Flip(store, StartOfDamagedValue(store));
        RangeRequest all = new() { Key = StoreFixture.Bytes("a"), RangeEnd = StoreFixture.Bytes("z") };
        void Run(IBufferWriter<byte>? output) =>
            new RangeScan(store.Store, all, MvccStore.EndOf(store.Store.CurrentRevision), total: -1).Run(view: null, new RecordSink { Output = output }).Finish();

        Run(output: null);
        Assert.Throws<CorruptionException>(() => Run(new ArrayBufferWriter<byte>()));
        Assert.Throws<CorruptionException>(() => Run(output: null));
    }

    [Fact]
    public void A_watcher_whose_previous_value_is_damaged_leaves_nothing_charged()
    {
        using StoreFixture store = Filled(15_000);
        Flip(store, StartOfDamagedValue(store));
        long first = store.Put("b", "new");
        store.Put("c", "new");
        WatchEvent[] events = [.. store.Store.ReadHistory(first, long.MaxValue).Response!.Events.Select(static change => new WatchEvent(change))];
        CallAccount account = UsageLedger.OpenUnlimited();

        Assert.Throws<CorruptionException>(() => PreviousValues.TryLoad(store.Store, events, account));
        Assert.Equal(0, account.Held);
    }

    private static StoreFixture Filled(int valueBytes)
    {
        StoreFixture store = new();
        foreach (char letter in "abcdef")
            store.Put($"{letter}", new string(char.ToUpperInvariant(letter), valueBytes));
        store.Backend.CommitNow();
        return store;
    }

    private static int StartOfDamagedValue(StoreFixture store)
    {
        using IFile file = store.Files.Open(StoreFixture.Path, FileOpenMode.Existing, FileAccess.Read);
        byte[] bytes = new byte[file.Length];
        file.Read(bytes, 0);
        return bytes.AsSpan().IndexOf("CCCCCCCCCCCCCCCC"u8);
    }

    private static void Flip(StoreFixture store, int offset)
    {
        using IFile file = store.Files.Open(StoreFixture.Path, FileOpenMode.Existing, FileAccess.ReadWrite);
        byte[] one = new byte[1];
        file.Read(one, offset);
        one[0] ^= 1;
        file.Write(one, offset);
    }
}
