using Google.Protobuf;
using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Server.Apply;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;
using Tenet.State.Apply;

namespace Tenet.Server.Tests.Upkeep;

/// <summary>The upkeep keeps as much history as fits, and defragments when that harms nobody.</summary>
public sealed class UpkeepTests
{
    private const int QuotaBytes = 2 << 20;

    private static readonly string Value = new('v', 20_000);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(0)]
    [InlineData(50)]
    public void History_is_shortened_only_as_far_as_the_quota_demands_and_no_write_is_refused(int pauseMilliseconds)
    {
        using TestMember member = TestMember.Started(configure: Kept(TimeSpan.FromDays(1)));
        member.Put("old", "stays");
        for (int i = 0; i < 400; i++)
        {
            long revision = member.Put("k", Value).Header.Revision;
            member.RunFor(TimeSpan.FromMilliseconds(pauseMilliseconds));
            Assert.InRange(revision - DataOf(member).Store.CompactRevision, Math.Min(i, 50), 110);
        }

        Assert.Equal("stays", member.Get("old"));
        Assert.Contains(member.Log.Entries, static line => line.Message == "upkeep compacts early, because the history takes too much of the quota");
    }

    [Fact]
    public void A_snapshot_that_holds_freed_pages_costs_neither_writes_nor_history()
    {
        using TestMember member = TestMember.Started(configure: Kept(TimeSpan.FromDays(1)));
        Fill(member, 70);
        member.RunFor(Second);
        using IDisposable held = DataOf(member).Backend.OpenRead();
        Fill(member, 200);
        Assert.InRange(member.Run(member.Member.CallAsync(Routes.Space, new(), member.Call)).DatabaseBytesInUse, 1, QuotaBytes * 1.02);
        Assert.InRange(DataOf(member).Store.CurrentRevision - DataOf(member).Store.CompactRevision, 50, 110);
    }

    [Fact]
    public void Live_keys_still_raise_the_alarm_and_deleting_some_ends_it()
    {
        using TestMember member = TestMember.Started(configure: Kept(TimeSpan.FromDays(1)));
        int keys = 0;
        Assert.Equal(EtcdErrors.NoSpace, Assert.Throws<RefusalException>(() =>
        {
            for (; keys < 200; keys++)
                member.Put($"k{keys}", Value);
        }).Error);
        member.RunFor(3 * Second);
        Assert.Equal(keys, DataOf(member).Store.KeyCount);

        for (int i = 0; i < 20; i++)
            member.Delete($"k{i}");
        member.RunUntil(() => DataOf(member).Alarms.All.Count == 0);
        member.Put("k", Value);
    }

    [Theory]
    [InlineData(60)]
    [InlineData(93)]
    [InlineData(96)]
    public void A_deletion_stays_while_nobody_writes_and_while_writes_fit(int livePercent)
    {
        using TestMember member = TestMember.Started(configure: Kept(TimeSpan.FromDays(1)));
        Import(member, livePercent, 20_000, static number => $"a{number}");
        long deletion = DeleteRange(member, "a", "b");
        member.RunFor(10 * Second);
        for (; DataOf(member).Quota.UsedBytes < QuotaBytes * 0.97; member.RunFor(Second / 5))
            member.Put("k", Value[..(Value.Length / 2)]);
        member.RunFor(10 * Second);
        Assert.Equal(-1, DataOf(member).Store.CompactRevision);
        Assert.False(member.Run(member.Member.CallAsync(Routes.Space, new(), member.Call)).Decision.Limits[0].IsNear);

        Fill(member, 20);
        Assert.True(DataOf(member).Store.CompactRevision >= deletion);
        Assert.False(member.Log.Has("alarm raised"));
    }

    [Fact]
    public void A_deletion_ends_the_alarm_and_can_still_be_undone()
    {
        using TestMember member = TestMember.Started(configure: Kept(TimeSpan.FromDays(1)));
        Assert.Throws<RefusalException>(() => Import(member, 200, 20_000, static number => $"a{number}"));
        long deletion = DeleteRange(member, "a", "b");
        member.RunFor(10 * Second);
        Assert.Empty(DataOf(member).Alarms.All);
        Assert.Single(member.Range(new() { Key = ByteString.CopyFromUtf8("a0"), Revision = deletion - 1 }).Kvs);
        Fill(member, 5);
    }

    [Fact]
    public void A_write_that_needs_space_takes_the_oldest_history_and_no_more_than_it_needs()
    {
        using TestMember member = TestMember.Started(configure: Kept(TimeSpan.FromDays(1)));
        Fill(member, 30);
        member.Put("mistake", Value);
        long deletion = DeleteRange(member, "m", "n");
        Import(member, 94, 20_000, static number => $"a{number}");
        member.Put("large", new string('v', 10 * Value.Length));
        member.RunFor(10 * Second);
        Assert.InRange(DataOf(member).Store.CompactRevision, 3, 20);
        Assert.Single(member.Range(new() { Key = ByteString.CopyFromUtf8("mistake"), Revision = deletion - 1 }).Kvs);
    }

    [Fact]
    public void Writers_that_overrun_the_quota_together_raise_no_alarm()
    {
        using TestMember member = TestMember.Started(configure: Kept(TimeSpan.FromDays(1)));
        for (int round = 0; round < 20; round++)
            member.Run(Task.WhenAll(Enumerable.Range(0, 16).Select(_ => member.Member.Kv.Put(TestMember.PutRequest("k", Value), new TestCall()).AsTask())));
        Assert.False(member.Log.Has("alarm raised"));
    }

    [Fact]
    public void A_follower_with_a_smaller_quota_frees_it_for_writes_that_it_has_not_admitted()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => Kept(TimeSpan.FromDays(1))(options) with { QuotaBackendBytes = 0 });
        ClusterMemberUnderTest small = cluster.FollowerOf(cluster.Leader);
        small.Stop();
        small.Options = small.Options with { QuotaBackendBytes = QuotaBytes };
        small.Start();
        for (int i = 0; i < 150; i++)
        {
            cluster.Put(cluster.Leader, "k", Value);
            cluster.RunFor(Second / 10);
        }

        Assert.InRange(small.Running.Engine.Data.Quota.UsedBytes, QuotaBytes * 0.75, QuotaBytes * 1.02);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void After_an_hour_history_goes_down_to_its_level_but_not_beyond_a_deletion_that_no_write_follows()
    {
        using TestMember member = TestMember.Started(configure: Kept(TimeSpan.FromDays(1)));
        Fill(member, 12);
        Import(member, 90, 20_000, static number => $"a{number}");
        long deletion = DeleteRange(member, "a", "b");
        member.RunFor(TimeSpan.FromMinutes(59));
        Assert.Equal(-1, DataOf(member).Store.CompactRevision);
        member.RunFor(TimeSpan.FromMinutes(7));
        Assert.InRange(DataOf(member).Store.CompactRevision, 12, deletion - 1);

        Fill(member, 12);
        member.RunFor(10 * Second);
        Assert.Equal(deletion, DataOf(member).Store.CompactRevision);
    }

    [Theory]
    [Trait("Run", "Long")]
    [InlineData(76, 3_000)]
    [InlineData(84, 3_000)]
    [InlineData(72, 200)]
    public void A_large_deletion_can_be_undone_until_writes_need_its_space(int livePercent, int valueBytes)
    {
        using TestMember member = TestMember.Started(configure: static options => Kept(TimeSpan.FromDays(1))(options) with { MaxRequestBytes = 100_000 });
        Import(member, livePercent, valueBytes, static number => $"{number % 10}/{number}");
        member.Put("0/read", "before");
        long deletion = DeleteRange(member, "0", "6");
        member.Put("k", "after");
        member.RunFor(10 * Second);
        Assert.Single(member.Range(new() { Key = ByteString.CopyFromUtf8("0/read"), Revision = deletion - 1 }).Kvs);
        Assert.InRange(member.Log.Entries.Count(static line => line.Message.StartsWith("upkeep compacts", StringComparison.Ordinal)), 0, 10);

        Fill(member, 200);
        Assert.True(DataOf(member).Store.CompactRevision >= deletion);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void A_deletion_makes_space_for_the_largest_write()
    {
        using TestMember member = TestMember.Started(configure: Kept(TimeSpan.FromDays(1)));
        Import(member, 78, 3_000, static number => $"a{number}");
        DeleteRange(member, "a", "b");
        member.Put("large", new string('v', QuotaBytes / 2));
        Assert.Empty(DataOf(member).Alarms.All);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void Upkeep_compacts_more_slowly_than_a_client_while_space_allows()
    {
        static TimeSpan TimeOfCompaction(bool byClient)
        {
            using TestMember member = TestMember.Started(configure: static options => Kept(10 * Second)(options) with { CompactionBatchLimit = 32 });
            for (int i = 0; i < 300; i++)
                member.Put("k", "");
            if (byClient)
                member.Run(member.Member.Kv.Compact(new() { Revision = 301 }, member.Call));
            member.RunUntil(() => DataOf(member).Store.CompactRevision == 301);
            long start = member.Clock.GetTimestamp();
            while (DataOf(member).Store.HasCompactionWork)
            {
                // Without a client, no compaction slows down.
                member.Get("k");
                member.RunFor(TimeSpan.FromMilliseconds(5));
            }

            return member.Clock.GetElapsedTime(start);
        }

        Assert.InRange(TimeOfCompaction(byClient: false) / TimeOfCompaction(byClient: true), 8, 20);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void Gaps_in_pages_are_closed_once_the_disk_can_hold_a_copy()
    {
        using TestMember member = TestMember.Started(configure: Kept(Second));
        Import(member, 88, 200, static number => $"{number % 5}/{number}");
        member.Disk.CapacityBytes = member.Disk.OccupiedBytes + (16 << 20);
        DeleteRange(member, "0", "2");
        member.RunFor(10 * Second);
        long keys = DataOf(member).Store.KeyCount;
        Assert.Single(member.Log.Lines, static line => line.Contains("the disk has no space for a copy", StringComparison.Ordinal));
        Assert.InRange(DataOf(member).Quota.UsedBytes, QuotaBytes * 0.8, QuotaBytes);

        member.Disk.CapacityBytes += 1 << 30;
        member.RunUntil(() => DataOf(member).Quota.UsedBytes < QuotaBytes * 0.6);
        Assert.Contains(member.Log.Entries, static line => line.Message == "upkeep defragments, because gaps in pages take a quarter of the quota");
        Assert.Equal(keys, DataOf(member).Store.KeyCount);
    }

    [Fact]
    public void A_client_that_compacts_decides_the_length_of_the_history_until_space_runs_short()
    {
        using TestMember member = TestMember.Started(configure: Kept(Second));
        for (int round = 0; round < 2; round++)
        {
            long revision = member.Put("k", "").Header.Revision;
            member.RunUntil(() => DataOf(member).Store.CompactRevision == revision);
        }

        long chosen = member.Put("k", "").Header.Revision;
        member.Run(member.Member.Kv.Compact(new() { Revision = chosen }, member.Call));
        Fill(member, 10);
        member.RunFor(5 * Second);
        Assert.Equal(chosen, DataOf(member).Store.CompactRevision);
        Fill(member, 150);
        Assert.True(DataOf(member).Store.CompactRevision > chosen);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void History_leaves_space_on_a_volume_that_is_smaller_than_the_quota()
    {
        using TestMember member = TestMember.Started(
            new SimFileSystem { CapacityBytes = 96 << 20 },
            static options => Kept(TimeSpan.FromDays(1))(options) with { QuotaBackendBytes = 0, SnapshotCount = 50, MaxWalFiles = 1, MaxSnapshotFiles = 1 },
            replace: static environment => environment with { WalSegmentBytes = 1 << 20 });
        for (int i = 0; i < 600; i++)
        {
            Fill(member, 10);
            member.RunFor(Second);
        }

        Assert.InRange(DataOf(member).Backend.Size, 16 << 20, 48 << 20);
    }

    [Fact]
    public void Members_defragment_one_at_a_time_and_not_while_one_is_down()
    {
        TestCluster cluster = TestCluster.Started(configure: Kept(Second));
        ClusterMemberUnderTest away = cluster.FollowerOf(cluster.Leader);
        static MemberData Data(ClusterMemberUnderTest member) => member.Running.Engine.Data;
        for (int i = 0; i < 50; i++)
            cluster.Put(cluster.Leader, "k", Value);
        cluster.CommitDatabases();
        away.Stop();
        cluster.RunFor(8 * Second);
        Assert.All(cluster.Running, static member => Assert.True(Data(member).Backend.Size > QuotaBytes / 4));
        Assert.Contains(cluster.Leader.Log.Lines, line => line.Contains($"not healthy: {away.Name}", StringComparison.Ordinal));

        // The first one's work hangs, so that the others have time to begin too.
        away.Start();
        cluster.Members.ForEach(static member => member.Stalled = ["defragmentation"]);
        cluster.RunFor(8 * Second);
        Assert.Single(cluster.Members, static member => member.Log.Entries.Any(static line => line.Message == "upkeep defragments, because most of the file is free"));
        cluster.Members.ForEach(static member => member.Stalled = []);
        cluster.RunUntil(() => cluster.Members.TrueForAll(static member => Data(member).Backend.Size < QuotaBytes / 10));
        cluster.Settle();
    }

    [Fact]
    public void A_defragmentation_gives_way_to_an_urgent_compaction()
    {
        using TestMember member = TestMember.Started(configure: Kept(Second), replace: static environment => environment with { DefragmentStepRecords = 1 });
        Fill(member, 50);
        member.RunUntil(() => DataOf(member).Backend.IsDefragmenting);
        member.Stalled = "defragmentation";
        Fill(member, 95);
        member.RunFor(3 * Second);
        member.Stalled = null;
        Fill(member, 50);
        member.RunFor(2 * Second);
        Assert.Contains(member.Log.Lines, static line => line.Contains("a compaction is urgent", StringComparison.Ordinal));
    }

    private static Func<MemberOptions, MemberOptions> Kept(TimeSpan retention) => options => options with
    {
        Upkeep = true,
        QuotaMode = QuotaMode.InUse,
        QuotaBackendBytes = QuotaBytes,
        AutoCompaction = AutoCompactionMode.Periodic,
        AutoCompactionPeriod = retention,
    };

    private static MemberData DataOf(TestMember member) => member.Member.Engine.Data;

    private static long DeleteRange(TestMember member, string key, string end) =>
        member.Run(member.Member.Kv.DeleteRange(new() { Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end) }, member.Call)).Header.Revision;

    private static void Import(TestMember member, int percentOfQuota, int valueBytes, Func<int, string> key)
    {
        for (int number = 0; DataOf(member).Quota.UsedBytes < QuotaBytes / 100 * percentOfQuota; member.RunFor(Second / 5))
        {
            for (int bytes = 0; bytes < QuotaBytes / 100; bytes += valueBytes)
                member.Put(key(number++), new string('v', valueBytes));
        }
    }

    private static void Fill(TestMember member, int writes)
    {
        for (int i = 0; i < writes; i++)
            member.Put("k", Value);
    }
}
