using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Cluster;

/// <summary>Members whose data is damaged or lost (docs/adr/0014): the others replace them, and nothing that was acknowledged is lost.</summary>
public sealed class HealingTests
{
    [Theory]
    [InlineData(InitialClusterState.New)]
    [InlineData(InitialClusterState.Existing)]
    public void A_member_that_lost_its_disk_comes_back_as_a_new_one(InitialClusterState state)
    {
        TestCluster cluster = TestCluster.Started();
        cluster.PutMany(cluster.Leader, 40);
        foreach (ClusterMemberUnderTest lost in new[] { cluster.FollowerOf(cluster.Leader), cluster.Leader, cluster.Leader })
        {
            ulong before = lost.Id;
            lost.CutPower(new SimFileSystem());
            lost.Options = lost.Options with { InitialClusterState = state };
            cluster.RunFor(TimeSpan.FromSeconds(6));
            lost.StartHealing();
            RequireWhole(cluster, lost, before);
        }
    }

    [Theory]
    [InlineData("/data/member/wal/0000000000000000-0000000000000000.wal", 1000)]
    [InlineData("/data/member/wal/0000000000000000-0000000000000000.wal", 20)]
    [InlineData("/data/member/snap/db", null)]
    public void A_member_with_a_damaged_file_is_replaced_and_its_data_is_kept_aside(string path, int? offset)
    {
        TestCluster cluster = TestCluster.Started();
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        ulong before = damaged.Id;
        damaged.Stop();
        for (int at = offset ?? 0; at < (offset ?? 32_700) + 1; at += 100)
            damaged.Disk.FlipBit(path, at, 3);
        cluster.RunFor(TimeSpan.FromSeconds(6));
        damaged.StartHealing();
        RequireWhole(cluster, damaged, before);

        string copy = Assert.Single(damaged.Disk.List("/data"), static name => name.StartsWith("member.damaged-", StringComparison.Ordinal));
        Assert.Contains(path, DamageReport.Read(damaged.Disk, $"/data/{copy}")!.Damage, StringComparison.Ordinal);
        Assert.True(damaged.Disk.FileExists(path.Replace("/member/", $"/{copy}/", StringComparison.Ordinal)));
        Assert.False(damaged.Disk.FileExists("/data/damaged.json"));
        Assert.Contains(damaged.Log.Lines, line => line.StartsWith("Warn the other members have replaced this one", StringComparison.Ordinal) && line.Contains(path, StringComparison.Ordinal));

        // From then on it is a member like any other.
        damaged.Stop();
        damaged.Start();
        cluster.Settle();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_in_a_directory_of_its_own_may_be_damaged_or_lost(bool isLost)
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { WalDirectory = "/log/wal" });
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        ulong before = damaged.Id;
        damaged.Stop();
        if (isLost)
            damaged.Disk.DeleteDirectory("/log/wal");
        else
            damaged.Disk.FlipBit("/log/wal/0000000000000000-0000000000000000.wal", 1000, 3);
        cluster.RunFor(TimeSpan.FromSeconds(6));
        damaged.StartHealing();
        RequireWhole(cluster, damaged, before);
        string copy = Assert.Single(damaged.Disk.List("/data"), static name => name.StartsWith("member.damaged-", StringComparison.Ordinal));
        Assert.Equal(isLost ? ["wal"] : ["wal", copy.Replace("member", "wal", StringComparison.Ordinal)], damaged.Disk.List("/log"));
    }

    [Fact]
    public void After_three_damaged_copies_within_an_hour_a_person_has_to_look()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        for (int i = 0; i < 4; i++)
        {
            damaged.Stop();
            damaged.Disk.FlipBit("/data/member/wal/0000000000000000-0000000000000000.wal", 20, 3);
            cluster.RunFor(TimeSpan.FromSeconds(6));
            if (i == 3)
                break;
            ulong before = damaged.Id;
            damaged.StartHealing();
            RequireWhole(cluster, damaged, before);
        }

        Assert.Throws<CorruptionException>(damaged.Start);
        Assert.Contains(damaged.Log.Lines, static line => line.Contains("was damaged 3 times within an hour", StringComparison.Ordinal));
        damaged.Disk.DeleteDirectory("/data/" + damaged.Disk.List("/data").First(static name => name.StartsWith("member.damaged-", StringComparison.Ordinal)));
        damaged.StartHealing();
        cluster.Settle();
    }

    [Fact]
    public void Without_a_majority_of_the_others_nothing_is_changed_and_the_member_waits()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.PutMany(cluster.Leader, 40);
        (ClusterMemberUnderTest lost, ClusterMemberUnderTest away) = (cluster[0], cluster[1]);
        ulong before = lost.Id;
        lost.CutPower(new SimFileSystem());
        away.Stop();
        lost.Options = lost.Options with { InitialClusterState = InitialClusterState.Existing };
        for (int i = 0; i < 3; i++)
        {
            Assert.True(Assert.Throws<MemberStartException>(lost.Start).HealsOnNextStart);
            cluster.RunFor(TimeSpan.FromSeconds(40));
        }

        Assert.NotNull(cluster[2].Running.Peers.Members.Find(before));
        Assert.Null(DamageReport.Read(lost.Disk, "/data")!.AskedAt);
        away.Start();
        lost.StartHealing();
        RequireWhole(cluster, lost, before);
    }

    [Fact]
    public void A_member_that_runs_is_not_replaced_by_another_one_that_says_it_is_that_member()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.RunFor(TimeSpan.FromSeconds(6));
        ClusterMemberUnderTest real = cluster[0];
        ClusterMemberUnderTest other = new(cluster, "n1", real.Options with { InitialClusterState = InitialClusterState.Existing });
        for (int i = 0; i < 3; i++)
        {
            Assert.True(Assert.Throws<MemberStartException>(other.Start).HealsOnNextStart);
            cluster.RunFor(TimeSpan.FromSeconds(40));
        }

        Assert.Contains(other.Log.Lines, static line => line.Contains("it runs with its data", StringComparison.Ordinal));
        cluster.Put(real, "still", "there");
        cluster.Settle();
    }

    [Fact]
    public void A_damaged_member_that_was_removed_does_not_come_back()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest lost = cluster.FollowerOf(cluster.Leader);
        lost.Stop();
        lost.Disk.FlipBit("/data/member/wal/0000000000000000-0000000000000000.wal", 1000, 3);
        Assert.True(Assert.Throws<MemberStartException>(lost.Start).HealsOnNextStart);
        cluster.Run(cluster.Leader.Running.Cluster.MemberRemove(new MemberRemoveRequest { ID = lost.Id }, cluster.Call));
        MemberStartException removed = Assert.Throws<MemberStartException>(lost.Start);
        Assert.Equal((MemberRemovedException.Line, false), (removed.Message, removed.HealsOnNextStart));
        Assert.Equal(2, cluster.Leader.Running.Peers.Members.Members.Count);
    }

    [Fact]
    public void Power_may_fail_at_any_step_of_the_replacement()
    {
        int cuts = 0;
        for (long operation = 1; ; operation++)
        {
            TestCluster cluster = TestCluster.Started(seed: (ulong)operation);
            cluster.PutMany(cluster.Leader, 40);
            ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
            ulong before = damaged.Id;
            damaged.Stop();
            damaged.Disk.FlipBit("/data/member/wal/0000000000000000-0000000000000000.wal", 1000, 3);
            cluster.RunFor(TimeSpan.FromSeconds(6));
            PowerCut power = new PowerCut(operation, new SeededRandom((ulong)operation)).On(damaged.Disk);
            damaged.Disk.Faults = power;
            try
            {
                damaged.StartHealing();
            }
            catch (Exception) when (power.Crashed is not null)
            {
                cuts++;
                damaged.CutPower(power.Crashed);
                damaged.StartHealing();
            }

            damaged.Disk.Faults = null;
            RequireWhole(cluster, damaged, before);
            if (power.Crashed is null)
                break;
        }

        Assert.InRange(cuts, 20, 200);
    }

    [Fact]
    public void A_member_whose_history_differs_is_replaced_and_the_alarm_ends()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { CorruptCheckTime = TimeSpan.FromSeconds(5), InitialCorruptCheck = false });
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest differing = cluster.FollowerOf(cluster.Leader);
        ulong before = differing.Id;
        differing.Stop();
        ChangeLastValue(differing.Disk);
        differing.Start();
        cluster.RunUntil(() => differing.Failure is CorruptionException, "it finds out");
        Assert.Contains("the history of the majority", differing.Failure!.Message, StringComparison.Ordinal);
        Assert.Equal([AlarmType.Corrupt], cluster.Leader.Running.Status.Alarms);
        differing.StartHealing();
        RequireWhole(cluster, differing, before);
        Assert.All(cluster.Members, static member => Assert.Empty(member.Running.Status.Alarms));
    }

    [Fact]
    public void A_call_that_finds_a_damaged_record_stops_the_member_and_the_next_start_heals_it()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        ulong before = damaged.Id;
        damaged.Running.Engine.Local.ReportDamage(new CorruptionException("/data/member/snap/db", 4096, "a leaf page", "something else"));
        cluster.RunUntil(() => damaged.Failure is CorruptionException, "it stops");
        cluster.RunFor(TimeSpan.FromSeconds(6));
        damaged.StartHealing();
        RequireWhole(cluster, damaged, before);
    }

    [Fact]
    public void A_member_that_is_alone_says_what_could_mend_it()
    {
        TestMember first = TestMember.Started();
        for (int i = 0; i < 30; i++)
            first.Put("a", "value");
        first.Dispose();
        first.Disk.FlipBit("/data/member/wal/0000000000000000-0000000000000000.wal", 1000, 3);
        Assert.Throws<CorruptionException>(() => new TestMember(first.Disk, replace: environment => environment with { Log = first.Log }));
        Assert.True(first.Log.Has("the data of this member cannot be used, and no other member has a copy; restore it from a snapshot file: tenetutl snapshot restore"));
        Assert.False(first.Disk.FileExists("/data/damaged.json"));
    }

    /// <summary>Three voters that agree, the replaced one under a new id and its old name.</summary>
    internal static void RequireWhole(TestCluster cluster, ClusterMemberUnderTest healed, ulong before)
    {
        cluster.RunUntil(() => healed.Running.Ready.IsCompleted, "it serves");
        cluster.Put(healed, "through", healed.Name);
        cluster.Settle();
        Assert.NotEqual(before, healed.Id);
        Assert.Equal(3, cluster.Leader.Running.Peers.Members.Voters.Count);
        Assert.Equal(healed.Name, cluster.Leader.Running.Peers.Members.Find(healed.Id)!.Name);
        Assert.Null(cluster.Leader.Running.Peers.Members.Find(before));
        Assert.Equal("k-9", cluster.Get(healed, "k9", serializable: true));
    }

    private static void ChangeLastValue(SimFileSystem disk)
    {
        using BoltDatabase database = BoltDatabase.Open(disk, "/data/member/snap/db", new BoltOptions());
        using BoltWriteTransaction write = database.BeginWrite();
        BoltBucket keys = write.Bucket("key"u8)!;
        BoltCursor cursor = keys.Cursor();
        Assert.True(cursor.Last());
        byte[] value = cursor.Value.ToArray();
        value[^1] ^= 1;
        keys.Put(cursor.Key.ToArray(), value);
        write.Commit();
    }
}
