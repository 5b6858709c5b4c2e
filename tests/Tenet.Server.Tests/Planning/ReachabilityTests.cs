using Tenet.Raft;
using Tenet.Server.Tests.Cluster;

namespace Tenet.Server.Tests.Planning;

public sealed class ReachabilityTests
{
    private readonly TestCluster _cluster = TestCluster.Started();
    private readonly ClusterMemberUnderTest _member;
    private readonly ClusterMemberUnderTest _voter;

    public ReachabilityTests()
    {
        (_member, _voter) = (_cluster.FollowerOf(_cluster.Leader), _cluster.FollowerOf(_cluster.Leader, 1));
        _cluster.Change(_member, ConfChangeType.AddLearnerNode, _cluster.Newcomer(isLearner: true).Description);
        _member.Stop();
        _member.Start();
    }

    private string Waits => $"not connected in both directions yet with {_voter.Name}";

    [Fact]
    public void A_member_is_ready_once_every_voter_has_dialled_it_and_stays_so()
    {
        _cluster.Network.Dials = (from, to) => from != _voter.Id || to != _member.Id;
        Assert.Equal(Waits, ProblemAfter(0.2));
        _cluster.Network.Dials = static (_, _) => true;
        Assert.Null(ProblemAfter(0.2));
        _cluster.Network.Dials = (from, to) => from != _voter.Id || to != _member.Id;
        Assert.Null(ProblemAfter(0.2));
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 180)]
    public void A_peer_is_awaited_only_for_a_time(bool isOneWay, int seconds)
    {
        if (isOneWay)
            _cluster.Network.Dials = (from, to) => from != _voter.Id || to != _member.Id;
        else
            _voter.Stop();
        _cluster.Clock.Advance(TimeSpan.FromSeconds(seconds - 2));
        Assert.Equal(Waits, ProblemAfter(1));
        Assert.Null(ProblemAfter(2));
    }

    private string? ProblemAfter(double seconds)
    {
        _cluster.RunFor(TimeSpan.FromSeconds(seconds));
        return _member.Running.Probes.Reachable();
    }
}
