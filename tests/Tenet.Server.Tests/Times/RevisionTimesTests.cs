using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Times;

/// <summary>What members answer about times, on a virtual clock.</summary>
public sealed class RevisionTimesTests
{
    private const int PowerCut = 1;
    private const int UnsyncedSeconds = 12;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Every_member_knows_each_second_also_after_a_restart()
    {
        TestCluster cluster = Settled(3);
        List<(long Second, long Revision)> writes = [];
        for (int i = 0; i < 5; i++)
        {
            long second = NextSecond(cluster);
            writes.Add((second, cluster.Put(cluster.Leader, "k", $"{i}").Header.Revision));
            cluster.RunFor(i * Second);
        }

        ClusterMemberUnderTest restarted = cluster.FollowerOf(cluster.Leader);
        restarted.Stop();
        restarted.Start();
        cluster.Settle();
        foreach (ClusterMemberUnderTest member in cluster.Members)
        {
            Assert.Equal(writes.Select(write => write.Second), SecondsOf(cluster, member, [.. writes.Select(write => write.Revision)]));
            Assert.All(writes, write => Assert.Equal(write.Revision - 1, RevisionAt(cluster, member, write.Second)));
            Assert.All(writes, write => Assert.Equal(write.Revision, RevisionAt(cluster, member, write.Second + 1)));
        }
    }

    /// <summary>A member may refuse a time near a fault. It must not give the state of another one.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [Trait("Run", "Long")]
    public void No_fault_makes_a_member_give_a_wrong_revision(ulong seed)
    {
        SeededRandom random = new(seed);
        TestCluster cluster = Settled(3);
        long first = NextSecond(cluster);
        List<(long Second, long Revision)> writes = [];
        List<(long Second, ClusterMemberUnderTest? Excused)> calm = [];
        for (int fault = 0; fault < 8; fault++)
        {
            ClusterMemberUnderTest victim = random.Chance(0.4) ? cluster.Leader : cluster.FollowerOf(cluster.Leader);
            if (fault % 4 == PowerCut)
                calm.RemoveAll(time => time.Second > cluster.Clock.GetUtcNow().ToUnixTimeSeconds() - UnsyncedSeconds);
            Action mend = Break(cluster, victim, fault % 4, random);
            cluster.RunUntil(() => cluster.Running.Any(member => member != victim && member.State.IsLeader));
            ClusterMemberUnderTest leader = cluster.Running.First(member => member != victim && member.State.IsLeader);
            Write(leader, seconds: 6);
            calm.Add((NextSecond(cluster), victim));
            Write(leader, seconds: 4);
            mend();
            cluster.Settle();
            Write(cluster.Leader, seconds: 6);
            calm.Add((NextSecond(cluster), null));
            Write(cluster.Leader, seconds: 4);
        }

        long last = NextSecond(cluster);
        foreach (ClusterMemberUnderTest member in cluster.Members)
        {
            for (long second = first; second <= last; second++)
            {
                if (TryRevisionAt(cluster, member, second) is not { } revision)
                    continue;
                Assert.Equal((member.Name, second, writes.LastOrDefault(write => write.Second < second, (0, 1)).Revision), (member.Name, second, revision));
            }

            Assert.All(calm.Where(time => time.Excused != member), time => Assert.NotNull(TryRevisionAt(cluster, member, time.Second)));
            long[] seconds = SecondsOf(cluster, member, [.. writes.Select(write => write.Revision)]);
            Assert.All(writes.Zip(seconds), pair => Assert.Contains(pair.Second, new[] { 0, pair.First.Second }));
        }

        void Write(ClusterMemberUnderTest at, int seconds)
        {
            for (int i = 0; i < seconds; i++)
            {
                long second = NextSecond(cluster);
                if (random.Chance(0.6))
                    writes.Add((second, cluster.Put(at, "k", "v").Header.Revision));
            }
        }
    }

    [Fact]
    public void A_time_comes_from_a_peer_that_has_it_and_is_otherwise_refused_with_the_range_that_is_known()
    {
        TestCluster cluster = Settled(3);
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(leader);
        follower.Stop();
        cluster.RunFor(10 * Second);
        long missed = NextSecond(cluster);
        cluster.Put(leader, "k", "v");
        cluster.RunFor(10 * Second);
        follower.Start();
        cluster.Settle();

        Assert.Equal((1, 2), (RevisionAt(cluster, follower, missed), RevisionAt(cluster, follower, missed + 1)));
        Assert.Equal([missed, 0, missed], cluster.Run(follower.Running.CallAsync(Routes.TimesOf, new TimesOfRequest { Revisions = { 2, 3, 2 } }, cluster.Call)).UnixSeconds);
        cluster.Network.Kind = Peers.PeerKind.OlderTenet;
        Assert.Matches(@"none after 2026-11-22T12:00:0\dZ and before 2026-11-22T12:00:[23]\dZ", Refusal(cluster, follower, At(missed)));
        Assert.Contains(". No answer came from ", Refusal(cluster, follower, At(missed)), StringComparison.Ordinal);
        cluster.Network.Kind = Peers.PeerKind.Tenet;
        Assert.Equal(1, RevisionAt(cluster, leader, missed));
        Assert.Matches(@"This one knows the times from 2026-11-22T12:00:0\dZ on$", Refusal(cluster, leader, At(missed - 3600)));
        Assert.Contains("still to come", Refusal(cluster, leader, At(missed + 3600)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_is_cut_off_does_not_take_its_state_for_the_present()
    {
        TestCluster cluster = Settled(3);
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(leader);
        cluster.Network.Connects = (from, to) => from != follower.Id && to != follower.Id;
        cluster.Put(leader, "k", "v");
        long second = NextSecond(cluster);
        RefusalException refusal = Assert.Throws<RefusalException>(() => RevisionAt(cluster, follower, second));
        Assert.Equal(StatusCode.Unavailable, refusal.Error.Code);
    }

    [Fact]
    public void A_stop_of_the_only_member_leaves_no_gap()
    {
        TestCluster cluster = Settled(1);
        long revision = cluster.Put(cluster[0], "k", "v").Header.Revision;
        cluster[0].Stop();
        cluster.RunFor(20 * Second);
        long stopped = NextSecond(cluster);
        cluster[0].Start();
        cluster.Settle();
        cluster.Put(cluster[0], "k", "w");
        Assert.Equal(revision, RevisionAt(cluster, cluster[0], stopped - 10));
    }

    [Theory]
    [InlineData(-3600)]
    [InlineData(3600)]
    public void A_duration_does_not_count_back_across_a_step_of_the_clock(int step)
    {
        TestCluster cluster = Settled(1);
        ClusterMemberUnderTest member = cluster[0];
        cluster.Put(member, "k", "before");
        cluster.RunFor(10 * Second);
        cluster.Clock.WallOffset = step * Second;
        cluster.RunFor(10 * Second);
        long second = NextSecond(cluster);
        long revision = cluster.Put(member, "k", "after").Header.Revision;
        cluster.RunFor(3 * Second);

        Assert.Contains("clock was set", Refusal(cluster, member, new Moment { AgoNanos = 18_000_000_000 }), StringComparison.Ordinal);
        Assert.Equal(revision - 1, Ask(cluster, member, new Moment { AgoNanos = 5_000_000_000 }));
        Assert.Equal([second], SecondsOf(cluster, member, [revision]));
    }

    [Fact]
    public void Events_name_the_leaders_newest_first()
    {
        TestCluster cluster = Settled(3);
        ClusterMemberUnderTest first = cluster.Leader;
        ClusterMemberUnderTest witness = cluster.FollowerOf(first);
        first.Stop();
        cluster.Settle();
        EventsResponse response = cluster.Run(witness.Running.CallAsync(Routes.Events, new EventsRequest(), cluster.Call));
        Assert.Equal($"{cluster.Leader.Name} leads in term {cluster.Leader.State.Term}.", response.Events[0].Text);
        Assert.StartsWith($"{first.Name} leads", response.Events[^1].Text, StringComparison.Ordinal);
        Assert.Equal("", response.Healing);
    }

    private static TestCluster Settled(int count)
    {
        TestCluster cluster = TestCluster.Started(count);
        cluster.RunFor(5 * Second);
        return cluster;
    }

    /// <returns>What ends the fault.</returns>
    private static Action Break(TestCluster cluster, ClusterMemberUnderTest victim, int kind, SeededRandom random)
    {
        switch (kind)
        {
            case 0:
                victim.Stop();
                return victim.Start;
            case PowerCut:
                victim.CutPower(random);
                return victim.Start;
            case 2:
                victim.Freeze();
                return victim.Thaw;
            default:
                cluster.Network.Connects = (from, to) => from != victim.Id && to != victim.Id;
                return () => cluster.Network.Connects = static (_, _) => true;
        }
    }

    /// <summary>Runs until a little after the start of the next second, and returns that second.</summary>
    private static long NextSecond(TestCluster cluster)
    {
        cluster.RunFor(TimeSpan.FromMilliseconds(1050 - cluster.Clock.GetUtcNow().Millisecond));
        return cluster.Clock.GetUtcNow().ToUnixTimeSeconds();
    }

    private static Moment At(long second) => new() { UnixNanos = second * 1_000_000_000 };

    private static long Ask(TestCluster cluster, ClusterMemberUnderTest member, Moment moment) =>
        cluster.Run(member.Running.CallAsync(Routes.RevisionAt, new RevisionAtRequest { Moment = moment }, cluster.Call)).Revision;

    private static long RevisionAt(TestCluster cluster, ClusterMemberUnderTest member, long second) => Ask(cluster, member, At(second));

    private static long? TryRevisionAt(TestCluster cluster, ClusterMemberUnderTest member, long second)
    {
        try
        {
            return RevisionAt(cluster, member, second);
        }
        catch (RefusalException refusal) when (refusal.Error.Code == StatusCode.OutOfRange)
        {
            return null;
        }
    }

    private static string Refusal(TestCluster cluster, ClusterMemberUnderTest member, Moment moment)
    {
        EtcdError error = Assert.Throws<RefusalException>(() => Ask(cluster, member, moment)).Error;
        Assert.Equal(StatusCode.OutOfRange, error.Code);
        return error.Message;
    }

    private static long[] SecondsOf(TestCluster cluster, ClusterMemberUnderTest member, long[] revisions) =>
        [.. cluster.Run(member.Running.CallAsync(Routes.TimesOf, new TimesOfRequest { Revisions = { revisions } }, cluster.Call)).UnixSeconds];
}
