using Google.Protobuf;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Tests.Support;
using Tenet.State.Members;

namespace Tenet.Server.Tests.Cluster;

/// <summary><c>--force-new-cluster</c>, which stays in the settings in all these tests unless they take it out.</summary>
public sealed class ForcingTests
{
    private const string Note = "/data/member.forced";

    [Fact]
    public void No_revision_repeats_and_the_history_is_compacted()
    {
        (TestCluster cluster, ClusterMemberUnderTest survivor, long seen) = LoseMajority();
        Force(cluster, survivor);

        Assert.Null(cluster.Get(survivor, "lost"));
        Assert.True(cluster.Put(survivor, "b", "1").Header.Revision > seen);
        RangeRequest old = new() { Key = ByteString.CopyFromUtf8("kept"), Revision = seen };
        Assert.Equal(EtcdErrors.Compacted, Assert.Throws<RefusalException>(() => cluster.Run(survivor.Running.Kv.Range(old, cluster.Call))).Error);
    }

    [Fact]
    public void Each_forcing_passes_all_earlier_ones_also_from_older_data()
    {
        SimFileSystem disk = new();
        TestMember.Started(disk).Dispose();
        SimFileSystem older = disk.Clone();
        long RevisionAt(int second, SimFileSystem data)
        {
            data.DeleteFile(Note);
            VirtualClock clock = new(new DateTimeOffset(2030, 1, 1, 0, 0, second, TimeSpan.Zero));
            using TestMember member = new(data, static options => options with { ForceNewCluster = true }, clock: clock);
            member.Run(member.Member.Ready);
            return member.Put("a", "1").Header.Revision;
        }

        (long first, long second, long third) = (RevisionAt(0, disk), RevisionAt(10, disk), RevisionAt(20, older));
        Assert.All([second - first, third - second], static jump => Assert.InRange(jump, 500_000, 2_000_000));
    }

    [Fact]
    public void A_write_that_the_survivor_has_stored_is_kept_although_it_never_heard_of_the_commit()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest survivor = cluster.FollowerOf(leader);
        cluster.Settle();
        ulong last = survivor.State.Position.Last.Index;
        cluster.Network.Connects = (_, to) => to != survivor.Id || survivor.State.Position.Last.Index == last;
        cluster.Put(leader, "acknowledged", "1");
        cluster.RunFor(TimeSpan.FromMilliseconds(100));
        Assert.Null(cluster.Get(survivor, "acknowledged", serializable: true));
        cluster.Members.ForEach(static member => member.CutPower(new SeededRandom(1)));

        Force(cluster, survivor);
        Assert.Equal("1", cluster.Get(survivor, "acknowledged"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_flag_that_was_left_in_leaves_the_grown_cluster_alone(bool othersRun)
    {
        (TestCluster cluster, ClusterMemberUnderTest survivor, _) = LoseMajority();
        cluster.Members.RemoveAll(member => member != survivor);
        Force(cluster, survivor);
        ClusterMemberUnderTest[] added = [Grow(cluster), Grow(cluster)];
        survivor.Stop();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        long revision = cluster.Put(cluster.Leader, "order", "paid").Header.Revision;
        if (!othersRun)
            Array.ForEach(added, static member => member.Stop());

        survivor.Start();
        Array.ForEach([.. added.Where(static member => !member.IsRunning)], static member => member.Start());
        cluster.RunUntil(() => survivor.Running.Ready.IsCompleted);
        Assert.Equal("paid", cluster.Get(survivor, "order"));
        Assert.Equal(revision + 1, cluster.Put(survivor, "order", "sent").Header.Revision);
        cluster.Settle();
        Assert.Equal([revision + 1], cluster.Running.Select(static member => member.Running.Engine.Data.Store.CurrentRevision).Distinct());
        Assert.Equal(3, survivor.Running.Peers.Members.Members.Count);
        Assert.Contains(survivor.Log.Lines, static line => line.Contains($"delete {Note} and restart", StringComparison.Ordinal));
    }

    [Fact]
    public void A_start_without_the_flag_allows_the_next_forcing()
    {
        (TestCluster cluster, ClusterMemberUnderTest survivor, _) = LoseMajority();
        cluster.Members.RemoveAll(member => member != survivor);
        Force(cluster, survivor);
        Grow(cluster).Stop();
        survivor.Stop();
        survivor.Options = survivor.Options with { ForceNewCluster = false };
        survivor.Start();
        survivor.Stop();

        Force(cluster, survivor);
        Assert.Single(survivor.Running.Peers.Members.Members);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_is_refused_while_the_others_have_a_quorum_and_stays_refused(bool wasLeader)
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest member = wasLeader ? cluster.Leader : cluster.FollowerOf(cluster.Leader);
        ClusterMemberUnderTest[] others = [.. cluster.Members.Except([member])];
        member.CutPower(new SeededRandom(1));
        member.Options = member.Options with { ForceNewCluster = true };
        Assert.Contains("a cluster that still serves", Assert.Throws<MemberStartException>(member.Start).Message, StringComparison.Ordinal);
        cluster.Put(cluster.Leader, "later", "1");

        // A supervisor repeats the start while the others restart.
        Array.ForEach(others, static other => other.Stop());
        Assert.Contains($"delete {Note}", Assert.Throws<MemberStartException>(member.Start).Message, StringComparison.Ordinal);
        SimFileSystem refused = member.Disk.Clone();

        Array.ForEach(others, static other => other.Start());
        member.Options = member.Options with { ForceNewCluster = false };
        member.Start();
        cluster.RunUntil(() => member.Running.Ready.IsCompleted);
        Assert.Equal("1", cluster.Get(member, "later"));

        // The message's other advice.
        Array.ForEach(others, static other => other.Stop());
        member.CutPower(refused);
        member.Disk.DeleteFile(Note);
        Force(cluster, member);
        Assert.Single(member.Running.Peers.Members.Members);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Power_may_fail_at_any_step(bool keepsFlag)
    {
        (TestCluster cluster, ClusterMemberUnderTest survivor, long seen) = LoseMajority();
        SimFileSystem before = survivor.Disk;
        int cuts = 0;
        for (bool isCut = true; isCut; cuts++)
        {
            survivor.CutPower(before.Clone());
            survivor.Options = survivor.Options with { ForceNewCluster = true };
            PowerCut power = new PowerCut(cuts + 1, new SeededRandom((ulong)cuts)).On(survivor.Disk);
            survivor.Disk.Faults = power;
            Record.Exception(survivor.Start);
            isCut = power.Crashed is not null;
            survivor.CutPower(power.Crashed ?? survivor.Disk.Clone());

            // Without the flag, it is the old member, the forced one, or refused. It is never a half of each.
            survivor.Options = survivor.Options with { ForceNewCluster = false };
            if (!keepsFlag && Record.Exception(survivor.Start) is null)
            {
                Assert.Equal(survivor.Running.Peers.Members.Members.Count == 1, survivor.Running.Engine.Data.Store.CurrentRevision > seen);
                survivor.Stop();
            }

            Force(cluster, survivor);
            Assert.Equal("1", cluster.Get(survivor, "kept"));
            Assert.True(cluster.Put(survivor, "b", "1").Header.Revision > seen);
        }

        Assert.InRange(cuts, 15, 300);
    }

    /// <returns>The last revision that a client has seen. The survivor lacks it, and all members are down.</returns>
    private static (TestCluster Cluster, ClusterMemberUnderTest Survivor, long Seen) LoseMajority()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest survivor = cluster[0];
        cluster.Put(survivor, "kept", "1");
        cluster.Settle();
        survivor.CutPower(new SeededRandom(1));
        cluster.RunFor(TimeSpan.FromSeconds(5));
        cluster.PutMany(cluster.Leader, 10);
        long seen = cluster.Put(cluster.Leader, "lost", "1").Header.Revision;
        foreach (ClusterMemberUnderTest other in cluster.Running.ToList())
            other.Stop();
        return (cluster, survivor, seen);
    }

    private static void Force(TestCluster cluster, ClusterMemberUnderTest member)
    {
        cluster.Network.Connects = static (_, _) => true;
        member.Options = member.Options with { ForceNewCluster = true };
        member.Start();
        cluster.RunUntil(() => member.Running.Ready.IsCompleted);
    }

    private static ClusterMemberUnderTest Grow(TestCluster cluster)
    {
        cluster.RunFor(TimeSpan.FromSeconds(6));
        ClusterMemberUnderTest leader = cluster.Leader;
        (ClusterMemberUnderTest member, ClusterMember description) = cluster.Newcomer(isLearner: false);

        // It has the address of a lost member, whose ID was removed.
        Assert.Null(cluster.Change(leader, ConfChangeType.AddNode, description with { Id = description.Id + 1 }).Error);
        cluster.RunFor(TimeSpan.FromMilliseconds(200));
        member.Start();
        cluster.RunUntil(() => member.Running.Ready.IsCompleted);
        return member;
    }
}
