using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Cluster;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>Data that passes its checksums is given up only for a majority of independent copies.</summary>
public sealed class WitnessTests
{
    private static MemberOptions Comparing(MemberOptions options) =>
        options with { CorruptCheckTime = TimeSpan.FromSeconds(20), SnapshotCount = 20, SnapshotCatchUpEntries = 10 };

    [Theory]
    [InlineData("follower")]
    [InlineData("leader")]
    [InlineData("restarted")]
    public void A_member_whose_history_differs_gets_the_majoritys_and_the_alarm_ends(string who)
    {
        TestCluster cluster = Filled(configure: Comparing);
        ClusterMemberUnderTest wrong = who == "leader" ? cluster.Leader : cluster.FollowerOf(cluster.Leader);
        Miswrite(wrong);
        if (who == "restarted")
        {
            wrong.Stop();
            wrong.Start();
            Assert.False(wrong.Healing.Serves);
        }
        else
        {
            cluster.RunUntil(() => !wrong.IsSound, "it finds out");
            Assert.Equal([AlarmType.Corrupt], wrong.Running.Status.Alarms);
        }

        RequireHeals(cluster, wrong, keepsId: true);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(0, true)]
    public void The_alarm_after_a_compaction_ends_whatever_revision_was_compacted(int behind, bool isOverwritten)
    {
        TestCluster cluster = Filled(configure: static options => options with { CompactHashCheckTime = TimeSpan.FromSeconds(2) });
        ClusterMemberUnderTest wrong = cluster.FollowerOf(cluster.Leader);
        Miswrite(wrong, "b");
        long newest = cluster.Put(cluster.Leader, isOverwritten ? "b" : "other", "v").Header.Revision;
        cluster.Run(cluster.Leader.Running.Kv.Compact(new CompactionRequest { Revision = newest - behind }, cluster.Call));
        cluster.RunUntil(() => !wrong.IsSound, "it is accused");
        RequireHeals(cluster, wrong, keepsId: true);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("restart")]
    [InlineData("rot")]
    public void A_wrong_database_and_its_copy_do_not_outvote_the_right_one(string then)
    {
        TestCluster cluster = Filled(configure: Comparing);
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest copy, ClusterMemberUnderTest right) = (cluster.Leader, cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        Miswrite(leader);
        copy.Stop();
        cluster.PutMany(leader, 150);
        copy.Heal();
        Assert.Equal(["mARK-a", "mARK-a", "MARK-a"], new[] { leader, copy, right }.Select(member => ValueAt(cluster, member)));

        if (then == "restart")
        {
            right.Stop();
            Assert.Contains("found data inconsistency", Assert.Throws<MemberStartException>(right.Start).Message, StringComparison.Ordinal);
            Assert.Contains(right.Log.Lines, static line => line.Contains("you have to decide", StringComparison.Ordinal));
            return;
        }

        if (then == "rot")
            Rot(right, "b");
        cluster.RunFor(TimeSpan.FromSeconds(45));
        Assert.Equal(HealingState.NeedsOperator, right.Healing.Step.State);
        Assert.Contains("tenetctl alarm disarm", right.Healing.Step.Next, StringComparison.Ordinal);
        Assert.Equal(then == "rot" ? [] : [AlarmType.Corrupt], right.Running.Status.Alarms);
        Assert.False(right.Disk.FileExists("/data/member/db.confirmed"));
    }

    [Fact]
    public void A_wrong_value_in_a_sound_page_is_found_by_the_scrub_and_healed_without_an_alarm()
    {
        TestCluster cluster = Filled(configure: Comparing);
        ClusterMemberUnderTest wrong = cluster.FollowerOf(cluster.Leader);
        MiswritePage(wrong);
        cluster.RunUntil(() => !wrong.IsSound, "the scrub finds it");
        Assert.Contains("a record of revision", wrong.Healing.Database.Damage, StringComparison.Ordinal);
        Assert.Empty(wrong.Running.Status.Alarms);
        RequireHeals(cluster, wrong, keepsId: true);
    }

    [Fact]
    public void A_copy_is_a_witness_again_once_all_members_have_agreed_with_it()
    {
        TestCluster cluster = Filled(configure: Comparing);
        (ClusterMemberUnderTest copy, ClusterMemberUnderTest other) = (cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        copy.Stop();
        cluster.PutMany(cluster.Leader, 150);
        other.Stop();
        copy.Heal();
        cluster.RunFor(TimeSpan.FromSeconds(6));
        Assert.False(Lineage.Read(copy.Disk, "/data/member").IsIndependent);

        other.Heal();
        cluster.RunUntil(() => Lineage.Read(copy.Disk, "/data/member").IsIndependent, "all agree");
        Miswrite(other);
        cluster.RunUntil(() => !other.IsSound, "it finds out");
        RequireHeals(cluster, other, keepsId: true);
    }

    [Fact]
    public void A_lost_member_is_not_replaced_while_the_other_two_differ()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest lost = cluster.FollowerOf(cluster.Leader);
        Miswrite(cluster.Leader);
        DamageLog(lost);
        Waits(lost);
        cluster.RunFor(TimeSpan.FromSeconds(6));
        Assert.Contains("you have to decide", Waits(lost).Message, StringComparison.Ordinal);
        Assert.Empty(lost.Copies);
    }

    [Fact]
    public void An_alarm_that_a_client_has_raised_stays_and_changes_nothing()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest named = cluster.FollowerOf(cluster.Leader);
        AlarmRequest alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = named.Id, Alarm = AlarmType.Corrupt };
        cluster.Run(cluster.Leader.Running.Maintenance.Alarm(alarm, cluster.Call));
        cluster.RunFor(TimeSpan.FromSeconds(20));
        Assert.Contains(StatusErrors(cluster, named), static error => error.Contains("its history equals that of the others", StringComparison.Ordinal));
        Assert.Equal([AlarmType.Corrupt], named.Running.Status.Alarms);

        alarm.Action = AlarmRequest.Types.AlarmAction.Deactivate;
        cluster.Run(cluster.Leader.Running.Maintenance.Alarm(alarm, cluster.Call));
        RequireHeals(cluster, named, keepsId: true);
        Assert.Empty(named.Copies);
    }
}
