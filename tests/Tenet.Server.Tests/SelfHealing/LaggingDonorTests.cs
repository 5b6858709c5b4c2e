using Tenet.Raft;
using Tenet.Server.Tests.Cluster;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>The only member that can lead has a damaged database, and the sound ones need entries that it does not have in memory.</summary>
public sealed class LaggingDonorTests
{
    /// <summary>The simulator found this with seed 3000558.</summary>
    [Theory]
    [InlineData(10)]
    [InlineData(100_000)]
    public void A_damaged_leader_that_serves_brings_its_only_follower_up_to_date_from_its_log_files(int valueBytes)
    {
        TestCluster cluster = Filled(configure: ShortLog);
        (ClusterMemberUnderTest damaged, ClusterMemberUnderTest lost, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        behind.Stop();
        cluster.PutMany(damaged, 100);
        string value = new('v', valueBytes);
        for (int i = 0; i < 30; i++)
            cluster.Put(damaged, $"missed-{i}", value);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        DamageLog(lost);
        Rot(damaged);
        behind.Start();

        cluster.RunFor(TimeSpan.FromSeconds(10));
        cluster.Put(behind, "written", "again");
        Assert.All(Enumerable.Range(0, 30), i => Assert.Equal(value, cluster.Get(behind, $"missed-{i}")));
        RequireAllHeal(cluster);
    }

    /// <summary>The simulator found this with seed 3000035.</summary>
    [Fact]
    public void Five_members_heal_from_one_whole_log_and_one_old_database()
    {
        TestCluster cluster = Filled(5, ShortLog);
        MakeLeader(cluster, cluster[0]);
        (ClusterMemberUnderTest longest, ClusterMemberUnderTest sound, ClusterMemberUnderTest shortest) = (cluster[0], cluster[1], cluster[2]);
        shortest.Stop();
        cluster.PutMany(longest, 30);
        sound.Stop();
        cluster.Put(longest, "acknowledged", "yes");
        cluster.PutMany(longest, 30);
        DamageLog(cluster[3]);
        DamageLog(cluster[4]);
        longest.Stop();
        Rot(longest);
        Rot(shortest);
        Array.ForEach([longest, sound, shortest], static member => member.Start());

        cluster.RunFor(TimeSpan.FromSeconds(20));
        Assert.Equal("yes", cluster.Get(sound, "acknowledged", serializable: true));
        RequireAllHeal(cluster);
        Assert.All(cluster.Members, member => Assert.Equal("yes", cluster.Get(member, "acknowledged")));
    }

    [Fact]
    public void A_member_fetches_no_database_that_is_ahead_of_its_log_and_says_what_it_waits_for()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
        cluster.Network.Loses = message => message is AppendEntries && message.To == damaged.Id;
        cluster.Put(cluster.Leader, "missed", "yes");
        Rot(damaged);
        cluster.RunFor(TimeSpan.FromSeconds(30));
        Assert.Equal(0, cluster.Network.SnapshotsDelivered);
        Assert.StartsWith("waiting for entries from a leader", damaged.Healing.Step.Next, StringComparison.Ordinal);

        cluster.Network.Loses = static _ => false;
        RequireHeals(cluster, damaged, keepsId: true);
    }

    private static MemberOptions ShortLog(MemberOptions options) => options with { SnapshotCount = 10, SnapshotCatchUpEntries = 5 };

    private static void RequireAllHeal(TestCluster cluster)
    {
        for (int round = 0; !cluster.Members.TrueForAll(static member => member.IsSound); round++)
        {
            Assert.True(round < 200, string.Join('\n', cluster.Members.SelectMany(static member => member.Log.Lines.TakeLast(3).Prepend(member.Name))));
            cluster.Members.ForEach(static member => member.Supervise());
        }

        cluster.Settle();
        Assert.All(cluster.Members, member => Assert.Equal("MARK-a", ValueAt(cluster, member)));
    }
}
