using Google.Protobuf;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;
using Tenet.State.Apply;
using Tenet.Wal;

namespace Tenet.Server.Tests.Upkeep;

/// <summary>A member at a limit of memory, quota or disk stays up, and takes the step that helps.</summary>
public sealed class WayOutTests
{
    private const int QuotaBytes = 1 << 20;
    private const int SegmentBytes = 1 << 20;

    private static readonly string Large = new('v', 100_000);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [Trait("Run", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public void Deletions_stay_below_the_ceiling_also_when_they_come_at_once(bool hasUpkeep)
    {
        using TestMember member = TestMember.Started(configure: options => SmallHeap(hasUpkeep ? Kept(options) : options));
        int parts = Fill(LimitErrors.StateIsFull, part => PutAll(member, i => $"/{part:0000}/{i:0000}", 2_000, ""));
        StateMemory memory = DataOf(member).Memory;
        int refusals = 0;
        while (DataOf(member).Store.KeyCount > 0)
        {
            Task[] deletions = [.. Enumerable.Range(0, parts).Select(part => Delete(member, $"/{part:0000}/"))];
            Array.ForEach(deletions, deletion => member.RunUntil(() =>
            {
                Assert.InRange(memory.Bytes, 0, memory.Plan.StateBytesCeiling);
                return deletion.IsCompleted;
            }));
            if (!deletions.Any(static deletion => (deletion.Exception?.InnerException as RefusalException)?.Error == LimitErrors.CompactFirst))
                continue;
            refusals++;
            Compact(member);
        }

        Assert.Equal(hasUpkeep, refusals == 0);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void One_deletion_and_one_compaction_end_a_full_memory()
    {
        using TestMember member = TestMember.Started(configure: SmallHeap);
        Fill(LimitErrors.StateIsFull, part => PutAll(member, i => $"/{part:0000}/{i:0000}", 2_000, ""));
        Assert.Equal(LimitErrors.StateIsFull, member.Refused(() => member.Member.Auth.RoleAdd(new() { Name = "late" }, member.Call)));
        Assert.Equal([SpaceSteps.DeleteKeys, SpaceSteps.Raise], Nearest(member).Steps);
        member.Run(Delete(member, "/000"));
        Compact(member);
        PutAll(member, static i => $"/again/{i}", 2_000, "");
        member.Put("last", "");
        Assert.False(Nearest(member).IsFull);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void A_role_with_too_many_users_is_deleted_after_some_have_lost_it()
    {
        using TestMember member = TestMember.Started(configure: static options => SmallHeap(options) with { MemoryLimit = 3 * MemoryPlan.LimitMin });
        var auth = member.Member.Auth;
        member.Run(auth.RoleAdd(new() { Name = "staff" }, member.Call));
        int users = Fill(LimitErrors.StateIsFull, user =>
        {
            member.Run(auth.UserAdd(new() { Name = NameOf(user), Options = new() { NoPassword = true } }, member.Call));
            member.Run(auth.UserGrantRole(new() { User = NameOf(user), Role = "staff" }, member.Call));
        });
        Assert.Equal(LimitErrors.RoleHasTooManyUsers, member.Refused(() => auth.RoleDelete(new() { Role = "staff" }, member.Call)));
        for (int user = users / 4; user < users; user++)
            member.Run(auth.UserRevokeRole(new() { Name = NameOf(user), Role = "staff" }, member.Call));
        member.Run(auth.RoleDelete(new() { Role = "staff" }, member.Call));
        Assert.Empty(member.Run(auth.UserGet(new() { Name = NameOf(0) }, member.Call)).Roles);

        static string NameOf(int user) => $"{user,30_000}";
    }

    [Theory]
    [InlineData(0, 7, 400_000)]
    [InlineData(5, 2, 350_000)]
    public void History_within_its_allowance_gives_way_to_a_large_write(int keys, int versions, int bytes)
    {
        using TestMember member = TestMember.Started(configure: static options => Kept(options) with { MaxRequestBytes = 500_000 });
        for (int i = 0; i < keys + versions; i++)
            member.Put($"{Math.Min(i, keys)}", Large);
        member.RunFor(3 * Second);
        Assert.InRange(DataOf(member).Quota.UsedBytes, QuotaBytes - bytes, QuotaBytes);
        member.Put("large", new string('v', bytes));
        Assert.False(member.Log.Has("alarm raised"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deleted_keys_never_look_like_live_ones_while_their_compaction_runs(bool hasUpkeep)
    {
        using TestMember member = TestMember.Started(configure: options => Kept(options) with { Upkeep = hasUpkeep, CompactionBatchLimit = 1 });
        member.Put("bystander", "v");
        Fill(EtcdErrors.NoSpace, key => member.Put($"/{key}", Large));
        long revision = member.Run(Delete(member, "/")).Header.Revision;
        member.Run(member.Member.Kv.Compact(new() { Revision = revision }, member.Call));
        for (int step = 0; step < 200; step++)
        {
            Assert.DoesNotContain(SpaceSteps.DeleteKeys, Nearest(member).Steps);
            member.RunFor(TimeSpan.FromMilliseconds(5));
        }

        Assert.False(DataOf(member).Store.HasCompactionWork);
    }

    [Fact]
    public void A_write_that_is_too_large_only_with_its_header_costs_no_history()
    {
        using TestMember member = TestMember.Started(configure: static options => Kept(options) with { MaxRequestBytes = 400_020 });
        for (int i = 0; i < 7; i++)
            member.Put("0", Large);
        member.RunFor(3 * Second);
        Assert.InRange(DataOf(member).Quota.UsedBytes, QuotaBytes - 400_000, QuotaBytes);
        Assert.Equal(EtcdErrors.RequestTooLarge, Assert.ThrowsAny<RefusalException>(() => member.Put("large", new string('v', 400_000))).Error);
        member.RunFor(3 * Second);
        Assert.Equal(0, DataOf(member).Store.RecordsCompacted);
    }

    [Fact]
    public void A_write_that_no_chore_makes_space_for_is_named()
    {
        using TestMember member = TestMember.Started(configure: static options => options with { QuotaBackendBytes = QuotaBytes });
        Fill(EtcdErrors.NoSpace, key =>
        {
            member.RunFor(Second);
            member.Put($"{key}", new string('v', QuotaBytes / 5 * 3));
        });
        Assert.EndsWith("For a larger write, raise `--quota-backend-bytes` on all members.", Nearest(member).Summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5_000, 1, 0, 0)]
    [InlineData(2_000, 2, 0, 0)]
    [InlineData(100, 40, 0, 0)]
    [InlineData(2_000, 1, 7, 0)]
    [InlineData(0, 0, 0, 200)]
    public void The_estimate_for_a_start_covers_what_the_data_needs(int keys, int versions, long lease, int users)
    {
        using TestMember member = TestMember.Started(configure: static options => options with { MaxTransactionOperations = 5_000 });
        member.Run(member.Member.Lease.LeaseGrant(new() { ID = 7, TTL = 100 }, member.Call));
        for (int version = 0; version < versions; version++)
            PutAll(member, static i => $"/pods/{i * 7_919 % 10_007}/web", keys, "", lease);
        for (int user = 0; user < users; user++)
            member.Run(member.Member.Auth.UserAdd(new() { Name = $"user{user}", Options = new() { NoPassword = true } }, member.Call));
        Assert.InRange((double)MemoryEstimate.Of(DataOf(member).Backend) / DataOf(member).Memory.Bytes, 0.9, 1.5);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void A_follower_applies_deletions_no_faster_than_it_compacts()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => SmallHeap(Kept(options)));
        (Member leader, ClusterMemberUnderTest slow) = (cluster.Leader.Running, cluster.FollowerOf(cluster.Leader));
        int parts = Fill(LimitErrors.StateIsFull, part => cluster.Run(leader.Kv.Txn(Puts(i => $"/{part:0000}/{i:0000}", 2_000, "", lease: 0), cluster.Call)));
        slow.Stalled = ["compaction"];
        for (int part = 0; part < parts; part++)
            cluster.Run(leader.Kv.DeleteRange(Below($"/{part:0000}/"), cluster.Call));
        MemberData data = slow.Running.Engine.Data;
        Assert.InRange(data.Memory.Bytes - data.Memory.Plan.StateBytesCeiling, 0, data.Memory.Plan.DeletionReserve);
        slow.Stalled = [];
        cluster.RunUntil(() => data.Store.KeyCount == 0);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void Upkeep_gives_free_pages_back_to_a_log_that_needs_them()
    {
        TestMember first = TestMember.Started(configure: static options => Kept(options) with { QuotaBackendBytes = 0 });
        for (int i = 0; i < 340; i++)
            first.Put("k", Large);
        first.RunFor(Second);
        Compact(first);
        first.Dispose();
        first.Disk.CapacityBytes = first.Disk.OccupiedBytes + (50 << 20);
        using TestMember member = TestMember.Started(first.Disk, static options => Kept(options) with { QuotaBackendBytes = 0 });
        member.RunFor(3 * Second);
        member.Put("k", Large);
        Assert.True(member.Log.Has("upkeep defragments, because the disk needs the free pages of the file"));
    }

    [Fact]
    public void The_smallest_heap_takes_no_deletion_that_needs_more_than_the_budget_of_its_clients()
    {
        using TestMember member = TestMember.Started(configure: SmallHeap);
        for (int part = 0; part < 3; part++)
            PutAll(member, i => $"/{part / 2}/{part}{i:000}{new string('k', 1_000)}", 1_000, "");
        Assert.Equal(LimitErrors.TooLargeToApply, member.Refused(() => member.Member.Kv.DeleteRange(Below("/"), member.Call)));
        Assert.Equal(2_000, member.Run(Delete(member, "/0/")).Deleted);
    }

    [Fact]
    public void A_request_with_long_keys_makes_a_short_log_line() =>
        Assert.InRange(Telemetry.RequestText.Of(Puts(static _ => Large, 12, "", lease: 0)).Length, 1_000, 9_000);

    [Fact]
    public void No_segment_goes_for_a_snapshot_that_the_log_does_not_show_as_committed()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest tight = cluster.FollowerOf(cluster.Leader);
        tight.Stop();
        tight.WalSegmentBytes = 4_096;
        tight.Start();
        cluster.Put(cluster.Leader, "k", Large);
        cluster.Settle();
        cluster.PutMany(cluster.Leader, 3);
        cluster.Settle();
        cluster.CommitDatabases();
        cluster.Members.ForEach(static member => member.CutPower(new SeededRandom(1)));

        tight.Disk.CapacityBytes = tight.Disk.OccupiedBytes + (1 << 20);
        tight.Start();
        cluster.RunFor(Second);
        Assert.True(tight.Log.Has("saved snapshot to disk"));
        tight.CutPower(new SeededRandom(1));
        Assert.Equal(0UL, Assert.Single(WriteAheadLog.ValidSnapshots(tight.Disk, "/data/member/wal")).Index);
    }

    [Fact]
    public void The_first_write_after_a_start_is_judged_without_the_space_of_the_next_segment()
    {
        TestCluster cluster = TestCluster.Started(2);
        ClusterMemberUnderTest tight = cluster.FollowerOf(cluster.Leader);
        cluster.Run(cluster.Leader.Running.Kv.Txn(Puts(static i => $"/{i}{Large}", 10, "", lease: 0), cluster.Call));
        cluster.Settle();
        tight.Stop();
        (tight.WalSegmentBytes, tight.Stalled) = (16 << 20, ["purge"]);
        tight.Disk.CapacityBytes = tight.Disk.OccupiedBytes + (19 << 20);
        tight.Start();
        RefusalException refusal = Assert.Throws<RefusalException>(() => cluster.Run(tight.Running.Kv.DeleteRange(Below("/"), cluster.Call)));
        Assert.Equal(LimitErrors.TooLargeToApply, refusal.Error);
    }

    [Fact]
    public void A_log_that_must_stay_refuses_writes_before_its_disk_ends()
    {
        using TestMember member = OnDisk(10 << 20, static options => Kept(options) with { MaxWalFiles = 0 });
        Fill(LimitErrors.DiskIsFull, _ => member.Put("k", Large));
        Assert.Contains(SpaceSteps.Raise, Nearest(member).Steps);
        member.Disk.CapacityBytes += Nearest(member).AdvisedBytes;
        member.Put("k", Large);
    }

    [Theory]
    [InlineData(300, "/t1")]
    [InlineData(0, "/t")]
    public void Upkeep_ends_the_alarm_after_one_deletion_that_frees_no_page(int valueBytes, string deleted)
    {
        using TestMember member = TestMember.Started(configure: Kept);
        string name = new('k', 300 - valueBytes);
        for (int round = 0; round < 2; round++)
        {
            Fill(EtcdErrors.NoSpace, part => PutAll(member, i => $"/t{(i + round) % 3}/{round}/{part}/{i}{name}", 40, new string('v', valueBytes)));
            member.Run(Delete(member, round == 0 ? deleted : "/t"));
            member.RunFor(4 * Second);
            PutAll(member, static i => $"again{i}", 10, "");
            Assert.Equal("", member.Get("again0"));
        }
    }

    [Fact]
    public void The_records_of_one_large_deletion_do_not_keep_out_the_write_that_lets_them_go()
    {
        using TestMember member = TestMember.Started(configure: static options => options with { QuotaBackendBytes = QuotaBytes });
        Fill(EtcdErrors.NoSpace, part => PutAll(member, i => $"/t/{part}/{i}{Large[..2_100]}", 10, ""));
        member.Run(Delete(member, "/t"));
        for (int round = 0; round < 2; round++)
        {
            Compact(member);
            member.Run(member.Member.Maintenance.Defragment(new(), member.Call));
            AlarmRequest disarm = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Nospace, MemberID = member.Member.Engine.Local.MemberId };
            member.Run(member.Member.Maintenance.Alarm(disarm, member.Call));
            member.Put("k", "");
            Assert.Equal(round == 0 ? [SpaceSteps.Compact, SpaceSteps.Defragment] : [], Nearest(member).Steps);
        }
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1_300)]
    [InlineData(2_100)]
    [InlineData(9_000)]
    public void The_gaps_are_what_a_defragmentation_frees(int valueBytes)
    {
        using TestMember member = TestMember.Started();
        for (int part = 0; part < 500_000 / 50 / valueBytes + 2; part++)
            PutAll(member, i => $"/t{i % 3}/{part}/{i}", 50, new string('v', valueBytes));
        member.Run(Delete(member, "/t1"));
        member.Put("last", "");
        Compact(member);
        SpaceLimit before = Space(member).Limits.Single(static limit => limit.Name == SpaceLimits.Quota);
        member.Run(member.Member.Maintenance.Defragment(new(), member.Call));
        Assert.InRange((double)(before.UsedBytes - before.GapBytes) / DataOf(member).Backend.Size, 0.93, 1.07);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_knows_of_damage_removes_no_record(bool heals)
    {
        using TestMember member = TestMember.Started(configure: options => Kept(options) with { AutoCompactionPeriod = Second, SelfHeal = heals });
        member.Member.Engine.Healing.Database.ReportDamage("a page has a wrong checksum");
        Fill(EtcdErrors.NoSpace, _ => member.Put("k", Large));
        member.RunFor(3 * Second);
        Assert.Equal(-1, DataOf(member).Store.CompactRevision);
        Assert.Equal([SpaceSteps.Repair], Nearest(member).Steps);
        Assert.Contains("damaged", Assert.Throws<RefusalException>(() => Compact(member)).Message, StringComparison.Ordinal);
        Assert.Equal(0, DataOf(member).Store.RecordsCompacted);
    }

    [Fact]
    public void The_log_is_purged_as_fast_as_it_is_written_and_the_short_history_is_reported()
    {
        using TestMember member = OnDisk(long.MaxValue, static options => Kept(options) with { MaxWalFiles = 3 });
        for (int i = 0; i < 80; i++)
        {
            member.Put("k", Large);
            Assert.InRange(member.Disk.List("/data/member/wal").Count, 1, 5);
        }

        member.RunFor(Second);
        Assert.Matches(@"History reaches back \d+ s instead of 24 hours, because the quota of \w+ had", Space(member).ShortHistory);
    }

    [Fact]
    public void A_full_disk_refuses_new_data_and_takes_the_steps_that_free_it()
    {
        using TestMember member = OnDisk(12 << 20, static options => options);
        for (int round = 0; round < 2; round++)
        {
            Assert.InRange(Fill(LimitErrors.DiskIsFull, i => member.Put($"/k/{i}", Large)), 20, 60);
            Assert.Equal((SpaceLimits.Disk, SpaceSteps.DeleteKeys), (Nearest(member).Name, Nearest(member).Steps[0]));
            member.Run(Delete(member, "/k/"));
            Compact(member);
        }
    }

    private static MemberOptions Kept(MemberOptions options) => options with
    {
        Upkeep = true,
        QuotaMode = QuotaMode.InUse,
        QuotaBackendBytes = QuotaBytes,
        AutoCompaction = AutoCompactionMode.Periodic,
        AutoCompactionPeriod = TimeSpan.FromDays(1),
    };

    private static MemberOptions SmallHeap(MemberOptions options) => options with { MemoryLimit = MemoryPlan.LimitMin, QuotaBackendBytes = 0, MaxTransactionOperations = 2_000 };

    private static TestMember OnDisk(long capacity, Func<MemberOptions, MemberOptions> configure) => TestMember.Started(
        new SimFileSystem { CapacityBytes = capacity },
        options => configure(options) with { SnapshotCatchUpBytes = SegmentBytes },
        replace: static environment => environment with { WalSegmentBytes = SegmentBytes, KeepsTimes = true });

    private static MemberData DataOf(TestMember member) => member.Member.Engine.Data;

    private static SpaceDecision Space(TestMember member) => member.Run(member.Member.CallAsync(Routes.Space, new(), new TestCall())).Decision;

    private static SpaceLimit Nearest(TestMember member) => Space(member).Limits[0];

    /// <returns>The number of writes before the refusal.</returns>
    private static int Fill(EtcdError refusal, Action<int> write)
    {
        int done = 0;
        Assert.Equal(refusal, Assert.Throws<RefusalException>(() =>
        {
            for (; done < 1_000; done++)
                write(done);
        }).Error);
        return done;
    }

    private static TxnRequest Puts(Func<int, string> key, int count, string value, long lease) =>
        new() { Success = { Enumerable.Range(0, count).Select(i => new RequestOp { RequestPut = TestMember.PutRequest(key(i), value, lease) }) } };

    private static DeleteRangeRequest Below(string prefix) => new() { Key = ByteString.CopyFromUtf8(prefix), RangeEnd = ByteString.CopyFromUtf8(prefix + "~") };

    private static void PutAll(TestMember member, Func<int, string> key, int count, string value, long lease = 0) =>
        member.Run(member.Member.Kv.Txn(Puts(key, count, value, lease), member.Call));

    private static Task<DeleteRangeResponse> Delete(TestMember member, string prefix) => member.Member.Kv.DeleteRange(Below(prefix), new TestCall()).AsTask();

    private static void Compact(TestMember member) => member.Run(member.Member.Kv.Compact(new() { Revision = DataOf(member).Store.CurrentRevision, Physical = true }, member.Call));
}
