using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.SelfHealing;
using Tenet.Server.Tests.Support;
using Tenet.State.Alarms;
using Tenet.State.Apply;

namespace Tenet.Server.Tests.Upkeep;

/// <summary>A full disk is the trouble of its member, until no majority has space.</summary>
public sealed class ClusterDiskTests
{
    /// <summary>Less than the reserve, and enough for the writes of a test.</summary>
    private const int LeftBytes = 3 << 20;

    private const string Raising = "the disk is full; raising alarm";
    private const string Disarmed = "disarmed alarm; the database has space again";

    private static readonly string Large = new('v', 100_000);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(3, false, LeftBytes)]
    [InlineData(3, true, LeftBytes)]
    [InlineData(3, true, 900_000)]
    [InlineData(5, true, LeftBytes)]
    public void A_full_minority_takes_writes_is_not_ready_and_does_not_lead(int size, bool hasLeader, int leftBytes)
    {
        TestCluster cluster = TestCluster.Started(size);
        ClusterMemberUnderTest[] full = [.. cluster.Members.OrderBy(member => (member == cluster.Leader) != hasLeader).Take(size / 2)];
        Fill(cluster, leftBytes, full);

        Assert.DoesNotContain(cluster.Leader, full);
        foreach (ClusterMemberUnderTest member in cluster.Members)
        {
            cluster.Put(member, "k", Large);
            cluster.Run(member.Running.Kv.DeleteRange(new() { Key = ByteString.CopyFromUtf8("k") }, cluster.Call));
            Assert.Equal(full.Contains(member) ? "the disk of this member is full" : null, Readiness(cluster, member));
        }

        Assert.StartsWith("A majority has space", Finding(cluster, full[0]).Text, StringComparison.Ordinal);
        Assert.DoesNotContain(cluster.Members, static member => member.Log.Has(Raising));
        Free(cluster, full);
        Assert.All(cluster.Members, member => Assert.Null(Readiness(cluster, member)));
    }

    [Fact]
    public void The_first_write_at_a_full_member_waits_for_the_word_of_the_leader()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest full = cluster.FollowerOf(cluster.Leader);
        Fill(cluster, LeftBytes, full);
        full.CutPower(full.Disk.Clone());
        full.Start();
        cluster.Put(full, "k", "v");
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    [InlineData(3, 3)]
    [InlineData(4, 2)]
    public void Without_a_majority_that_has_space_the_alarm_stops_writes_and_all_stay_ready(int size, int count)
    {
        TestCluster cluster = TestCluster.Started(size);
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest[] full = [.. cluster.Members.OrderBy(member => member == leader).Take(count - 1), leader];
        Fill(cluster, LeftBytes, full[..^1]);
        Fill(cluster, LeftBytes, leader);
        Assert.Same(leader, cluster.Leader);
        foreach (ClusterMemberUnderTest member in cluster.Members)
        {
            Assert.Equal(full.Contains(member) ? LimitErrors.DiskIsFull : EtcdErrors.NoSpace, Refusal(cluster, member));
            Assert.Null(Readiness(cluster, member));
        }

        Assert.StartsWith("No majority", Finding(cluster, full[0]).Text, StringComparison.Ordinal);
        Free(cluster, full[((size - 1) / 2)..]);
        cluster.Members.ForEach(member => cluster.Put(member, "k", "v"));
    }

    /// <summary>A member is also in this state for a moment when all disks fill, because the alarm can come before the leader's next heartbeat.</summary>
    [Fact]
    public void A_full_minority_is_ready_while_an_alarm_stops_writes()
    {
        TestCluster cluster = TestCluster.Started();
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest full) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        Fill(cluster, LeftBytes, full);
        AlarmRequest alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = leader.Id };
        cluster.Run(full.Running.Maintenance.Alarm(alarm, cluster.Call));
        Assert.Null(Readiness(cluster, full));

        cluster.Run(full.Running.Maintenance.Alarm(new(alarm) { Action = AlarmRequest.Types.AlarmAction.Deactivate }, cluster.Call));
        Assert.Equal("the disk of this member is full", Readiness(cluster, full));
    }

    /// <summary>Equal disks pass through these states while they fill. The write needs more than any of them has.</summary>
    [Theory]
    [InlineData(50_000, 50_000)]
    [InlineData(-50_000, 50_000)]
    [InlineData(50_000, -50_000)]
    [InlineData(-50_000, -50_000)]
    public void History_gives_way_to_a_write_for_which_no_majority_has_space(int ownSpareBytes, int othersSpareBytes)
    {
        TestCluster cluster = TestCluster.Started(configure: Kept);
        for (int i = 0; i < 60; i++)
            cluster.Put(cluster.Leader, "k", Large);
        cluster.CommitDatabases();
        ClusterMemberUnderTest asked = cluster.FollowerOf(cluster.Leader);
        cluster.Members.ForEach(member => Spare(member, member == asked ? ownSpareBytes : othersSpareBytes));
        cluster.RunFor(4 * Second);

        cluster.Put(asked, "k", Large);
        Assert.DoesNotContain(cluster.Members, static member => member.Log.Has(Raising));
    }

    [Fact]
    public void An_alarm_for_a_disk_ends_after_a_restart_with_space_and_a_later_one_stays()
    {
        TestCluster cluster = TestCluster.Started(2);
        ClusterMemberUnderTest full = cluster.FollowerOf(cluster.Leader);
        Fill(cluster, LeftBytes, full);
        Assert.Equal(EtcdErrors.NoSpace, Refusal(cluster, cluster.Leader));
        full.CutPower(new SeededRandom(1));
        Assert.Equal(0, WholeFile.Read(full.Disk, "/data/member/disk-alarm")?.Length);
        full.Disk.CapacityBytes = long.MaxValue;
        full.Start();
        cluster.RunFor(4 * Second);
        cluster.Put(cluster.Leader, "k", "v");

        cluster.Run(full.Running.Maintenance.Alarm(new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = full.Id }, cluster.Call));
        cluster.RunFor(4 * Second);
        Assert.Equal(EtcdErrors.NoSpace, Refusal(cluster, cluster.Leader));
    }

    [Fact]
    public void A_disk_that_has_space_again_raises_no_alarm_by_its_last_report()
    {
        TestCluster cluster = TestCluster.Started(2);
        ClusterMemberUnderTest full = cluster.FollowerOf(cluster.Leader);
        full.Stalled = ["space"];
        Fill(cluster, LeftBytes, full);
        full.Stalled = ["space", "spare space"];
        Free(cluster, [full]);
        full.Stalled = ["spare space"];
        cluster.RunFor(2 * Second);
        Assert.Equal(DiskStanding.StopsWrites, full.State.Fitness.Disk.Standing);
        Assert.False(full.Log.Has(Raising));
    }

    [Fact]
    public void A_member_that_is_down_has_no_space_and_an_election_does_not_end_the_alarm()
    {
        TestCluster cluster = TestCluster.Started(5);
        ClusterMemberUnderTest[] others = [.. cluster.Members.Where(member => member != cluster.Leader)];
        Fill(cluster, LeftBytes, others[0], others[1]);
        others[2].Stop();
        cluster.Put(others[0], "k", "during a short restart");
        cluster.RunFor(4 * Second);
        Assert.Equal(EtcdErrors.NoSpace, Refusal(cluster, cluster.Leader));

        Harm.MakeLeader(cluster, others[3]);
        cluster.RunFor(4 * Second);
        Assert.False(others[0].Log.Has(Disarmed));

        others[2].Start();
        cluster.RunFor(2 * Second);
        cluster.Put(others[0], "k", "v");
        Assert.True(others[0].Log.Has(Raising) && others[0].Log.Has(Disarmed));
    }

    /// <summary>A report may be from any moment of the last heartbeats, so a growth counts from the smallest size in that time.</summary>
    [Theory]
    [InlineData(2000)]
    [InlineData(2250)]
    [Trait("Run", "Long")]
    public void A_writer_at_the_only_large_disk_does_not_outrun_the_others_also_right_after_a_compaction(int pauseMilliseconds)
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { QuotaBackendBytes = 1 << 30 });
        ClusterMemberUnderTest large = cluster.Leader;
        Fill(cluster, 40 << 20, cluster.FollowerOf(large), cluster.FollowerOf(large, 1));
        Flood(cluster, large, 20_000);

        cluster.RunFor(TimeSpan.FromMilliseconds(pauseMilliseconds));
        DeleteFlood(cluster, large);
        DisarmWhenSpaceIsBack(cluster, large);
        Flood(cluster, large, 20_000);
    }

    /// <summary>The file grows into the reserve while large values are removed, so their free pages do not end the alarm.</summary>
    [Fact]
    [Trait("Run", "Long")]
    public void A_flood_of_large_values_does_not_outrun_the_others_and_the_advised_defragmentation_ends_it()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { QuotaBackendBytes = 1 << 30 });
        ClusterMemberUnderTest large = cluster.Leader;
        ClusterMemberUnderTest[] small = [cluster.FollowerOf(large), cluster.FollowerOf(large, 1)];
        Fill(cluster, 40 << 20, small);
        Flood(cluster, large, 1 << 20);

        cluster.RunFor(2 * Second);
        DeleteFlood(cluster, large);
        cluster.RunFor(4 * Second);
        foreach (ClusterMemberUnderTest member in small)
        {
            UpkeepDecision decision = member.Running.Engine.Space.Decide();
            Assert.Equal(SpaceSteps.Defragment, new LimitAdvice(decision, decision.Limits.Single(static limit => limit.Name == SpaceLimits.Disk)).ToMessage().Steps[0]);
            cluster.Run(member.Running.Maintenance.Defragment(new(), cluster.Call));
        }

        DisarmWhenSpaceIsBack(cluster, large);
        Flood(cluster, large, 1 << 20);
    }

    [Fact]
    public void A_small_disk_is_measured_often_although_the_first_tick_is_late()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest small = cluster.FollowerOf(cluster.Leader);
        Fill(cluster, 40 << 20, small);
        small.CutPower(small.Disk.Clone());
        small.Start();
        long before = small.State.SpareBytes;
        small.Stalled = ["consensus"];
        cluster.RunFor(Second / 20);
        small.Stalled = [];
        cluster.Put(cluster.Leader, "k", Large);
        cluster.RunFor(Second / 2);
        Assert.InRange(small.State.SpareBytes, 1, before - Large.Length / 2);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2 << 20)]
    public void A_disk_that_others_fill_raises_no_alarm_and_erases_nothing(int leftBytes)
    {
        TestCluster cluster = TestCluster.Started(configure: Kept);
        for (int i = 0; i < 5; i++)
            cluster.Put(cluster.Leader, "k", Large);
        cluster.CommitDatabases();
        ClusterMemberUnderTest full = cluster.FollowerOf(cluster.Leader);
        Fill(cluster, leftBytes, full);

        Assert.Equal((-1, 0), (cluster.Leader.Running.Engine.Data.Store.CompactRevision, cluster.Leader.Running.Engine.Data.Alarms.All.Count));
        Assert.Matches(@"^Other files take 1\.\d GB of the disk, and the database", Finding(cluster, full).Remedy);
    }

    [Fact]
    public void A_full_minority_takes_no_history_when_live_data_makes_its_file_grow()
    {
        TestCluster cluster = TestCluster.Started(configure: Kept);
        Fill(cluster, LeftBytes, cluster.FollowerOf(cluster.Leader));
        for (int i = 0; i < 10; i++)
        {
            cluster.Put(cluster.Leader, $"new{i}", Large);
            cluster.Put(cluster.Leader, "rewritten", Large[..5_000]);
            cluster.CommitDatabases();
            cluster.RunFor(Second / 2);
        }

        Assert.Equal(-1, cluster.Leader.Running.Engine.Data.Store.CompactRevision);
    }

    [Fact]
    public void A_write_waits_for_the_commit_of_a_compaction_that_has_freed_its_space()
    {
        TestCluster cluster = TestCluster.Started(1);
        ClusterMemberUnderTest member = cluster.Leader;
        cluster.Put(member, "k", new string('v', 1_400_000));
        long revision = cluster.Put(member, "k", "small").Header.Revision;
        cluster.CommitDatabases();
        Fill(cluster, LeftBytes + 500_000, member);
        Assert.Equal(LimitErrors.DiskIsFull, Refusal(cluster, member));

        member.Stalled = ["commit"];
        cluster.Run(member.Running.Kv.Compact(new() { Revision = revision }, cluster.Call));
        Task<PutResponse> put = member.Running.Kv.Put(TestMember.PutRequest("k", "v"), cluster.Call).AsTask();
        cluster.RunFor(Second);
        Assert.True(member.Log.Has("finished scheduled compaction"));
        member.Stalled = [];
        cluster.Run(put);
    }

    private static MemberOptions Kept(MemberOptions options) => options with { Upkeep = true, QuotaMode = QuotaMode.InUse };

    private static void Fill(TestCluster cluster, long leftBytes, params ClusterMemberUnderTest[] members)
    {
        foreach (ClusterMemberUnderTest member in members)
            (member.Disk.CapacityBytes, member.Disk.ForeignBytes) = (member.Disk.OccupiedBytes + leftBytes, 1_500_000_000);
        cluster.RunFor(4 * Second);
    }

    /// <summary>The reserve of a small disk is half of what the database's file can get.</summary>
    private static void Spare(ClusterMemberUnderTest member, long spareBytes)
    {
        MemberData data = member.Running.Engine.Data;
        member.Disk.CapacityBytes = member.Disk.OccupiedBytes - data.Sizes.Size + 2 * (data.Backend.Expected.InUse + spareBytes);
    }

    private static void Flood(TestCluster cluster, ClusterMemberUnderTest member, int valueBytes)
    {
        string value = new('v', valueBytes);
        RefusalException refusal = Assert.Throws<RefusalException>(() => Enumerable.Range(0, 48_000_000 / valueBytes).Select(number => cluster.Put(member, $"k{number}", value)).ToList());
        cluster.CommitDatabases();
        Assert.Equal(EtcdErrors.NoSpace, refusal.Error);
        Assert.All(cluster.Members, static each => Assert.Null(each.Failure));
        Assert.InRange(member.Running.Engine.Data.Backend.SizeInUse, 10 << 20, 30 << 20);
    }

    private static void DeleteFlood(TestCluster cluster, ClusterMemberUnderTest member)
    {
        DeleteRangeResponse deleted = cluster.Run(member.Running.Kv.DeleteRange(new() { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l") }, cluster.Call));
        cluster.Run(member.Running.Kv.Compact(new() { Revision = deleted.Header.Revision, Physical = true }, cluster.Call));
        cluster.CommitDatabases();
    }

    private static void DisarmWhenSpaceIsBack(TestCluster cluster, ClusterMemberUnderTest member)
    {
        cluster.RunUntil(() => member.State.Fitness.Disk.Majority > 0);
        foreach (Alarm alarm in member.Running.Engine.Data.Alarms.All)
            cluster.Run(member.Running.Maintenance.Alarm(new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Nospace, MemberID = alarm.MemberId }, cluster.Call));
    }

    private static void Free(TestCluster cluster, ClusterMemberUnderTest[] members)
    {
        foreach (ClusterMemberUnderTest member in members)
            (member.Disk.CapacityBytes, member.Disk.ForeignBytes) = (long.MaxValue, 0);
        cluster.RunFor(2 * Second);
    }

    private static EtcdError Refusal(TestCluster cluster, ClusterMemberUnderTest member) => Assert.Throws<RefusalException>(() => cluster.Put(member, "k", "v")).Error;

    private static string? Readiness(TestCluster cluster, ClusterMemberUnderTest member) => cluster.Run(member.Running.ProbeReadAsync(serializable: false, default));

    private static Finding Finding(TestCluster cluster, ClusterMemberUnderTest member) =>
        cluster.Run(member.Running.CallAsync(Routes.Report, new ReportRequest(), new TestCall())).Findings.Single(static finding => finding.Code == "disk-full");
}
