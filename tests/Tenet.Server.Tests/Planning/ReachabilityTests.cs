using Tenet.Server.Planning;
using Tenet.Server.Tests.Support;
using Tenet.State.Members;

namespace Tenet.Server.Tests.Planning;

public sealed class ReachabilityTests : IDisposable
{
    private const ulong Voter = 2;
    private const ulong Learner = 3;
    private const string Waits = "not connected in both directions yet with voter";

    private readonly TestMember _member = TestMember.Started();
    private readonly FakePeers _peers = new();
    private readonly Reachability _reachability;

    public ReachabilityTests()
    {
        MemberStore members = _member.Member.Engine.Data.Members;
        members.Correct(members.Current with { Members = [new(Voter, ["http://v"], false, "voter", []), new(Learner, ["http://l"], true, "learner", []), .. members.Current.Members] });
        _peers.OneWay.Add(Learner);
        _reachability = new Reachability(_member.Member.Engine.Local, _peers, members);
    }

    public void Dispose() => _member.Dispose();

    [Fact]
    public void A_member_is_ready_once_every_voter_has_dialled_it_and_stays_so()
    {
        _peers.Connected[Voter] = 0;
        _peers.OneWay.Add(Voter);
        Assert.Equal(Waits, _reachability.Problem());
        _peers.OneWay.Remove(Voter);
        Assert.Null(_reachability.Problem());
        _peers.OneWay.Add(Voter);
        Assert.Null(_reachability.Problem());
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 180)]
    public void A_peer_is_awaited_only_for_a_time(bool isOneWay, int seconds)
    {
        if (isOneWay)
            _peers.OneWay.Add(Voter);
        _member.Clock.Advance(TimeSpan.FromSeconds(seconds - 1));
        Assert.Equal(Waits, _reachability.Problem());
        _member.Clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Null(_reachability.Problem());
    }
}
