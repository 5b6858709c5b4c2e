using System.Text;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Mvcc;

namespace Tenet.State.Tests.Mvcc;

public sealed class SpaceScanTests : IDisposable
{
    private static readonly string[] Pieces = ["a", "b", "/", "/", "::", "\0", "\xff", "c/"];

    private StoreFixture _store = new();

    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 12).Select(static seed => (ulong)seed)];

    public void Dispose() => _store.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_count_equals_that_of_the_records_while_writes_and_a_compaction_go_on(ulong seed)
    {
        SeededRandom random = new(seed);
        string stem = seed % 3 == 0 ? "/s/t/" : "";
        for (int round = 0; round < 12; round++)
        {
            for (int i = random.Next(600); i > 0; i--)
                Write(random, stem);
            if (random.Chance(0.2))
                _store = _store.Reopen();
            if (random.Chance(0.4))
                _store.Store.StartCompaction(_store.Store.CurrentRevision - random.Next(2) * random.Next((int)_store.Store.CurrentRevision));
            SpaceRequest request = new()
            {
                Prefix = StoreFixture.Bytes(random.Chance(0.5) ? "" : stem + Pieces[random.Next(Pieces.Length)]),
                Separator = StoreFixture.Bytes(random.Chance(0.7) ? "/" : "::"),
                Depth = random.Next(1, 4),
                Limit = random.Chance(0.5) ? 3 : 1_000,
            };
            (long revision, long compacted) = (_store.Store.CurrentRevision, Math.Max(0, _store.Store.CompactRevision));

            SpaceResponse counted = Count(request, readAheadBytes: random.Next(30_000), betweenSteps: () =>
            {
                Write(random, stem);
                _store.Store.RunCompactionBatch(random.Next(1, 400));
            });

            _store.FinishCompaction();
            Assert.Equal(NaiveSpace.Count(_store.Backend, request, revision, compacted).ToString(), counted.ToString());
        }
    }

    [Fact]
    public void A_history_longer_than_a_slice_is_counted_in_short_steps_while_it_is_pruned()
    {
        _store.Put("a", "v");
        for (int i = 0; i < 5_000; i++)
        {
            _store.Put("hot", new string('v', i % 100));
            if (i % 7 == 0)
                _store.Delete("hot");
        }

        _store.Put("z", "v");
        _store.Store.StartCompaction(1_000);
        SpaceRequest request = new() { Separator = StoreFixture.Bytes("/"), Depth = 1, Limit = 20 };
        int steps = 0;

        SpaceResponse counted = Count(request, betweenSteps: () =>
        {
            if (++steps == 5)
                _store.FinishCompaction();
        });

        Assert.InRange(steps, 4_700 / MvccStore.SliceKeys, 100);
        Assert.Equal(NaiveSpace.Count(_store.Backend, request, _store.Store.CurrentRevision, 1_000), counted);
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(1_000_000)]
    public void Keys_that_were_written_in_no_order_get_their_own_sizes(long readAheadBytes)
    {
        SeededRandom random = new(1);
        for (int i = 0; i < 15_000; i++)
            _store.Put($"{random.Next(900)}/{random.Next(20)}", new string('v', random.Next(100)));
        _store.Backend.CommitNow();
        SpaceRequest request = new() { Separator = StoreFixture.Bytes("/"), Depth = 1, Limit = 1_000 };

        Assert.Equal(NaiveSpace.Count(_store.Backend, request, _store.Store.CurrentRevision, 0), Count(request, readAheadBytes));
    }

    [Fact]
    public void A_later_compaction_waits_for_the_count_and_can_cut_it_off()
    {
        _store.Put("k", "old");
        _store.Put("k", "new");
        SpaceQuery query = SpaceQuery.Of(new());
        using SpaceScan waitedFor = new(_store.Store, query);
        using SpaceScan cutOff = new(_store.Store, query);
        _store.Store.StartCompaction(3);
        for (int i = 0; i < 10; i++)
            Assert.True(_store.Store.RunCompactionBatch(1_000));

        Assert.Null(waitedFor.Run([SpaceScan.IntervalOf(query)]).Finish());
        _store.Store.ViewsInTheWay().ForEach(static view => view.Dispose());

        Assert.Equal(2, waitedFor.Finish().Total.Writes);
        Assert.Equal(LimitErrors.RevisionLost, cutOff.Run([SpaceScan.IntervalOf(query)]).Finish());
    }

    [Fact]
    public void Long_keys_are_cut_and_stay_different_rows()
    {
        string name = new('k', 5_000);
        _store.Put(name + "/1", "v");
        _store.Put(name + "/2", "v");
        _store.Delete(name + "/2");

        SpaceResponse counted = Count(new());

        Assert.Equal([(1_024, true, true, 0), (1_024, true, true, 1)], counted.Prefixes.Select(static row => (row.Name.Length, row.IsCut, row.IsKey, (int)row.Keys)));
        Assert.InRange(counted.Total.HistoryBytes, 10_000, 10_030);
    }

    [Theory]
    [InlineData("/registry/pods/a/1 /registry/pods/b/2 /registry/events/a/1 compact_rev_key", "/registry/pods/ /registry/events/ compact_rev_key")]
    [InlineData("/registry/pods/a/1 /registry/events/a/1 /calico/x", "/registry/ /calico/")]
    [InlineData("/flood/1 /flood/2 other", "/flood/ other")]
    public void An_automatic_depth_divides_only_a_prefix_that_stands_alone(string keys, string rows)
    {
        foreach (string key in keys.Split(' '))
            _store.Put(key, "value");

        SpaceResponse counted = Count(new() { Depth = 3, IsDepthAutomatic = true });

        Assert.Equal(rows, string.Join(' ', counted.Prefixes.Select(static row => row.Name.ToStringUtf8())));
    }

    [Fact]
    public void Many_sub_prefixes_take_no_memory()
    {
        SpaceTally tally = new(SpaceQuery.Of(new() { Depth = 2 }));
        Span<byte> key = [.. "/jobs/0000000/state"u8];
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 1_000_000; i < 2_000_000; i++)
        {
            i.TryFormat(key[6..], out _, provider: null);
            tally.Add(key, new SpaceAmounts(1, 100, 0, 1));
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
        Assert.Equal(999_980, tally.Finish().OtherPrefixes);
    }

    private SpaceResponse Count(SpaceRequest request, long readAheadBytes = 0, Action? betweenSteps = null)
    {
        SpaceQuery query = SpaceQuery.Of(request);
        using SpaceScan scan = new(_store.Store, query);
        foreach (ReadStep step in scan.Run([SpaceScan.IntervalOf(query)], readAheadBytes))
        {
            Assert.InRange(step.Keys, 0, MvccStore.SliceKeys);
            betweenSteps?.Invoke();
        }

        return scan.Finish();
    }

    private void Write(SeededRandom random, string stem)
    {
        string text = stem + string.Concat(Enumerable.Range(0, random.Next(1, 6)).Select(_ => Pieces[random.Next(Pieces.Length)]));
        byte[] key = Encoding.Latin1.GetBytes(text);
        using (MvccWrite write = _store.Store.BeginWrite())
        {
            if (random.Chance(0.3))
                write.DeleteRange(key, random.Chance(0.05) ? [.. key, (byte)'c'] : []);
            if (random.Chance(0.8))
                write.Put(key, new byte[random.Next(random.Chance(0.01) ? 100_000 : 200)], lease: 0);
        }

        if (random.Chance(0.01))
            _store.Backend.CommitNow();
    }
}
