using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;

namespace Tenet.Server.Tests.Cluster;

/// <summary>Only one member has a priority, and it does not lead at first.</summary>
public sealed class LeaderPriorityTests
{
    private readonly TestCluster _cluster = TestCluster.Started();
    private readonly ClusterMemberUnderTest _preferred;

    public LeaderPriorityTests() => _preferred = Restart(_cluster.FollowerOf(_cluster.Leader), priority: 5);

    [Fact]
    public void A_member_that_keeps_crashing_waits_twice_as_long_each_time_and_delays_no_election()
    {
        foreach (int wait in (int[])[10, 20, 40])
        {
            LeadsAfter(wait);
            _preferred.CutPower(new SeededRandom(1));
            Run(3);
            Assert.NotNull(_cluster.FindLeader());
            _preferred.Start();
        }
    }

    [Fact]
    [Trait("Run", "Long")]
    public void The_highest_priority_wins_in_one_step()
    {
        ulong term = _cluster.Leader.State.Term;
        ClusterMemberUnderTest highest = Restart(_cluster.Members.Except([_cluster.Leader, _preferred]).Single(), priority: 6);
        Run(25);
        Assert.Equal((highest, term + 1), (_cluster.Leader, highest.State.Term));
    }

    [Fact]
    [Trait("Run", "Long")]
    public void An_equal_priority_moves_nothing_until_the_leader_stops()
    {
        LeadsAfter(10);
        ulong term = _preferred.State.Term;
        ClusterMemberUnderTest equal = Restart(_cluster.FollowerOf(_preferred), priority: 5);
        Run(25);
        Assert.Equal(term, _preferred.State.Term);
        _preferred.Stop();
        Assert.Same(equal, _cluster.Leader);
    }

    [Theory]
    [InlineData("log", 0.4)]
    [InlineData("apply", 2.5)]
    [Trait("Run", "Long")]
    public void A_member_with_a_slow_loop_gets_it_only_when_that_is_over(string loop, double seconds)
    {
        ulong term = _cluster.Leader.State.Term;
        for (int round = 0; round < 4; round++)
        {
            Run(4);
            _preferred.Stalled = [loop];
            _cluster.Put(_cluster.Leader, "a", "1");
            Run(seconds);
            _preferred.Stalled = [];
        }

        Assert.Equal(term, _cluster.Leader.State.Term);
        LeadsAfter(10);
    }

    [Theory]
    [InlineData("starved")]
    [InlineData("damaged")]
    [InlineData("stopping")]
    [Trait("Run", "Long")]
    public void An_unfit_member_does_not_get_it(string trouble)
    {
        ulong term = _cluster.Leader.State.Term;
        _cluster.Network.HoldsSnapshots = true;
        if (trouble == "starved")
            _preferred.Pool = static _ => { };
        else if (trouble == "damaged")
            _preferred.Healing.Database.ReportDamage("a wrong checksum");
        else
            _preferred.Running.AnnounceStop();
        Run(15);
        Assert.Equal(term, _cluster.Leader.State.Term);
    }

    [Theory]
    [InlineData("firewall")]
    [InlineData("one direction")]
    [InlineData("link")]
    public void A_member_that_another_cannot_reach_gets_it_only_when_the_network_is_mended(string defect)
    {
        ulong term = _cluster.Leader.State.Term;
        (ulong, ulong) broken = (_cluster.Members.Except([_cluster.Leader, _preferred]).Single().Id, _preferred.Id);
        if (defect == "link")
            _cluster.Network.Connects = (from, to) => (from, to) != broken && (to, from) != broken;
        else
            _cluster.Network.Dials = (from, to) => defect == "firewall" ? to != _preferred.Id : (from, to) != broken;
        Run(15);
        Assert.Equal(term, _cluster.Leader.State.Term);
        _cluster.Network.Connects = _cluster.Network.Dials = static (_, _) => true;
        LeadsAfter(10);
    }

    [Fact]
    public void A_member_that_is_down_need_not_be_reached()
    {
        _cluster.Members.Except([_cluster.Leader, _preferred]).Single().Stop();
        LeadsAfter(13);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void An_attempt_that_fails_doubles_the_wait()
    {
        bool wasTried = false;
        _cluster.Network.Loses = message =>
        {
            wasTried |= message is TimeoutNow;
            return message is TimeoutNow;
        };
        _cluster.RunUntil(() => wasTried);

        // The wait begins when the attempt counts as failed, after two election timeouts.
        Run(2);
        _cluster.Network.Loses = static _ => false;
        _cluster.Put(_cluster.Leader, "a", "1");
        LeadsAfter(20);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void The_choice_of_an_operator_holds_for_ten_minutes()
    {
        LeadsAfter(10);
        _cluster.Run(_preferred.Running.Maintenance.MoveLeader(new MoveLeaderRequest { TargetID = _cluster.FollowerOf(_preferred).Id }, _cluster.Call));
        LeadsAfter(600);
    }

    private static ClusterMemberUnderTest Restart(ClusterMemberUnderTest member, ulong priority)
    {
        member.Stop();
        member.Options = member.Options with { LeaderPriority = priority };
        member.Start();
        return member;
    }

    private void LeadsAfter(int seconds)
    {
        Run(seconds - 1);
        Assert.NotSame(_preferred, _cluster.Leader);
        Run(4);
        Assert.Same(_preferred, _cluster.Leader);
    }

    private void Run(double seconds) => _cluster.RunFor(TimeSpan.FromSeconds(seconds));
}
