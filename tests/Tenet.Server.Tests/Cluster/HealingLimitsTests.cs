using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Support;
using Tenet.Server.Threads;

namespace Tenet.Server.Tests.Cluster;

/// <summary>Self-healing never makes things worse: a member stops only if it can be replaced, never rejoins without its votes, and stays out once removed.</summary>
public sealed class HealingLimitsTests
{
    private const string Log = "/data/member/wal/0000000000000000-0000000000000000.wal";
    private const string Database = "/data/member/snap/db";

    [Theory]
    [InlineData(3, 0, true)]
    [InlineData(3, 1, false)]
    [InlineData(2, 0, false)]
    public void A_damaged_record_stops_a_member_only_if_the_others_can_replace_it(int members, int away, bool stops)
    {
        TestCluster cluster = TestCluster.Started(members);
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        damaged.Stop();
        damaged.Start();
        cluster.RunFor(TimeSpan.FromSeconds(6));
        foreach (ClusterMemberUnderTest other in cluster.Members.Where(member => member != damaged).Take(away))
            other.Stop();
        DamageValue(damaged, "k-9");
        Exception failure = Assert.ThrowsAny<Exception>(() => ReadAtGate(cluster, damaged, "k9"));
        cluster.RunFor(TimeSpan.FromSeconds(6));
        Assert.Equal((stops, stops), (failure is RefusalException, damaged.Failure is CorruptionException));
        Assert.Equal(stops, damaged.Disk.FileExists("/data/damaged.json"));
        cluster.Put(cluster.Leader, "still", "written");
    }

    [Fact]
    public void Two_voters_cannot_replace_each_other_so_a_person_is_told_what_helps()
    {
        TestCluster cluster = TestCluster.Started(2);
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        damaged.Stop();
        damaged.Disk.FlipBit(Log, 1000, 3);
        Assert.Throws<CorruptionException>(damaged.Start);
        Assert.Contains(damaged.Log.Lines, static line => line.Contains("start one of them with --force-new-cluster", StringComparison.Ordinal));
        damaged.CutPower(new SimFileSystem());
        damaged.Options = damaged.Options with { InitialClusterState = InitialClusterState.Existing };
        Assert.False(Assert.Throws<MemberStartException>(damaged.Start).HealsOnNextStart);
        Assert.False(damaged.Disk.FileExists("/data/damaged.json"));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2)]
    public void A_member_whose_log_has_lost_its_end_does_not_vote_again(int members)
    {
        TestCluster cluster = TestCluster.Started(members);
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest forgetful = cluster.FollowerOf(cluster.Leader);
        ulong before = forgetful.Id;
        SimFileSystem earlier = forgetful.Disk.Clone();
        cluster.PutMany(cluster.Leader, 40);
        cluster.Settle();
        forgetful.Stop();
        Copy(earlier, forgetful.Disk, Log);
        cluster.RunFor(TimeSpan.FromSeconds(6));
        if (members == 2)
        {
            // The other one has everything, and nobody leads without it.
            forgetful.Start();
            cluster.Settle();
            Assert.Equal(before, forgetful.Id);
            return;
        }

        forgetful.StartHealing();
        HealingTests.RequireWhole(cluster, forgetful, before);
    }

    [Fact]
    public void A_damaged_member_with_etcd_peers_does_not_rejoin_under_its_old_id()
    {
        TestCluster cluster = TestCluster.Started();
        (ClusterMemberUnderTest added, State.Members.ClusterMember description) = cluster.Newcomer(isLearner: false);
        cluster.Change(cluster.Leader, Raft.ConfChangeType.AddNode, description);
        added.Start();
        cluster.RunUntil(() => added.State.Lead != 0, "it follows the leader");
        added.CutPower(added.Disk.Clone());
        Assert.Equal("", cluster.Leader.Running.Peers.Members.Find(added.Id)!.Name);

        // Now nothing says who it was.
        added.Disk.FlipBit(Log, 20, 3);
        cluster.Network.IsOfEtcd = true;
        Assert.True(Assert.Throws<MemberStartException>(added.Start).HealsOnNextStart);
        MemberStartException refused = Assert.Throws<MemberStartException>(added.Start);
        Assert.Contains("etcdctl member remove <id>", refused.Message, StringComparison.Ordinal);
        Assert.Contains("delete /data and start it with --initial-cluster-state existing", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_was_replaced_by_hand_is_not_replaced_again()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        ulong before = damaged.Id;
        damaged.Stop();
        damaged.Disk.FlipBit(Log, 1000, 3);
        Assert.True(Assert.Throws<MemberStartException>(damaged.Start).HealsOnNextStart);

        cluster.RunFor(TimeSpan.FromSeconds(6));
        cluster.Run(cluster.Leader.Running.Cluster.MemberRemove(new MemberRemoveRequest { ID = before }, cluster.Call));
        cluster.Run(cluster.Leader.Running.Cluster.MemberAdd(new MemberAddRequest { PeerURLs = { damaged.Options.AdvertisePeerUrls } }, cluster.Call));
        damaged.Disk.DeleteDirectory("/data/member");
        damaged.Options = damaged.Options with { SelfHeal = false, InitialClusterState = InitialClusterState.Existing };
        damaged.Start();
        HealingTests.RequireWhole(cluster, damaged, before);

        ulong replacement = damaged.Id;
        damaged.Stop();
        damaged.Options = damaged.Options with { SelfHeal = true };
        damaged.Start();
        Assert.Equal(replacement, damaged.Id);
        Assert.False(damaged.Disk.FileExists("/data/damaged.json"));
    }

    [Fact]
    public void A_member_that_was_removed_stays_away_even_if_some_addresses_do_not_answer()
    {
        TestCluster cluster = TestCluster.Started(5);
        cluster.PutMany(cluster[1], 40);
        ClusterMemberUnderTest lost = cluster[4];
        lost.Stop();
        cluster[0].Stop();
        lost.Disk.FlipBit(Log, 1000, 3);
        Assert.True(Assert.Throws<MemberStartException>(lost.Start).HealsOnNextStart);
        cluster.RunFor(TimeSpan.FromSeconds(6));
        cluster.Run(cluster.Leader.Running.Cluster.MemberRemove(new MemberRemoveRequest { ID = lost.Id }, cluster.Call));
        Assert.Equal(MemberRemovedException.Line, Assert.Throws<MemberStartException>(lost.Start).Message);
        Assert.Equal(4, cluster.Leader.Running.Peers.Members.Members.Count);
    }

    [Fact]
    public void A_disk_that_is_mounted_late_is_no_lost_disk()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest late = cluster.FollowerOf(cluster.Leader);
        ulong before = late.Id;
        late.Stop();
        SimFileSystem disk = late.Disk;
        SimFileSystem mountPoint = new();
        for (int reboot = 0; reboot < 2; reboot++)
        {
            late.Disk = mountPoint;
            for (int i = 0; i < 5; i++)
            {
                Assert.True(Assert.Throws<MemberStartException>(late.Start).HealsOnNextStart);
                cluster.RunFor(TimeSpan.FromSeconds(8));
            }

            late.Disk = disk;
            late.Start();
            Assert.Equal(before, late.Id);
            cluster.Settle();
            late.Stop();
            cluster.RunFor(TimeSpan.FromMinutes(3));
        }
    }

    [Fact]
    public void The_alarm_of_a_member_that_is_gone_ends_with_the_next_replacement()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest lost = cluster.FollowerOf(cluster.Leader);
        ulong gone = lost.Id;
        AlarmRequest alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = gone, Alarm = AlarmType.Corrupt };
        cluster.Run(cluster.Leader.Running.Maintenance.Alarm(alarm, cluster.Call));
        lost.CutPower(new SimFileSystem());
        cluster.RunFor(TimeSpan.FromSeconds(6));

        // What an earlier request did before its leader was lost.
        cluster.Run(cluster.Leader.Running.Cluster.MemberRemove(new MemberRemoveRequest { ID = gone }, cluster.Call));
        cluster.Run(cluster.Leader.Running.Cluster.MemberAdd(new MemberAddRequest { PeerURLs = { lost.Options.AdvertisePeerUrls } }, cluster.Call));
        LostMember asks = new(0, cluster.Leader.Running.Peers.ClusterId, lost.Options.AdvertisePeerUrls, WasAsked: true);
        cluster.Run(cluster.Leader.Running.Peers.ReplaceAsync(asks, default));
        Assert.Empty(cluster.Leader.Running.Status.Alarms);
    }

    [Fact]
    public void A_learner_stays_one_if_its_replacement_was_interrupted_after_the_removal()
    {
        TestCluster cluster = TestCluster.Started();
        (ClusterMemberUnderTest learner, State.Members.ClusterMember description) = cluster.Newcomer(isLearner: true);
        cluster.Change(cluster.Leader, Raft.ConfChangeType.AddLearnerNode, description);
        learner.Start();
        cluster.PutMany(cluster.Leader, 40);
        cluster.Settle();
        learner.Stop();
        learner.Disk.FlipBit(Log, 1000, 3);
        Assert.True(Assert.Throws<MemberStartException>(learner.Start).HealsOnNextStart);

        // An earlier request has removed it, and its answer was lost.
        (DamageReport.Read(learner.Disk, "/data")! with { AskedAt = cluster.Clock.GetUtcNow() }).Write(learner.Disk, "/data");
        cluster.Run(cluster.Leader.Running.Cluster.MemberRemove(new MemberRemoveRequest { ID = description.Id }, cluster.Call));
        learner.StartHealing();
        Assert.NotEqual(description.Id, learner.Id);
        Assert.Equal([learner.Id], cluster.Leader.Running.Peers.Members.Learners);
    }

    [Fact]
    public void A_member_of_another_cluster_is_not_taken_in()
    {
        TestCluster cluster = TestCluster.Started();
        LostMember stranger = new(7, 8, ["http://127.0.0.1:1"], WasAsked: true);
        RefusalException refused = Assert.Throws<RefusalException>(() => cluster.Run(cluster.Leader.Running.Peers.ReplaceAsync(stranger, default)));
        Assert.Equal(new EtcdError(StatusCode.FailedPrecondition, "cluster ID mismatch"), refused.Error);
        Assert.Equal(3, cluster.Leader.Running.Peers.Members.Members.Count);
    }

    [Fact]
    public void A_disk_that_cannot_be_read_at_all_ends_the_member_and_not_the_process()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest dying = cluster.FollowerOf(cluster.Leader);
        dying.Stop();
        bool isBroken = false;
        dying.Files = disk => new BrokenFiles(disk, path => isBroken && path == "/data");
        dying.Start();
        Member member = dying.Running;
        isBroken = true;
        member.Engine.Local.ReportDamage(new CorruptionException(Database, 4096, "a leaf page", "something else"));
        cluster.RunUntil(() => dying.Failure is CorruptionException, "it stops");
        Assert.True(member.Failure.IsCompleted);
        Assert.False(member.HealsOnNextStart);
    }

    [Theory]
    [InlineData(Log)]
    [InlineData(Database)]
    public void A_file_that_the_disk_cannot_deliver_is_a_damaged_one(string path)
    {
        TestCluster cluster = TestCluster.Started();
        cluster.PutMany(cluster.Leader, 40);
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        ulong before = damaged.Id;
        damaged.Stop();
        damaged.Files = disk => new BrokenFiles(disk, name => name == path);
        Assert.True(Assert.Throws<MemberStartException>(damaged.Start).HealsOnNextStart);

        // The new file is somewhere else on the disk.
        damaged.Files = static disk => disk;
        cluster.RunFor(TimeSpan.FromSeconds(6));
        damaged.StartHealing();
        HealingTests.RequireWhole(cluster, damaged, before);
    }

    [Fact]
    public void A_leader_with_a_damaged_page_lets_another_one_send_its_database()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { SnapshotCount = 10, SnapshotCatchUpEntries = 5 });
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest behind = cluster.FollowerOf(leader, 1);
        ulong id = behind.Id;
        behind.Stop();
        cluster.PutMany(leader, 200);
        cluster.Settle();
        leader.Stop();
        leader.Start();
        cluster.RunUntil(() => leader.State.Lead != 0);
        if (!leader.State.IsLeader)
            Assert.Null(cluster.Run(cluster.Leader.Running.Engine.Requests.Leadership.MoveAsync(new(leader.Id), default)));
        DamageValue(leader, "k-199");
        behind.Start();
        cluster.RunUntil(() => behind.State.AppliedIndex >= 200, "it gets the data");
        Assert.Equal(id, behind.Id);
        Assert.Null(behind.Failure);
        Assert.False(leader.State.IsLeader);
        Assert.Contains(leader.Log.Lines, static line => line.Contains("the database is damaged, so it is not sent to a follower", StringComparison.Ordinal));
    }

    [Fact]
    public void Damage_that_a_parallel_part_of_the_start_finds_is_reported_as_damage()
    {
        static void Find(int part) => throw new CorruptionException(Database, part, "a record", "something else");
        Assert.Throws<CorruptionException>(static () => PoolRunner.Instance.Run(4, Find));
    }

    private static State.Mvcc.RangeResult ReadAtGate(TestCluster cluster, ClusterMemberUnderTest member, string key)
    {
        RangeRequest request = new() { Key = Google.Protobuf.ByteString.CopyFromUtf8(key), Serializable = true };
        return cluster.Run(member.Running.Gate.Unary<RangeRequest, State.Mvcc.RangeResult>(member.Running.Kv.Range)(request, cluster.Call));
    }

    /// <summary>Changes a value in the database of a running member, which then reads it from the disk again.</summary>
    private static void DamageValue(ClusterMemberUnderTest member, string value)
    {
        using (IFile file = member.Disk.Open(Database, FileOpenMode.Existing, FileAccess.ReadWrite))
        {
            byte[] content = new byte[file.Length];
            file.Read(content, 0);
            for (int at = content.AsSpan().IndexOf(System.Text.Encoding.ASCII.GetBytes(value)); at >= 0;)
            {
                file.Write([(byte)'K'], at);
                int next = content.AsSpan(at + 1).IndexOf(System.Text.Encoding.ASCII.GetBytes(value));
                at = next < 0 ? -1 : at + 1 + next;
            }
        }

        member.Running.Engine.Data.Backend.VerifyAgain();
    }

    private static void Copy(SimFileSystem from, SimFileSystem to, string path)
    {
        using IFile source = from.Open(path, FileOpenMode.Existing, FileAccess.Read);
        using IFile target = to.Open(path, FileOpenMode.Existing, FileAccess.ReadWrite);
        byte[] content = new byte[source.Length];
        source.Read(content, 0);
        target.Write(content, 0);
        target.Sync();
    }
}
