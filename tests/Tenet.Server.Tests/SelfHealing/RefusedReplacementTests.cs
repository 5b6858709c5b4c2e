using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Support;
using Tenet.Server.Tests.Cluster;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>When a replacement must not happen, nothing is changed, and the message says what to do.</summary>
public sealed class RefusedReplacementTests
{
    [Theory]
    [InlineData("log")]
    [InlineData("database")]
    [InlineData("disk")]
    public void A_member_that_an_operator_has_removed_stays_out_however_often_it_starts(string damage)
    {
        TestCluster cluster = Filled(5);
        ClusterMemberUnderTest removed = cluster[4];
        removed.Stop();
        cluster[0].Stop();
        if (damage == "log")
            removed.Disk.FlipBit(LogFile, 1000, 3);
        else if (damage == "database")
            Rot(removed);
        else
            LoseDisk(removed, InitialClusterState.New);
        if (damage != "database")
            Waits(removed);
        Remove(cluster, removed.Id);
        for (int start = 0; start < 3; start++)
        {
            Exception? ended = Record.Exception(() =>
            {
                // A peer answers a removed member's connection at once.
                if (Record.Exception(removed.Start) is null)
                    removed.Running.Peers.ReportRemoved();
                removed.Heal();
            });
            Assert.Equal(MemberRemovedException.Line, ended?.Message);
        }

        LostMember guesses = new(removed.Id, 0, removed.Options.AdvertisePeerUrls, WasAsked: true);
        Assert.Equal(EtcdErrors.MemberNotFound, Assert.Throws<RefusalException>(() => cluster.Run(cluster.Leader.Running.Peers.ReplaceAsync(guesses, default))).Error);
        Assert.Equal(4, cluster.Leader.Running.Peers.Members.Members.Count);
    }

    [Fact]
    public void Without_a_majority_of_the_others_the_member_waits()
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest lost, ClusterMemberUnderTest away) = (cluster[0], cluster[1]);
        LoseDisk(lost);
        away.Stop();
        for (int i = 0; i < 3; i++)
        {
            Waits(lost);
            cluster.RunFor(TimeSpan.FromSeconds(35));
        }

        Assert.NotNull(cluster[2].Running.Peers.Members.Find(lost.Id));
        away.Start();
        RequireHeals(cluster, lost, keepsId: false);
    }

    [Fact]
    public void A_second_process_with_the_same_flags_ends_and_never_takes_the_place_of_a_member_that_restarts()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest real = cluster.FollowerOf(cluster.Leader);
        ClusterMemberUnderTest twin = new(cluster, real.Name, real.Options) { ListensAt = "http://127.0.0.1:1" };
        Assert.Contains("another process answers at", Ends(twin).Message, StringComparison.Ordinal);
        real.Stop();
        cluster.RunFor(TimeSpan.FromSeconds(6));
        Assert.Contains("cannot be reached at the member's peer URLs", Waits(twin).Message, StringComparison.Ordinal);
        RequireHeals(cluster, real, keepsId: true);
    }

    [Theory]
    [InlineData(100_000_000)]
    [InlineData(130_000_000)] // The log and the database would fit, but no reserve.
    public void Without_space_the_member_stays_one_and_says_what_to_delete(long free)
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        DamageLog(damaged);
        damaged.Disk.CapacityBytes = damaged.Disk.OccupiedBytes + free;
        Waits(damaged);
        Assert.Contains("Enlarge the volume, or delete /data/member while", Waits(damaged).Message, StringComparison.Ordinal);
        Assert.NotNull(cluster.Leader.Running.Peers.Members.Find(damaged.Id));
        damaged.Disk.DeleteDirectory("/data/member");
        RequireHeals(cluster, damaged, keepsId: false);
    }

    [Fact]
    public void A_log_that_is_whole_again_at_the_next_start_is_used()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest member = cluster.FollowerOf(cluster.Leader);
        DamageLog(member);
        Waits(member);
        member.Disk.FlipBit(LogFile, 1000, 3);
        RequireHeals(cluster, member, keepsId: true);
    }

    [Fact]
    public void After_three_damaged_copies_within_an_hour_a_person_has_to_look()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        for (int i = 0; i < 3; i++)
        {
            DamageLog(damaged);
            RequireHeals(cluster, damaged, keepsId: false);
        }

        DamageLog(damaged);
        Assert.Contains("was damaged 3 times within an hour", Ends(damaged).Message, StringComparison.Ordinal);
        damaged.Disk.DeleteDirectory($"/data/{damaged.Copies[0]}");
        RequireHeals(cluster, damaged, keepsId: false);
    }

    [Theory]
    [InlineData(LogFile, 1000)]
    [InlineData(Database, null)]
    public void A_member_that_is_alone_says_what_could_mend_it(string path, int? offset)
    {
        TestCluster cluster = Filled(1);
        cluster[0].Stop();
        if (offset is { } at)
            cluster[0].Disk.FlipBit(path, at, 3);
        else
            Rot(cluster[0]);
        Assert.Throws<CorruptionException>(cluster[0].Start);
        const string Advice = "the data of this member cannot be used, and no other member has a copy; restore it from a snapshot file: tenetutl snapshot restore. "
            + "Without a backup, stop the member and run `tenetutl snapshot salvage /data ";
        Assert.Contains(cluster[0].Log.Entries, static line => line.Message.StartsWith(Advice, StringComparison.Ordinal));
        Assert.False(cluster[0].Disk.FileExists(Report));
    }

    [Fact]
    public void Beside_etcd_the_member_names_the_commands_and_takes_the_place_that_they_make()
    {
        TestCluster cluster = Filled();
        cluster.Network.Kind = PeerKind.Etcd;
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        DamageLog(damaged);
        Assert.Contains($"'etcdctl member remove {damaged.Id:x}' and 'etcdctl member add {damaged.Name} ", Ends(damaged).Message, StringComparison.Ordinal);
        Remove(cluster, damaged.Id);
        Add(cluster, damaged);
        RequireHeals(cluster, damaged, keepsId: false);
    }

    [Fact]
    public void While_only_etcd_answers_the_member_waits_for_the_others()
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest damaged, ClusterMemberUnderTest away) = (cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        cluster.Network.Kind = PeerKind.Etcd;
        cluster.Network.Silent.Add(away.ListensAt);
        DamageLog(damaged);
        Waits(damaged);
        Assert.Contains($"waits for {away.Name}", Waits(damaged).Message, StringComparison.Ordinal);

        cluster.Network.Kind = PeerKind.Tenet;
        cluster.Network.Silent.Clear();
        RequireHeals(cluster, damaged, keepsId: false);
    }

    [Fact]
    public void A_damaged_member_with_etcd_peers_does_not_rejoin_under_its_old_id()
    {
        TestCluster cluster = TestCluster.Started();
        (ClusterMemberUnderTest added, State.Members.ClusterMember description) = cluster.Newcomer(isLearner: false);
        cluster.Change(cluster.Leader, ConfChangeType.AddNode, description);
        added.Start();
        cluster.RunUntil(() => added.State.Lead != 0, "it follows the leader");
        added.CutPower(added.Disk.Clone());
        Assert.Equal("", cluster.Leader.Running.Peers.Members.Find(added.Id)!.Name);

        // Now nothing says who it was.
        added.Disk.FlipBit(LogFile, 20, 3);
        cluster.Network.Kind = PeerKind.Etcd;
        string refused = Ends(added).Message;
        Assert.Contains("etcdctl member remove <id>", refused, StringComparison.Ordinal);
        Assert.Contains("delete /data and start it with --initial-cluster-state existing", refused, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_was_replaced_by_hand_is_not_replaced_again()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        DamageLog(damaged);
        Waits(damaged);
        Remove(cluster, damaged.Id);
        Add(cluster, damaged);
        damaged.Disk.DeleteDirectory("/data/member");
        damaged.Options = damaged.Options with { SelfHeal = false, InitialClusterState = InitialClusterState.Existing };
        damaged.Heal();
        damaged.Stop();
        damaged.Options = damaged.Options with { SelfHeal = true };
        RequireHeals(cluster, damaged, keepsId: true);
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
    public void A_directory_that_cannot_take_the_report_ends_the_member_and_not_the_process()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest dying = cluster.FollowerOf(cluster.Leader);
        DamageLog(dying);
        dying.Files = static disk => new BrokenFiles(disk, static path => path == "/data");
        Assert.False(Assert.Throws<MemberStartException>(dying.Start).HealsOnNextStart);
    }
}
