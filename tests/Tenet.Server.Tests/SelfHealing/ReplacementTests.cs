using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Tests.Support;
using Tenet.State.Members;
using Tenet.Server.Tests.Cluster;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>A member that has forgotten something comes back under a new ID, and nothing that was acknowledged is lost.</summary>
public sealed class ReplacementTests
{
    [Theory]
    [InlineData(InitialClusterState.New)]
    [InlineData(InitialClusterState.Existing)]
    public void A_member_that_lost_its_disk_comes_back_as_a_new_one(InitialClusterState state)
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest lost = cluster.Leader;
        for (int time = 0; time < 2; time++)
        {
            LoseDisk(lost, state);
            Waits(lost);
            Assert.Matches("if its disk is not mounted within [1-6]?[0-9] seconds", Waits(lost).Message);
            Assert.Equal([$"member {lost.Name} heals: waiting-for-disk"], StatusErrors(cluster, cluster.Leader));
            RequireHeals(cluster, lost, keepsId: false);
        }
    }

    [Theory]
    [InlineData(1000)]
    [InlineData(20)]
    [InlineData(null)]
    public void A_member_with_a_damaged_log_is_replaced_and_its_data_is_kept_aside(int? offset)
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        damaged.Stop();
        if (offset is null)
            damaged.Files = disk => new BrokenFiles(disk, path => path == LogFile && damaged.Copies.Length == 0);
        else
            damaged.Disk.FlipBit(LogFile, offset.Value, 3);
        RequireHeals(cluster, damaged, keepsId: false);

        string copy = Assert.Single(damaged.Copies);
        Assert.Contains(LogFile, DamageReport.Read(damaged.Disk, $"/data/{copy}")!.Damage, StringComparison.Ordinal);
        Assert.True(damaged.Disk.FileExists(LogFile.Replace("/member/", $"/{copy}/", StringComparison.Ordinal)));
        damaged.Stop();
        RequireHeals(cluster, damaged, keepsId: true);
    }

    [Fact]
    public void A_log_that_begins_after_its_last_snapshot_is_damaged_too()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        damaged.Stop();
        damaged.Disk.Rename(LogFile, "/data/member/wal/0000000000000001-0000000000000049.wal");
        RequireHeals(cluster, damaged, keepsId: false);
        Assert.Single(damaged.Copies);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_in_a_directory_of_its_own_may_be_damaged_or_lost(bool isLost)
    {
        TestCluster cluster = Filled(configure: static options => options with { WalDirectory = "/log/wal" });
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        damaged.Stop();
        if (isLost)
            damaged.Disk.DeleteDirectory("/log/wal");
        else
            damaged.Disk.FlipBit("/log/wal/0000000000000000-0000000000000000.wal", 1000, 3);
        RequireHeals(cluster, damaged, keepsId: false);
        string copy = Assert.Single(damaged.Copies);
        Assert.Equal(["wal"], damaged.Disk.List("/log"));
        Assert.Equal(!isLost, damaged.Disk.DirectoryExists($"/log/wal/{copy.Replace("member", "wal", StringComparison.Ordinal)}"));
    }

    [Theory]
    [InlineData(3, 6)]
    [InlineData(3, 0)]
    [InlineData(2, 6)]
    [InlineData(2, 0)]
    public void A_member_whose_log_has_lost_its_end_does_not_vote_again_unless_that_is_safe(int members, int secondsAway)
    {
        TestCluster cluster = Filled(members);
        ClusterMemberUnderTest forgetful = cluster.FollowerOf(cluster.Leader);
        byte[] earlier = Read(forgetful.Disk, LogFile);
        cluster.PutMany(cluster.Leader, 40);
        cluster.Settle();
        forgetful.Stop();
        Write(forgetful.Disk, LogFile, earlier);
        cluster.RunFor(TimeSpan.FromSeconds(secondsAway));

        // Of two voters the other one has everything, and nobody leads without it.
        RequireHeals(cluster, forgetful, keepsId: members == 2);
    }

    [Fact]
    public void A_disk_from_the_time_of_two_voters_catches_up_in_a_cluster_of_three()
    {
        TestCluster cluster = Filled(2);
        ClusterMemberUnderTest forgetful = cluster.FollowerOf(cluster.Leader);
        SimFileSystem earlier = forgetful.Disk.Clone();
        (ClusterMemberUnderTest third, ClusterMember description) = cluster.Newcomer(isLearner: false);
        cluster.Change(cluster.Leader, ConfChangeType.AddNode, description);
        third.Heal();
        cluster.PutMany(cluster.Leader, 40);
        cluster.Settle();
        forgetful.CutPower(earlier);
        cluster.RunFor(TimeSpan.FromSeconds(6));

        RequireHeals(cluster, forgetful, keepsId: true);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void Power_may_fail_at_any_step_of_the_replacement()
    {
        int cuts = 0;
        for (bool isCut = true; isCut; cuts++)
        {
            TestCluster cluster = Filled(seed: (ulong)cuts + 1);
            ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
            ulong before = damaged.Id;
            DamageLog(damaged);
            Waits(damaged);
            PowerCut power = new PowerCut(cuts + 1, new SeededRandom((ulong)cuts)).On(damaged.Disk);
            damaged.Disk.Faults = power;
            Record.Exception(damaged.Start);
            isCut = power.Crashed is not null;
            damaged.CutPower(power.Crashed ?? damaged.Disk.Clone());
            damaged.Heal();
            RequireHeals(cluster, damaged, keepsId: true);
            Assert.NotEqual(before, damaged.Id);
        }

        Assert.InRange(cuts, 20, 200);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_record_of_a_removal_lets_an_interrupted_replacement_go_on_after_a_restart_of_all(bool isLearner)
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest lost, ClusterMember description) = cluster.Newcomer(isLearner);
        cluster.Change(cluster.Leader, isLearner ? ConfChangeType.AddLearnerNode : ConfChangeType.AddNode, description);
        lost.Heal();
        DamageLog(lost);
        Waits(lost);
        cluster.RunFor(TimeSpan.FromSeconds(6));

        // The member cannot be reached after the removal, so its successor is not added.
        cluster.Network.Answers = url => url != lost.ListensAt || !cluster.Members.Take(3).Any(member => member.Running.Peers.Members.WasRemoved(lost.Id));
        Waits(lost);
        cluster.Network.Answers = static _ => true;
        Assert.NotNull(((Peers.IPeerService)cluster.Leader.Running.Peers).Standing(null).Awaited);
        cluster.Members[..3].ForEach(static member => member.Stop());
        cluster.Members[..3].ForEach(static member => member.Start());
        lost.Heal();
        Assert.NotEqual(description.Id, lost.Id);
        Assert.Equal(isLearner, cluster.Leader.Running.Peers.Members.Find(lost.Id)!.IsLearner);
    }

    [Fact]
    public void Members_that_have_restarted_do_not_let_a_second_replacement_end_an_interrupted_one()
    {
        TestCluster cluster = Filled(5);
        (ClusterMemberUnderTest first, ClusterMemberUnderTest second) = (cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        List<ClusterMemberUnderTest> others = [.. cluster.Members.Except([first, second])];
        DamageLog(first);
        Waits(first);
        cluster.Network.Answers = url => url != first.ListensAt || !others.Any(member => member.Running.Peers.Members.WasRemoved(first.Id));
        Waits(first);
        cluster.Network.Answers = static _ => true;
        cluster.Settle();
        DamageLog(second);
        Waits(second);
        others.ForEach(static member => member.Stop());
        others.ForEach(static member => member.Start());
        cluster.RunFor(TimeSpan.FromSeconds(16));
        Assert.Contains("the replacement of another member is not finished", Waits(second).Message, StringComparison.Ordinal);
        first.Heal();
        RequireHeals(cluster, second, keepsId: false);
    }

    [Fact]
    public void Two_lost_members_of_five_are_replaced_one_at_a_time()
    {
        TestCluster cluster = Filled(5);
        ClusterMemberUnderTest[] lost = [cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1)];
        Array.ForEach(lost, DamageLog);
        Array.ForEach(lost, static member => Waits(member));
        lost[0].Stalled = ["versions"];
        lost[0].Start();
        Assert.Contains("another member has leave to heal", Waits(lost[1]).Message, StringComparison.Ordinal);
        lost[0].Stalled = [];
        RequireHeals(cluster, lost[1], keepsId: false);
    }

    [Fact]
    public void A_disk_that_is_mounted_late_is_no_lost_disk()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest late = cluster.FollowerOf(cluster.Leader);
        SimFileSystem disk = late.Disk;
        SimFileSystem mountPoint = new();
        for (int reboot = 0; reboot < 2; reboot++)
        {
            late.Stop();
            cluster.RunFor(TimeSpan.FromSeconds(100));
            late.Disk = mountPoint;
            for (int i = 0; i < 5; i++)
            {
                Waits(late);
                cluster.RunFor(TimeSpan.FromSeconds(8));
            }

            late.Disk = disk;
            RequireHeals(cluster, late, keepsId: true);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    public void A_disk_that_is_mounted_after_its_member_was_replaced_heals_too(int secondsWithoutAnswers)
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest late = cluster.FollowerOf(cluster.Leader);
        SimFileSystem disk = late.Disk.Clone();
        LoseDisk(late, InitialClusterState.New);
        RequireHeals(cluster, late, keepsId: false);
        late.CutPower(disk);
        late.Start();
        late.Running.Peers.ReportRemoved();
        cluster.Network.Silent.UnionWith(cluster.Members.Select(static member => member.ListensAt));
        cluster.RunFor(TimeSpan.FromSeconds(secondsWithoutAnswers));
        Assert.Null(late.Failure);
        cluster.Network.Silent.Clear();
        RequireHeals(cluster, late, keepsId: false);
        Assert.Single(late.Copies);
    }

    [Fact]
    public void With_healing_off_a_damaged_member_advises_a_start_without_the_flag_and_that_heals_it()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        DamageLog(damaged);
        damaged.Options = damaged.Options with { SelfHeal = false };
        Assert.ThrowsAny<IOException>(damaged.Start);
        Assert.True(damaged.Log.Has("a damaged member does not heal with --self-heal=false; if the other members run, start it without that flag"));

        damaged.Options = damaged.Options with { SelfHeal = true };
        RequireHeals(cluster, damaged, keepsId: false);
    }

    [Theory]
    [InlineData("replaced ID")]
    [InlineData("damaged log")]
    [InlineData("lost disk")]
    public void A_repair_does_not_wait_for_a_member_that_waits_for_its_replacement(string fault)
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest lost, ClusterMemberUnderTest damaged) = (cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        SimFileSystem oldDisk = lost.Disk.Clone();
        if (fault == "damaged log")
            DamageLog(lost);
        else
            LoseDisk(lost);
        if (fault == "replaced ID")
        {
            RequireHeals(cluster, lost, keepsId: false);
            lost.CutPower(oldDisk);
            lost.Start();
            lost.Running.Peers.ReportRemoved();
            cluster.RunUntil(() => !lost.IsRunning, "it restarts to heal");
        }

        damaged.Stop();
        Rot(damaged);
        damaged.Start();
        cluster.RunFor(TimeSpan.FromSeconds(2));

        // The replacement is refused, and the next start comes only after the repair.
        cluster.Network.Answers = static _ => false;
        Waits(lost);
        cluster.Network.Answers = static _ => true;
        damaged.Heal();
        RequireHeals(cluster, lost, keepsId: false);
        Assert.Equal("MARK-a", ValueAt(cluster, damaged));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_list_from_before_the_third_voter_does_not_end_a_healing(bool isOwn)
    {
        TestCluster cluster = Filled(2);
        (ClusterMemberUnderTest first, ClusterMemberUnderTest second) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        SimFileSystem outdated = second.Disk.Clone();
        (ClusterMemberUnderTest third, State.Members.ClusterMember description) = cluster.Newcomer(isLearner: false);
        cluster.Change(first, ConfChangeType.AddNode, description);
        third.Heal();
        cluster.Settle();
        ClusterMemberUnderTest damaged = isOwn ? second : first;
        DamageLog(damaged);
        if (isOwn)
        {
            Write(damaged.Disk, Database, Read(outdated, Database));
        }
        else
        {
            third.Stop();
            SimFileSystem current = second.Disk.Clone();
            second.CutPower(outdated);
            second.Start();
            cluster.RunFor(TimeSpan.FromSeconds(1));
            Waits(damaged);
            Assert.Contains($"waits for {third.ListensAt}", Waits(damaged).Message, StringComparison.Ordinal);
            second.CutPower(current);
            second.Start();
            third.Start();
        }

        RequireHeals(cluster, damaged, keepsId: false);
    }

    [Fact]
    public void A_member_that_was_added_in_its_place_is_adopted_at_once()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest lost = cluster.FollowerOf(cluster.Leader);
        LoseDisk(lost);
        Waits(lost);
        Remove(cluster, lost.Id);
        ulong added = Add(cluster, lost, isLearner: true);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        lost.Start();
        Assert.Equal(added, lost.Id);
    }

    [Fact]
    public void A_member_whose_flags_spell_its_url_otherwise_is_replaced_at_the_listed_one()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest lost = cluster.FollowerOf(cluster.Leader);
        IReadOnlyList<string> listed = lost.Options.AdvertisePeerUrls;
        LoseDisk(lost);
        lost.ListensAt = listed[0];
        lost.Options = lost.Options with { AdvertisePeerUrls = [listed[0].Replace("127.0.0.1", "localhost", StringComparison.Ordinal)] };
        RequireHeals(cluster, lost, keepsId: false);
        Assert.Equal(listed, cluster.Leader.Running.Peers.Members.Find(lost.Id)!.PeerUrls);
    }

    [Fact]
    public void The_alarms_of_a_replaced_member_end()
    {
        TestCluster cluster = Filled(configure: static options => options with { QuotaMode = State.Apply.QuotaMode.InUse });
        ClusterMemberUnderTest lost = cluster.FollowerOf(cluster.Leader);
        DamageLog(lost);
        foreach (AlarmType type in new[] { AlarmType.Corrupt, AlarmType.Nospace })
            cluster.Run(cluster.Leader.Running.Maintenance.Alarm(new() { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = lost.Id, Alarm = type }, cluster.Call));
        RequireHeals(cluster, lost, keepsId: false);
    }
}
