using Tenet.App.Machines;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Tests.Machines;

public sealed class VerdictRuleTests
{
    private const ulong Revision = 10;
    private const ulong Later = 0xab;

    private static readonly ClusterRecord Own = new()
    {
        Revision = Revision,
        Ca = new RecordedCa(),
        Machines = { ((string[])["n1", "n2", "n3", "standby"]).Select(static name => new RecordedMachine { Name = name, PeerUrl = name, Key = name, Standby = name == "standby" }) },
    };

    private static readonly RecordedSuccession Restore = new() { ClusterId = Later };
    private static readonly RecordedSuccession TakeOver = new(Restore) { StandbyKey = "standby" };

    private enum Leader { Present, JustGone, LongGone }

    /// <summary>The five lines of docs/operations/machines.md, over all that a machine can know when it has no stored verdict.</summary>
    [Fact]
    public void A_cluster_stops_in_three_cases_and_no_other()
    {
        bool[] both = [false, true];
        var cases =
            from standbyKey in (string[])["", "standby", "removed standby"]
            from standbyAnswers in both
            from hasContinued in both
            from leader in Enum.GetValues<Leader>()
            from peersLeader in Enum.GetValues<Leader>()
            from own in Enum.GetValues<Beside>()
            from peers in Enum.GetValues<Beside>()
            select (standbyKey, standbyAnswers, hasContinued, leader, peersLeader, own, peers);
        foreach (var one in cases)
        {
            Evidence evidence = new(Own, Verdict.Member)
            {
                HasLeader = one.leader == Leader.Present,
                HadLeader = one.leader != Leader.LongGone,
                Peers = [Peer("n2", one.peersLeader, one.peers), .. one.standbyAnswers ? [Peer("standby")] : Array.Empty<Answer>()],
                RivalUrls = ["elsewhere"],
                Successors = [new(new(Restore) { StandbyKey = one.standbyKey }, one.own) { HasContinuedArchive = one.hasContinued }],
            };
            bool isOfStandby = one.standbyKey == "standby";
            bool hasTakenOver = isOfStandby && !one.standbyAnswers;
            bool isLost = !isOfStandby && one is { leader: Leader.LongGone, peersLeader: Leader.LongGone, own: Beside.Undecided, peers: Beside.Undecided };
            bool stops = (hasTakenOver || (one.hasContinued && !isOfStandby) || isLost) && one is { own: not Beside.Kept, peers: not Beside.Kept };
            Assert.True(VerdictRule.Of(evidence).Standing == (stops ? Standing.Superseded : Standing.Member), $"{one}");
            Assert.Equal(Verdict.Member, VerdictRule.Of(evidence with { Successors = [] }));
        }
    }

    [Theory]
    [InlineData(true, "Heard")]
    [InlineData(false, "Undecided")]
    public void A_cluster_decides_for_good_only_when_its_election_is_over(bool hasLeader, string expected) =>
        Assert.Equal(expected, $"{VerdictRule.GoesOnBeside(new(Restore, default), new(Own, Verdict.Member) { HasLeader = hasLeader, HadLeader = true })}");

    [Fact]
    public void A_clone_of_the_standby_stops_nothing_later_when_the_standby_is_off()
    {
        Evidence evidence = new(Own, Verdict.Member) { Peers = [Peer("standby")] };
        Beside known = VerdictRule.GoesOnBeside(new(TakeOver, default), evidence)!.Value;
        Assert.Equal(Verdict.Member, VerdictRule.Of(new(Own, Verdict.Member) { Successors = [new(TakeOver, known)] }));
    }

    [Fact]
    public void A_machine_that_has_missed_the_joining_of_the_standby_stops_too()
    {
        ClusterRecord stale = new() { Revision = Revision - 1, Machines = { Own.Machines.SkipLast(1) } };
        Assert.Equal(Verdict.Superseded(TakeOver), VerdictRule.Of(new(stale, Verdict.Member) { Peers = [Peer("n2", Leader.Present)], Successors = [new(TakeOver, default)] }));
    }

    [Theory]
    [InlineData("restore", false, "Undecided", "Superseded")]
    [InlineData("restore", true, "Undecided", "Member")]
    [InlineData("restore", false, "Heard", "Member")]
    [InlineData("take-over", true, "Heard", "Superseded")]
    [InlineData("take-over", false, "Kept", "Member")]
    [InlineData("give-up", true, "Heard", "Superseded")]
    [InlineData("give-up", false, "Kept", "Member")]
    public void Only_a_peer_that_goes_on_takes_a_stored_verdict_back(string cause, bool peerServes, string peers, string expected)
    {
        RecordedSuccession succession = cause == "take-over" ? TakeOver : new(Restore) { IsGivingUp = cause == "give-up" };
        Evidence alone = new(Own, Verdict.Superseded(succession)) { HasLeader = true, HadLeader = true, Successors = [new(succession, Beside.Heard)] };
        Assert.Equal(alone.Stored, VerdictRule.Of(alone));
        Assert.Equal(expected, $"{VerdictRule.Of(alone with { Peers = [Peer("n2", peerServes ? Leader.Present : Leader.JustGone, Enum.Parse<Beside>(peers))] }).Standing}");
    }

    [Fact]
    public void A_verdict_of_an_older_version_outlasts_all_answers()
    {
        Assert.Equal(Verdict.Superseded(null), VerdictRule.Of(new(Own, Verdict.Superseded(null)) { Peers = [Peer("n2", Leader.Present, Beside.Kept)] }));
        Assert.Equal(Verdict.Removed, VerdictRule.Of(new(Own, Verdict.Removed) { Peers = [From("n2", Revision - 1, knows: true)] }));
    }

    [Theory]
    [InlineData(true, false, "Refused")]
    [InlineData(true, true, "Member")]
    [InlineData(false, false, "Member")]
    public void A_cluster_is_not_forced_while_it_is_seen_to_serve(bool wouldForce, bool isWaiting, string expected)
    {
        Answer peer = Peer("n2", Leader.Present);
        peer.Response.IsWaiting = isWaiting;
        Assert.Equal(expected, $"{VerdictRule.Of(new(Own, Verdict.Member) { WouldForce = wouldForce, Peers = [peer] }).Standing}");
    }

    [Theory]
    [InlineData("n2", Revision + 1, "Removed")]
    [InlineData("n2", Revision, "Member")]
    [InlineData("elsewhere", Revision + 1, "Member")]
    public void A_record_without_this_machine_counts_by_its_revision_and_address(string url, ulong revision, string expected) =>
        Assert.Equal(expected, $"{VerdictRule.Of(new(Own, Verdict.Member) { Peers = [From(url, revision), From("n3", Revision, knows: true)] }).Standing}");

    [Theory]
    [InlineData("", "1 2", 1)]
    [InlineData("1 2", "2 3 4", 3)]
    [InlineData("1 2", "1 2", null)]
    [InlineData("1 2", "1", null)]
    [InlineData("1 2", "1 3", null)]
    [InlineData("1", "2", null)]
    public void Only_a_descendant_is_later(string own, string other, int? expected)
    {
        static RecordedSuccession[] Of(string ids) => [.. ids.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static id => new RecordedSuccession { ClusterId = (ulong)(id[0] - '0') })];
        Assert.Equal(expected, (int?)Successions.FirstAfter(Of(own), Of(other))?.ClusterId);
        Assert.True(expected is null || Successions.FirstAfter(Of(other), Of(own)) is null);
    }

    private static Answer Peer(string name, Leader leader = Leader.LongGone, Beside beside = default) =>
        new(name, name, 1, new JoinResponse { Record = Own, Machine = new(), IsWaiting = leader != Leader.Present, HadLeader = leader != Leader.LongGone, Beside = { [Later] = beside } });

    private static Answer From(string url, ulong revision, bool knows = false) =>
        new(url, "key", 1, new JoinResponse { Record = new ClusterRecord { Revision = revision, Ca = knows ? new RecordedCa() : null } });
}
