using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;
using Tenet.Server.Threads;
using Tenet.State.Members;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>A member whose log is intact keeps its ID and its vote while it gets a new database.</summary>
public sealed class DatabaseHealingTests
{
    [Theory]
    [InlineData("running follower")]
    [InlineData("running leader")]
    [InlineData("stopped")]
    [InlineData("deleted")]
    [InlineData("running, deleted")]
    [InlineData("unreadable")]
    public void A_damaged_database_is_fetched_again_and_kept_aside(string how)
    {
        TestCluster cluster = Filled(configure: static options => options with { SnapshotCount = 20 });
        ClusterMemberUnderTest damaged = how == "running leader" ? cluster.Leader : cluster.FollowerOf(cluster.Leader);
        if (!how.StartsWith("running", StringComparison.Ordinal))
            damaged.Stop();
        Rot(damaged);
        bool isDeleted = how.EndsWith("deleted", StringComparison.Ordinal);
        if (isDeleted)
            damaged.Disk.DeleteFile(Database);
        if (how == "unreadable")
            damaged.Files = disk => new BrokenFiles(disk, path => path == Database && damaged.Copies.Length == 0 && !disk.FileExists("/data/member/db.confirmed"));
        if (damaged.IsRunning)
            cluster.RunUntil(() => !damaged.IsSound, "the scrub finds it");
        RequireHeals(cluster, damaged, keepsId: true);

        string copy = $"/data/{Assert.Single(damaged.Copies)}";
        Assert.Contains(isDeleted ? "is missing" : Database, DamageReport.Read(damaged.Disk, copy)!.Damage, StringComparison.Ordinal);
        Assert.Equal(!isDeleted, damaged.Disk.FileExists($"{copy}/snap/db"));
        Assert.Contains("tenet_damaged_copies 1", damaged.Metrics);
        Assert.Contains("tenet_healing_state{state=\"healthy\"} 1", damaged.Metrics);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_quorum_does_not_shrink_while_the_third_member_is_away(bool isRestarted)
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest damaged, ClusterMemberUnderTest away) = (cluster.Leader, cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        away.Stop();
        Rot(damaged);
        RefusalException refused = Assert.Throws<RefusalException>(() => ReadAtGate(cluster, damaged, "a"));
        Assert.Equal(StatusCode.Unavailable, refused.Error.Code);
        if (isRestarted)
        {
            damaged.Stop();
            damaged.Start();
        }

        cluster.RunFor(TimeSpan.FromSeconds(30));
        cluster.Put(cluster.Leader, "still", "written");
        Assert.Equal(isRestarted, Record.Exception(() => ReadAtGate(cluster, damaged, "k9")) is RefusalException);
        Assert.StartsWith($"waiting for {away.Name}, to confirm", DamageReport.Read(damaged.Disk, "/data")!.Next, StringComparison.Ordinal);
        Assert.Equal([$"member {damaged.Name} heals: fetching-database"], StatusErrors(cluster, leader));

        away.Start();
        RequireHeals(cluster, damaged, keepsId: true);
        Assert.Equal("written", cluster.Get(damaged, "still"));
        Assert.Empty(StatusErrors(cluster, leader));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_database_is_compared_although_the_others_compact_during_its_transfer(bool peersDiffer)
    {
        TestCluster cluster = Filled(configure: static options => options with { CorruptCheckTime = TimeSpan.Zero, CompactHashCheck = false });
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest damaged) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        if (peersDiffer)
            Miswrite(leader, "b");
        cluster.Network.HoldsSnapshots = true;
        for (int round = 1; round <= (peersDiffer ? 1 : 2); round++)
        {
            damaged.Stop();
            Rot(damaged);
            damaged.Start();
            cluster.RunFor(TimeSpan.FromSeconds(5));
            long revision = cluster.Put(leader, "k", "newer").Header.Revision;
            cluster.Run(leader.Running.Kv.Compact(new CompactionRequest { Revision = revision }, cluster.Call));
            cluster.RunFor(TimeSpan.FromSeconds(1));
            cluster.Network.DeliverSnapshots();
            if (peersDiffer)
                cluster.RunUntil(() => damaged.Healing.Step.Next == Tasks.HashVerdict.NoMajorityAdvice, "it refuses the database");
            else
                RequireHeals(cluster, damaged, keepsId: true);
            Assert.Equal(round, cluster.Network.SnapshotsDelivered);
        }
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public void A_member_that_cannot_heal_tells_a_reader_of_its_damage(int count, bool selfHeal)
    {
        TestCluster cluster = Filled(count, options => options with { SelfHeal = selfHeal });
        Rot(cluster[0]);
        RefusalException refused = Assert.Throws<RefusalException>(() => ReadAtGate(cluster, cluster[0], "a"));
        Assert.Contains("is damaged and does not heal", refused.Message, StringComparison.Ordinal);
        Assert.Contains(cluster[0].Log.Lines, static line => line.Contains($"{Database} is corrupt", StringComparison.Ordinal));
    }

    [Fact]
    public void Damage_in_a_log_segment_before_the_last_snapshot_does_not_cost_the_ID()
    {
        TestCluster cluster = Filled(configure: static options => options with { SnapshotCount = 10, MaxWalFiles = 0 });
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        damaged.Stop();
        damaged.WalSegmentBytes = 2048;
        damaged.Start();
        cluster.PutMany(cluster.Leader, 100);
        cluster.Settle();
        DamageLog(damaged);
        Rot(damaged);
        RequireHeals(cluster, damaged, keepsId: true);
    }

    [Fact]
    public void A_limit_of_one_snapshot_file_keeps_the_one_that_the_log_has_recorded()
    {
        TestCluster cluster = Filled(configure: static options => options with { SnapshotCount = 10, MaxSnapshotFiles = 1 });
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        damaged.Stop();

        // A power cut between writing a snapshot file and recording it in the log leaves such a file.
        string recorded = damaged.Disk.List("/data/member/snap").Last(static name => name.EndsWith(".snap", StringComparison.Ordinal));
        Write(damaged.Disk, "/data/member/snap/0000000000000002-0000000000000fff.snap", Read(damaged.Disk, $"/data/member/snap/{recorded}"));
        damaged.Start();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        damaged.Stop();
        Assert.Contains(recorded, damaged.Disk.List("/data/member/snap"));
        Rot(damaged);
        RequireHeals(cluster, damaged, keepsId: true);
    }

    [Fact]
    public void A_member_without_a_database_wins_the_election_that_needs_its_log_and_hands_over()
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest damaged, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        behind.Stop();
        cluster.Put(leader, "acknowledged", "yes");
        leader.CutPower(leader.Disk.Clone());
        damaged.Stop();
        Rot(damaged);
        damaged.Start();
        behind.Start();
        cluster.RunUntil(() => behind.State.IsLeader, "the sound member leads");
        Assert.Equal("yes", cluster.Get(behind, "acknowledged"));
        Assert.Throws<RefusalException>(() => cluster.Run(damaged.Running.Peers.GetLeaseAsync(new LeaseTimeToLiveRequest { ID = 1 }, default)));
    }

    [Fact]
    public void A_member_without_a_database_follows_changes_of_the_membership_and_bounds_its_log()
    {
        TestCluster cluster = Filled(configure: static options => options with { SnapshotCatchUpBytes = 50_000 });
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest damaged) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        cluster.Network.Kind = PeerKind.Etcd;
        cluster.Network.HoldsSnapshots = true;
        damaged.Stop();
        Rot(damaged);
        damaged.Start();
        State.Members.ClusterMember learner = new(7, ["http://127.0.0.1:1"], IsLearner: true, "", []);
        cluster.Change(leader, ConfChangeType.AddLearnerNode, learner);
        cluster.RunUntil(() => damaged.Running.Peers.Members.Learners.Count == 1, "it knows the learner");
        cluster.Change(leader, ConfChangeType.RemoveNode, learner);
        for (int i = 0; i < 60; i++)
            cluster.Put(leader, "large", new string('v', 10_000));
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.InRange(damaged.Healing.Database.UnsavedBytes, 200_000, 260_000);
        Assert.Contains($"etcdctl member remove {damaged.Id:x}", damaged.Healing.Step.Next, StringComparison.Ordinal);

        // A leader of etcd sends its database to a follower that lags.
        cluster.Network.HoldsSnapshots = false;
        RequireHeals(cluster, damaged, keepsId: true);
    }

    [Fact]
    public void A_member_whose_log_is_full_does_not_wait_for_one_that_keeps_its_leave()
    {
        TestCluster cluster = Filled(configure: static options => options with { SnapshotCatchUpBytes = 50_000 });
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest damaged) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        void RenewLeave() => cluster.Run(leader.Running.Engine.Requests.Proposals.SubmitAsync(Messages.Leaves.RequestFor(7)));
        RenewLeave();
        cluster.Settle();
        damaged.Stop();
        Rot(damaged);
        damaged.Start();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(HealingState.WaitingForLeave, damaged.Healing.Step.State);

        // Without a quorum, the leader would have no newer snapshot to send.
        cluster.Network.HoldsSnapshots = true;
        RenewLeave();
        for (int i = 0; i < 30; i++)
            cluster.Put(leader, "large", new string('v', 10_000));
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.True(damaged.Failure is HealingRestartException, damaged.IsRunning ? $"{damaged.Healing.Step} with {damaged.Healing.Database.UnsavedBytes} bytes of log" : null);
        cluster.Network.HoldsSnapshots = false;
        RequireHeals(cluster, damaged, keepsId: true);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Two_damaged_members_heal_one_after_the_other_and_writes_go_on(int count)
    {
        TestCluster cluster = Filled(count);
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest[] damaged = [cluster.FollowerOf(leader), cluster.FollowerOf(leader, 1)];
        Rot(damaged[0], "a");
        Rot(damaged[1], "b");
        for (int i = 0; damaged.Any(static member => member.Copies.Length == 0 || !member.IsSound); i++)
        {
            Assert.True(i < 200, "they do not heal");
            Assert.Contains(damaged, static member => member.IsRunning);
            cluster.Put(leader, "k", $"{i}");
            Array.ForEach(damaged, static member => member.Supervise());
        }

        Array.ForEach(damaged, member => RequireHeals(cluster, member, keepsId: true));
    }

    [Fact]
    public void A_compaction_that_meets_damage_does_not_cost_the_quorum()
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest damaged) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));

        // Small records share a leaf, which the compaction has to copy. The large ones keep later writes away from it.
        cluster.Put(leader, "c", "MARK-c");
        cluster.Put(leader, "neighbour", "stays");
        for (int i = 0; i < 6; i++)
            cluster.Put(leader, $"fill-c{i}", new string('.', 3_000));
        cluster.CommitDatabases();
        cluster.FollowerOf(leader, 1).Stop();
        Rot(damaged, "c");
        long revision = cluster.Put(leader, "c", "newer").Header.Revision;
        cluster.Run(leader.Running.Kv.Compact(new CompactionRequest { Revision = revision }, cluster.Call));
        cluster.RunUntil(() => !damaged.IsRunning, "its compaction meets the damage");
        damaged.Supervise();
        cluster.Put(cluster.Leader, "still", "written");
    }

    [Fact]
    public void Of_two_voters_the_damaged_one_serves_until_it_is_restarted_and_then_has_the_other_ones_database()
    {
        TestCluster cluster = Filled(2);
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        Rot(damaged);
        cluster.RunFor(TimeSpan.FromSeconds(20));
        Assert.StartsWith("healing: waiting-for-leave: the others have no majority", Assert.Single(StatusErrors(cluster, damaged)), StringComparison.Ordinal);
        cluster.Put(damaged, "still", "written");
        damaged.Stop();
        RequireHeals(cluster, damaged, keepsId: true);
    }

    [Fact]
    public void Files_that_are_whole_again_at_the_next_start_are_used()
    {
        TestCluster cluster = Filled();
        cluster.Members.ForEach(static member => member.Stop());
        foreach (ClusterMemberUnderTest member in cluster.Members[1..])
        {
            byte[] whole = Read(member.Disk, Database);
            Write(member.Disk, Database, whole[..20_480]);
            member.Supervise();
            Assert.True(member.Disk.FileExists(Report));
            member.Stop();
            Write(member.Disk, Database, whole);
        }

        cluster.Members.ForEach(static member => member.Start());
        cluster.Members.ForEach(member => RequireHeals(cluster, member, keepsId: true));
        Assert.All(cluster.Members, static member => Assert.Empty(member.Copies));
    }

    [Fact]
    public void Without_space_for_a_second_database_the_member_votes_and_says_what_it_needs()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        damaged.Disk.CapacityBytes = damaged.Disk.OccupiedBytes + 1_000_000;
        Rot(damaged);
        cluster.RunFor(TimeSpan.FromSeconds(20));
        Assert.Equal(HealingState.NeedsOperator, damaged.Healing.Step.State);
        Assert.Contains("Enlarge the volume", damaged.Healing.Step.Next, StringComparison.Ordinal);
        Assert.Equal(0, cluster.Network.SnapshotsDelivered);
        damaged.Disk.CapacityBytes = long.MaxValue;
        RequireHeals(cluster, damaged, keepsId: true);
    }

    [Fact]
    public void Beside_older_versions_only_a_replacement_heals()
    {
        TestCluster cluster = Filled();
        cluster.Network.Kind = PeerKind.OlderTenet;
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        Rot(damaged);
        cluster.RunUntil(() => !damaged.IsRunning, "it has leave");
        RequireHeals(cluster, damaged, keepsId: false);
    }

    [Fact]
    public void Power_may_fail_at_any_step_of_putting_the_new_database_in_place()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        Rot(damaged);
        cluster.RunUntil(() => !damaged.IsRunning, "it has a new database");
        SimFileSystem before = damaged.Disk;
        int cuts = 0;
        for (bool isCut = true; isCut; cuts++)
        {
            damaged.CutPower(before.Clone());
            PowerCut power = new PowerCut(cuts + 1, new SeededRandom((ulong)cuts)).On(damaged.Disk);
            damaged.Disk.Faults = power;
            Record.Exception(damaged.Start);
            isCut = power.Crashed is not null;
            damaged.CutPower(power.Crashed ?? damaged.Disk.Clone());
            damaged.Start();
            Assert.Equal("MARK-a", ValueAt(cluster, damaged));
            Assert.Single(damaged.Copies, copy => damaged.Disk.FileExists($"/data/{copy}/snap/db"));
        }

        RequireHeals(cluster, damaged, keepsId: true);
        Assert.InRange(cuts, 15, 200);
    }

    [Fact]
    public void A_leader_with_a_damaged_page_lets_another_one_send_its_database()
    {
        TestCluster cluster = Filled(configure: static options => options with { SnapshotCount = 10, SnapshotCatchUpEntries = 5, SelfHeal = false });
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader, 1));
        behind.Stop();
        cluster.PutMany(leader, 200);
        cluster.Settle();
        Rot(leader);
        behind.Start();
        cluster.RunUntil(() => behind.State.AppliedIndex >= 250, "it gets the data");
        Assert.Equal("MARK-a", ValueAt(cluster, behind));
        Assert.False(leader.State.IsLeader);
        Assert.Contains(leader.Log.Lines, static line => line.Contains("the database is damaged, so it is not sent to a follower", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_sound_member_that_lags_heals_two_damaged_ones_if_one_of_their_logs_reaches_back_to_it(bool reaches)
    {
        TestCluster cluster = Filled(configure: static options => options with { SnapshotCount = 10, SnapshotCatchUpEntries = 5 });
        (ClusterMemberUnderTest first, ClusterMemberUnderTest second, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        second.Options = second.Options with { SnapshotCount = reaches ? 10_000UL : 10 };
        foreach (ClusterMemberUnderTest member in new[] { first, second })
        {
            // The log files before the last snapshot are purged at the next start.
            member.Stop();
            (member.Options, member.WalSegmentBytes) = (member.Options with { MaxWalFiles = 1 }, 2048);
            member.Start();
            cluster.Settle();
        }

        MakeLeader(cluster, first);
        cluster.Settle();
        behind.Stop();
        cluster.Put(first, "acknowledged", "yes");
        cluster.PutMany(first, 100);
        cluster.Settle();
        second.Stop();
        _ = Record.Exception(() => cluster.Put(first, "longest", "log"));
        first.Stop();
        foreach (ClusterMemberUnderTest damaged in new[] { first, second })
        {
            Rot(damaged);
            damaged.Start();
        }

        behind.Start();
        if (reaches)
        {
            second.Heal();
            RequireHeals(cluster, first, keepsId: true);
            Assert.Equal("yes", cluster.Get(behind, "acknowledged"));
            return;
        }

        cluster.RunFor(TimeSpan.FromSeconds(40));
        foreach (ClusterMemberUnderTest damaged in new[] { first, second })
        {
            Assert.Equal(HealingState.NeedsOperator, damaged.Healing.Step.State);
            Assert.Contains($"start {behind.Name} once with --force-new-cluster, which loses the later writes", damaged.Healing.Step.Next, StringComparison.Ordinal);
            Assert.Empty(damaged.Copies);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_person_is_asked_if_only_a_learner_has_the_latest_writes_and_no_member_can_confirm_them(bool isSecondDown)
    {
        TestCluster cluster = Filled(configure: static options => options with { SnapshotCount = 10, SnapshotCatchUpEntries = 5, MaxWalFiles = 1 });
        (ClusterMemberUnderTest first, ClusterMemberUnderTest second, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        (ClusterMemberUnderTest learner, ClusterMember description) = cluster.Newcomer(isLearner: true);
        Assert.Null(cluster.Change(first, ConfChangeType.AddLearnerNode, description).Error);
        learner.Start();
        foreach (ClusterMemberUnderTest member in new[] { first, second })
        {
            member.Stop();
            member.WalSegmentBytes = 2048;
            member.Start();
            cluster.Settle();
        }

        MakeLeader(cluster, first);
        cluster.Settle();
        behind.Stop();
        cluster.PutMany(first, 100);
        cluster.Put(first, "acknowledged", "yes");
        cluster.Settle();
        foreach (ClusterMemberUnderTest damaged in new[] { second, first })
        {
            damaged.Stop();
            Rot(damaged);
        }

        ClusterMemberUnderTest[] repairing = isSecondDown ? [first] : [first, second];
        Array.ForEach([.. repairing, behind], static voter => voter.Start());
        cluster.RunFor(TimeSpan.FromSeconds(40));
        foreach (ClusterMemberUnderTest damaged in repairing)
        {
            Assert.Equal(HealingState.NeedsOperator, damaged.Healing.Step.State);
            Assert.Contains($"only the learner {learner.Name} has a sound database", damaged.Healing.Step.Next, StringComparison.Ordinal);
            Assert.Contains("start it once with --force-new-cluster", damaged.Healing.Step.Next, StringComparison.Ordinal);
        }

        Array.ForEach([.. repairing, behind, learner], static member => member.Stop());
        learner.Options = learner.Options with { ForceNewCluster = true };
        learner.Start();
        cluster.RunUntil(() => learner.State.IsLeader, "it leads alone");
        Assert.Equal("yes", cluster.Get(learner, "acknowledged"));
        cluster.Put(learner, "new", "write");
    }

    [Fact]
    public void A_database_that_nobody_asked_for_is_refused_and_so_is_a_request_for_a_stranger()
    {
        TestCluster cluster = Filled();
        IPeerService donor = cluster[0].Running.Peers;
        Assert.Throws<RefusalException>(() => donor.SendDatabase(7, 0));
        donor.SendDatabase(cluster[1].Id, 0);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal(0, cluster.Network.SnapshotsDelivered);
        Assert.Throws<RefusalException>(() => cluster.Run(cluster[0].Running.Maintenance.Alarm(Messages.Leaves.RequestFor(7).Alarm, cluster.Call)));
    }

    [Fact]
    public void Damage_that_a_parallel_part_of_the_start_finds_is_reported_as_damage()
    {
        static void Find(int part) => throw new Foundation.CorruptionException(Database, part, "a record", "something else");
        Assert.Throws<Foundation.CorruptionException>(static () => PoolRunner.Instance.Run(4, Find));
    }

    private static void ReadAtGate(TestCluster cluster, ClusterMemberUnderTest member, string key)
    {
        RangeRequest request = new() { Key = Google.Protobuf.ByteString.CopyFromUtf8(key), Serializable = true };
        cluster.Run(member.Running.Gate.Unary<RangeRequest, State.Mvcc.RangeResult>(Routes.Range, member.Running.Kv.Range)(request, cluster.Call)).Dispose();
    }
}
