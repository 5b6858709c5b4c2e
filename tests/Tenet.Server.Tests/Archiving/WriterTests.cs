using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Server.Features.Archive;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>What was acknowledged reaches the archive, whoever leads and whatever ends.</summary>
public sealed class WriterTests : ArchiveTestBase
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_stop_archives_the_last_writes_also_before_the_first_copy(int intervals)
    {
        using (TestMember member = Started())
        {
            member.RunFor(intervals * Interval);
            member.Put("k", "last");
        }

        Assert.Equal("k=last", Keys(default));
    }

    [Fact]
    public void A_last_write_that_another_member_disturbs_is_tried_again()
    {
        FailingStore store = new(Store);
        using (TestMember member = Started(store))
        {
            member.RunFor(2 * Interval);
            member.Put("k", "last");
            store.BeforeChange = _ =>
            {
                store.BeforeChange = null;
                throw new FileNotFoundException("the unfinished file was deleted");
            };
        }

        Assert.Equal("k=last", Keys(default));
    }

    [Fact]
    public void A_stop_that_cannot_archive_says_so()
    {
        FailingStore store = new(Store);
        TestMember member = Started(store);
        member.RunFor(2 * Interval);
        member.Put("k", "last");
        store.Fails = true;
        member.Dispose();
        Assert.Single(member.Log.Lines, static line => line.Contains("may lack the last writes", StringComparison.Ordinal));
    }

    [Fact]
    public void A_leader_that_loses_its_majority_archives_what_it_has_acknowledged_within_the_interval()
    {
        TestCluster cluster = StartedCluster(static _ => true);
        ClusterMemberUnderTest leader = cluster.Leader;
        cluster.RunFor(2 * Interval);
        cluster.Put(leader, "k", "first");
        cluster.RunUntil(() => Catalog().End.Revision == 2);
        cluster.Put(leader, "k", "last");
        foreach (ClusterMemberUnderTest follower in cluster.Members.Where(each => each != leader))
            follower.CutPower(new SeededRandom(1));
        cluster.RunFor(Interval);
        Assert.False(leader.State.IsLeader);
        Assert.Equal("k=last", Keys(default));
    }

    [Fact]
    public void A_leader_that_could_not_learn_of_its_successor_does_not_take_it_for_another_cluster()
    {
        TestCluster cluster = StartedCluster(static _ => true);
        ClusterMemberUnderTest old = cluster.Leader;
        cluster.RunFor(2 * Interval);
        old.Freeze();
        old.Stalled = [.. old.Stalled.Where(static loop => loop != "archive")];
        cluster.RunUntil(() => cluster.Members.Exists(member => member != old && member.State.IsLeader));
        cluster.Put(cluster.Members.Single(member => member != old && member.State.IsLeader), "k", "v");
        cluster.RunUntil(() => Catalog().End.Revision == 2);
        cluster.RunFor(5 * Interval);
        Assert.DoesNotContain(old.Log.Lines, static line => line.Contains("another cluster", StringComparison.Ordinal));
    }

    [Fact]
    public void The_only_follower_that_is_left_archives_what_the_leader_has_not()
    {
        TestCluster cluster = StartedCluster(static _ => true);
        ClusterMemberUnderTest leader = cluster.Leader;
        cluster.RunFor(2 * Interval);
        leader.Stalled = ["archive"];
        cluster.Put(leader, "k", "last");
        cluster.Settle();
        cluster.FollowerOf(leader).CutPower(new SeededRandom(1));
        leader.CutPower(new SeededRandom(1));
        cluster.RunFor(12 * Interval);
        Assert.Equal("k=last", Keys(default));
    }

    [Fact]
    public void One_follower_stands_in_for_a_leader_without_an_archive_and_steps_back_for_one_with_it()
    {
        TestCluster cluster = StartedCluster(static number => number > 0);
        MoveLeader(cluster, cluster[0]);
        for (int i = 0; i < 15; i++)
        {
            cluster.Put(cluster[0], "k", $"{i}");
            cluster.RunFor(Interval);
        }

        ClusterMemberUnderTest writer = Assert.Single(cluster.Members, IsWriter);
        Assert.Single(writer.Log.Lines, static line => line.Contains(ArchiveRole.StandsIn, StringComparison.Ordinal));
        Assert.Equal("k=14", Keys(default));
        Assert.NotEmpty(Catalog().Proofs);

        ClusterMemberUnderTest next = cluster.Members.Single(each => each != writer && each != cluster[0]);
        MoveLeader(cluster, next);
        cluster.Put(next, "k", "next");
        cluster.RunFor(2 * Interval);
        Assert.Equal(next, Assert.Single(cluster.Members, IsWriter));
        Assert.Equal("k=next", Keys(default));
        Assert.Empty(Verify().Problems);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_idle_cluster_has_a_stand_in_only_if_etcd_leads(bool isEtcd)
    {
        TestCluster cluster = StartedCluster(number => !isEtcd || number == 1);
        cluster.Network.Kind = isEtcd ? Peers.PeerKind.Etcd : Peers.PeerKind.Tenet;
        MoveLeader(cluster, cluster[1]);
        cluster.RunFor(2 * Interval);
        MoveLeader(cluster, cluster[0]);
        cluster.RunFor(9 * Interval);
        Assert.Equal(cluster[isEtcd ? 1 : 0], Assert.Single(cluster.Members, IsWriter));
    }

    [Fact]
    public void Copies_that_disappear_are_noticed_within_an_interval()
    {
        using TestMember member = Started();
        PutSpaced(member, "a", "b");
        Store.Delete(Assert.Single(Catalog().Bases).ToString(), default);
        member.RunFor(Interval);
        Assert.Single(member.Log.Lines, static line => line.Contains("its last copy, revision 2", StringComparison.Ordinal));
        Assert.Equal("k=b", Keys(default));
    }

    [Fact]
    [Trait("Run", "Long")]
    public void Changes_of_the_leader_and_stops_raise_no_alarm_and_make_no_stand_in()
    {
        TestCluster cluster = StartedCluster(static _ => true);
        SeededRandom random = new(5);
        List<string> lines = [];
        for (int i = 0; i < 30; i++)
        {
            cluster.PutMany(cluster.Leader, random.Next(4));
            cluster.RunFor(random.NextDouble() * 3 * Interval);
            ClusterMemberUnderTest member = cluster[random.Next(3)];
            if (i % 2 == 0)
            {
                MoveLeader(cluster, member);
                continue;
            }

            member.Stop();
            lines.AddRange(member.Log.Lines);
            member.Start();
        }

        lines.AddRange(cluster.Members.SelectMany(static each => each.Log.Lines));
        Assert.DoesNotContain(lines, static line => line.Contains("/archive", StringComparison.Ordinal) && !line.StartsWith("info", StringComparison.OrdinalIgnoreCase));
        Assert.Single(Catalog().Bases);
        Assert.Empty(Verify().Problems);
    }

    [Theory]
    [InlineData(0.3)]
    [InlineData(0.8)]
    [InlineData(1.6)]
    public void A_leader_that_gets_the_lead_back_goes_on_with_its_upkeep(double intervalsAway)
    {
        TestCluster cluster = StartedCluster(static _ => true);
        ClusterMemberUnderTest leader = cluster.Leader;
        cluster.RunFor(2 * Interval);
        MoveLeader(cluster, cluster.FollowerOf(leader));
        cluster.RunFor(intervalsAway * Interval);
        MoveLeader(cluster, leader);
        cluster.RunFor(2 * Interval);
        Assert.Empty(cluster.Run(leader.Running.CallAsync(Routes.BackupStatus, new(), cluster.Call)).Problems);
        cluster.Put(leader, "k", "v");
        Assert.Equal(2, cluster.Run(leader.Running.CallAsync(Routes.BackupCopy, new(), cluster.Call)).Copy.Revision);
        Assert.Empty(Verify().Problems);
    }

    [Fact]
    public void A_write_that_hangs_is_reported_after_the_interval()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store);
        member.RunFor(2 * Interval);
        List<double> failing = [];
        store.BeforeChange = _ =>
        {
            (member.Stalled, store.BeforeChange) = ("archive", null);
            foreach (double share in (double[])[0.9, 0.2])
            {
                member.RunFor(share * Interval);
                failing.Add(Metric(member, "failing"));
            }

            member.Stalled = null;
        };
        member.Put("k", "v");
        member.RunFor(3 * Interval);
        Assert.Equal([0, 1, 0], [.. failing, Metric(member, "failing")]);
    }

    [Fact]
    public async Task A_store_that_never_returns_does_not_keep_a_member_from_stopping()
    {
        using ManualResetEventSlim hangs = new();
        using ManualResetEventSlim released = new();
        FailingStore store = new(Store)
        {
            BeforeChange = _ =>
            {
                hangs.Set();
                released.Wait();
                throw new IOException("the store is back, too late");
            },
        };
        RecordingLog log = new();
        MemberOptions options = TestMember.Options with { ArchiveInterval = TimeSpan.FromMilliseconds(50), ArchiveStopTimeout = TimeSpan.FromMilliseconds(200) };
        Member member = await Member.StartAsync(options, new MemberEnvironment { Files = Disk, Log = log, Random = new SeededRandom(1), Archive = store });
        await Eventually.TrueAsync("a write hangs", () => hangs.IsSet);
        await Task.Run(member.StopAsync).WaitAsync(TimeSpan.FromMinutes(1));
        released.Set();
        Assert.Contains(log.Lines, static line => line.Contains("may lack the last writes", StringComparison.Ordinal));
    }

    [Fact]
    public void A_store_that_lists_slowly_is_listed_less_often_and_written_as_often()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store);
        member.RunFor(2 * Interval);
        int listings = 0;
        store.BeforeList = prefix =>
        {
            if (!prefix.Contains("/log/", StringComparison.Ordinal))
                return;
            listings++;
            member.Clock.Advance(TimeSpan.FromSeconds(2));
        };
        PutSpaced(member, Values(12));
        Assert.InRange(listings, 2, 4);
        Assert.Equal(13, Catalog().Entries.Count);
    }

    [Fact]
    public void An_emptied_store_is_noticed_at_the_next_turn_and_filled_again()
    {
        using TestMember member = Started();
        PutSpaced(member, "a", "b");
        foreach (string name in Store.List("", default))
            Store.Delete(name, default);
        member.RunFor(2 * Interval);
        Assert.Single(member.Log.Lines, static line => line.Contains("has disappeared: something else deletes", StringComparison.Ordinal));
        Assert.Equal("k=b", Keys(default));
    }

    [Fact]
    public void A_store_that_is_full_is_freed_although_no_write_succeeds()
    {
        using TestMember first = Started(Store, OftenCopied);
        PutSpaced(first, Values(40));
        int copies = Catalog().Bases.Count;
        FailingStore full = new(Store) { RefusesWrite = "/" };
        using TestMember second = new(
            first.Disk.Crash(new SeededRandom(1)),
            static options => OftenCopied(options) with { ArchiveRetention = TimeSpan.FromMinutes(1) },
            clock: new VirtualClock(first.Clock.GetUtcNow()),
            replace: environment => environment with { Archive = full });
        second.RunFor(3 * Interval);
        Assert.Equal(1, Metric(second, "failing"));
        Assert.InRange(Catalog().Bases.Count, 2, copies - 3);
        Assert.Equal("k=v40", Keys(default));
    }

    private static bool IsWriter(ClusterMemberUnderTest member) => member.Metrics.Contains("tenet_archive_writer 1");

    private static void MoveLeader(TestCluster cluster, ClusterMemberUnderTest to)
    {
        cluster.Settle();
        if (cluster.Leader != to)
            Assert.Null(cluster.Run(cluster.Leader.Running.Engine.Requests.Leadership.MoveAsync(new(to.Id), default)));
        cluster.Settle();
    }

    private TestCluster StartedCluster(Func<int, bool> hasArchive)
    {
        TestCluster cluster = new();
        foreach ((int number, ClusterMemberUnderTest member) in cluster.Members.Index())
        {
            cluster.Archive = hasArchive(number) ? Store : null;
            member.Start();
        }

        return cluster;
    }
}
