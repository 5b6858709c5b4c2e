using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Errors;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>A member of another history neither counts nor serves, and no other member is taken for one.</summary>
public sealed class ForkTests
{
    private const string HistoryFile = "/data/member/history";

    [Fact]
    public async Task A_member_from_another_snapshot_stays_out_until_it_is_restored_like_the_others()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { CorruptCheckTime = TimeSpan.FromSeconds(2) });
        (byte[] monday, byte[] tuesday) = (Backup(cluster, "monday"), Backup(cluster, "tuesday"));
        await RestoreAsync(monday, cluster.Members[..2]);
        await RestoreAsync(tuesday, cluster.Members[2..]);
        cluster.Members.ForEach(static member => member.Start());
        cluster.Put(cluster.Leader, "after", "v");
        RequireRefuses(cluster, cluster[2]);
        Assert.Contains("n3", Assert.Single(StatusErrors(cluster, cluster[0])), StringComparison.Ordinal);
        Assert.Contains("tenet_forked_peers 1", cluster[1].Metrics);

        await RestoreAsync(monday, cluster.Members[2..]);
        cluster[2].Start();
        RequireUnited(cluster, "monday");
    }

    /// <summary>The simulator found this with the comparison 5331642.</summary>
    [Fact]
    public async Task A_member_of_the_first_restore_that_returns_before_the_election_does_not_undo_the_second()
    {
        TestCluster cluster = Filled();
        byte[] backup = Backup(cluster, "monday");
        await RestoreAsync(backup, cluster.Members);
        cluster.Members.ForEach(static member => member.Start());
        cluster.Members.ForEach(static member => member.Heal());
        cluster.Put(cluster.Leader, "undone", "v");
        cluster.Settle();
        cluster[2].CutPower(cluster[2].Disk.Clone());

        await RestoreAsync(backup, cluster.Members[..2]);
        cluster.Network.Loses = static message => message is Raft.VoteRequest { LogTerm: 1 };
        cluster.Members[..2].ForEach(static member => member.Start());
        cluster.RunUntil(() => cluster.Running.All(static member => !member.Healing.Log.IsMute), "they confirm each other");
        cluster[2].Start();
        cluster.RunFor(TimeSpan.FromSeconds(10));
        Assert.Null(cluster.FindLeader());

        cluster.Network.Loses = static _ => false;
        await RestoreAsync(backup, [cluster[2]]);
        cluster[2].Start();
        RequireUnited(cluster, "monday");
        Assert.Null(cluster.Get(cluster[0], "undone"));
    }

    [Fact]
    public async Task A_member_that_was_restored_first_serves_without_a_restart_once_a_second_one_is()
    {
        TestCluster cluster = TestCluster.Started();
        byte[] backup = Backup(cluster, "restored");
        cluster.Put(cluster.Leader, "k", "old");
        await RestoreAsync(backup, cluster.Members[..1]);
        cluster[0].Start();
        RequireRefuses(cluster, cluster[0]);
        await RestoreAsync(backup, cluster.Members[1..2]);
        cluster[1].Start();
        RequireRefuses(cluster, cluster[2]);
        Assert.Equal("restored", cluster.Get(cluster[0], "k"));
        Assert.Null(cluster.Run(cluster[0].Running.ProbeReadAsync(serializable: false, default)));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task An_old_member_with_a_longer_log_confirms_no_write(bool heals, bool isBesideEtcd)
    {
        TestCluster cluster = TestCluster.Started(configure: options => options with { SelfHeal = heals });
        byte[] backup = Backup(cluster, "restored");
        cluster.PutMany(cluster.Leader, 30);
        ClusterMemberUnderTest old = cluster[2];
        cluster.Network.Kind = isBesideEtcd ? PeerKind.Etcd : PeerKind.Tenet;
        cluster.Network.Connects = (from, to) => from != old.Id && to != old.Id;
        cluster.Network.Silent.Add(old.ListensAt);
        await RestoreAsync(backup, cluster.Members[..2]);
        cluster.RunFor(TimeSpan.FromSeconds(3));
        cluster.Members[..2].ForEach(static member => member.Start());
        while (cluster.Leader.State.Term <= old.State.Term)
            MakeLeader(cluster, cluster.FollowerOf(cluster.Leader));
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest follower) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        cluster.Network.Connects = static (_, _) => true;
        cluster.RunFor(TimeSpan.FromSeconds(1));

        cluster.Network.Connects = (from, to) => from != follower.Id && to != follower.Id;
        Task<PutResponse> put = leader.Running.Kv.Put(TestMember.PutRequest("new", "v"), cluster.Call).AsTask();
        cluster.RunFor(TimeSpan.FromMilliseconds(400));
        Assert.False(put.IsCompleted);

        cluster.Network.Connects = static (_, _) => true;
        ulong term = leader.State.Term;
        await RestoreAsync(backup, [old]);
        old.Start();
        RequireUnited(cluster, "restored");
        Assert.Equal(term, old.State.Term);
    }

    [Fact]
    public void A_majority_that_was_rolled_back_and_went_on_does_not_overwrite_the_member_with_the_lost_writes()
    {
        TestCluster cluster = Filled();
        SimFileSystem[] earlier = [.. cluster.Members.Select(static member => member.Disk.Clone())];
        cluster.PutMany(cluster.Leader, 30, "lost");
        cluster.RunFor(TimeSpan.FromSeconds(1));
        cluster[0].CutPower(earlier[0]);
        cluster[1].CutPower(earlier[1]);
        cluster[2].CutPower(cluster[2].Disk.Clone());
        cluster.Members[..2].ForEach(static member => member.Start());
        cluster.PutMany(cluster.Leader, 60, "other");
        cluster[2].Start();
        RequireRefuses(cluster, cluster[2]);
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("snapshot")]
    [InlineData("lost file")]
    public async Task A_member_knows_its_history_when_its_log_is_compacted(string after)
    {
        TestCluster cluster = Filled(configure: ShortLog);
        byte[] backup = Backup(cluster, "restored");
        ClusterMemberUnderTest old = cluster[2];
        old.Stop();
        if (after != "restart")
            old.Disk.DeleteFile(HistoryFile);
        if (after == "snapshot")
            cluster.PutMany(cluster.Leader, 150);
        old.Heal();
        if (after == "lost file")
            MakeLeader(cluster, cluster.FollowerOf(cluster.Leader));
        cluster.PutMany(cluster.Leader, 50);
        old.Stop();

        await RestoreAsync(backup, cluster.Members[..2]);
        cluster.Members.ForEach(static member => member.Start());
        RequireRefuses(cluster, old);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(70)]
    public async Task A_file_of_the_earlier_cluster_beside_a_restored_log_makes_no_fork(int writesWithoutIt)
    {
        TestCluster cluster = TestCluster.Started(configure: ShortLog);
        byte[] backup = Backup(cluster, "restored");
        byte[] stale = Read(cluster[2].Disk, HistoryFile);
        await RestoreAsync(backup, cluster.Members);
        cluster.Members[..2].ForEach(static member => member.Start());
        if (writesWithoutIt > 0)
        {
            cluster[2].Heal();
            cluster.PutMany(cluster.Leader, writesWithoutIt);
            cluster[2].Stop();
        }

        Write(cluster[2].Disk, HistoryFile, stale);
        cluster[2].Start();
        RequireUnited(cluster, "restored");
    }

    [Fact]
    public async Task A_restored_member_that_has_compacted_before_the_others_start_is_no_fork()
    {
        TestCluster cluster = Filled();
        cluster.PutMany(cluster.Leader, 10);
        await RestoreAsync(Backup(cluster, "restored"), cluster.Members, bump: 1_000);
        cluster[0].Start();
        cluster.RunFor(TimeSpan.FromSeconds(3));
        Assert.False(cluster[0].Running.Engine.Data.Store.HasCompactionWork);
        cluster[0].Stop();
        cluster.Members.ForEach(static member => member.Start());
        RequireUnited(cluster, "restored");
    }

    [Fact]
    public async Task An_empty_founder_beside_restored_members_does_not_serve_without_their_data()
    {
        TestCluster cluster = TestCluster.Started();
        await RestoreAsync(Backup(cluster, "restored"), cluster.Members[..2]);
        LoseDisk(cluster[2], InitialClusterState.New);
        cluster.Members.ForEach(static member => member.Start());
        cluster.RunFor(TimeSpan.FromSeconds(5));
        RequireRefuses(cluster, cluster[2]);
        Assert.Equal("restored", cluster.Get(cluster[0], "k"));
    }

    [Fact]
    public void The_disk_of_a_released_version_stays_out_of_a_cluster_that_was_founded_again()
    {
        TestCluster cluster = Filled(configure: ShortLog);
        cluster[2].CutPower(cluster[2].Disk.Clone());
        cluster[2].Disk.DeleteFile(HistoryFile);
        cluster.Members[..2].ForEach(static member => LoseDisk(member, InitialClusterState.New));
        cluster.Members[..2].ForEach(static member => member.Start());
        cluster.RunFor(TimeSpan.FromSeconds(6));
        Assert.Contains("another history with the same cluster ID", Assert.Throws<MemberStartException>(cluster[2].Start).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 300)]
    [InlineData(2, 1_200)]
    public void A_start_does_not_wait_for_silent_peers(int silent, int millisecondsMax)
    {
        TestCluster cluster = Filled();
        cluster[2].Stop();
        cluster.Network.Hanging.UnionWith(cluster.Members[..silent].Select(static member => member.ListensAt));
        long startedAt = cluster.Clock.GetTimestamp();
        cluster[2].Start();
        Assert.InRange(cluster.Clock.GetElapsedTime(startedAt).TotalMilliseconds, 0, millisecondsMax);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Wrong_data_is_found_at_the_start_if_peers_hash_slowly_and_later_if_they_are_silent(bool areSilent)
    {
        TestCluster cluster = Filled(configure: static options => options with { CorruptCheckTime = TimeSpan.Zero });
        Miswrite(cluster[2]);
        cluster[2].Stop();
        cluster.Network.HashTime = TimeSpan.FromSeconds(3);
        if (areSilent)
            cluster.Network.Hanging.UnionWith(cluster.Members.Select(static member => member.ListensAt));
        cluster[2].Start();
        Assert.Equal(areSilent, cluster[2].Healing.Serves);
        cluster.Network.Hanging.Clear();
        cluster.RunUntil(() => !cluster[2].Healing.Serves, "it finds out");
        RequireHeals(cluster, cluster[2], keepsId: true);
    }

    [Fact]
    public void Wrong_data_is_found_later_if_peers_refuse_connections_at_the_start()
    {
        TestCluster cluster = Filled(configure: static options => options with { CorruptCheckTime = TimeSpan.Zero });
        Miswrite(cluster[2]);
        cluster[2].Stop();
        cluster.Network.Silent.UnionWith(cluster.Members.Select(static member => member.ListensAt));
        cluster[2].Start();
        Assert.True(cluster[2].Healing.Serves);
        cluster.Network.Silent.Clear();
        cluster.RunUntil(() => !cluster[2].Healing.Serves, "it finds out");
        RequireHeals(cluster, cluster[2], keepsId: true);
    }

    /// <summary>The member runs, takes no entry, refuses clients, says what to run, and keeps its data.</summary>
    internal static void RequireRefuses(TestCluster cluster, ClusterMemberUnderTest odd)
    {
        ulong last = odd.Running.Engine.Node.LastIndex;
        cluster.RunFor(TimeSpan.FromSeconds(5));
        var range = odd.Running.Gate.Unary<RangeRequest, Tenet.State.Mvcc.RangeResult>(Routes.Range, odd.Running.Kv.Range);
        Assert.Equal(MemberErrors.Forked, Assert.Throws<RefusalException>(() => cluster.Run(range(new RangeRequest { Serializable = true }, cluster.Call))).Error);
        Assert.Equal(MemberErrors.Forked.Message, cluster.Run(odd.Running.ProbeReadAsync(serializable: false, default)));
        Assert.Null(cluster.Run(odd.Running.ProbeReadAsync(serializable: true, default)));
        Assert.Contains(odd.Log.Lines, static line => line.Contains("another history with the same cluster ID", StringComparison.Ordinal));
        Assert.Equal(last, odd.Running.Engine.Node.LastIndex);
        Assert.Empty(odd.Copies);
    }

    private static MemberOptions ShortLog(MemberOptions options) => options with { SnapshotCount = 20, SnapshotCatchUpEntries = 10 };

    private static void RequireUnited(TestCluster cluster, string value)
    {
        cluster.Settle();
        Assert.All(cluster.Members, member => Assert.Equal(value, cluster.Get(member, "k")));
        Assert.All(cluster.Members, static member => Assert.Contains("tenet_forked_peers 0", member.Metrics));
    }

    private static byte[] Backup(TestCluster cluster, string value)
    {
        cluster.Put(cluster.Leader, "k", value);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        cluster.CommitDatabases();
        return Read(cluster.Leader.Disk, Database);
    }

    /// <summary>Stops the members and restores them with the token that they had.</summary>
    private static async Task RestoreAsync(byte[] backup, List<ClusterMemberUnderTest> members, ulong bump = 0)
    {
        foreach (ClusterMemberUnderTest member in members)
        {
            member.CutPower(new SimFileSystem());
            Write(member.Disk, "/backup", backup);
            await new SnapshotRestore(member.Disk, NoLog.Instance, NoProgress.Instance).RunAsync(new RestoreOptions
            {
                Snapshot = "/backup",
                DataDirectory = "/data",
                Name = member.Name,
                InitialCluster = string.Join(',', member.Options.InitialCluster.Select(static each => $"{each.Name}={each.PeerUrls[0]}")),
                AdvertisePeerUrls = member.ListensAt,
                InitialClusterToken = member.Options.InitialClusterToken,
                SkipHashCheck = true,
                SegmentBytes = 1 << 20,
                RevisionBump = bump,
            });
        }
    }
}
