using Tenet.App.Machines;
using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Tests.Machines;

public sealed class VerdictRuleTests
{
    private const ulong Revision = 10;

    private static readonly ClusterRecord Own = new()
    {
        Revision = Revision,
        Machines = { ((string[])["n1", "n2", "n3", "standby"]).Select(static name => new RecordedMachine { Name = name, PeerUrl = name, Standby = name == "standby" }) },
    };

    private static readonly Claim Restore = Made(1);

    [Theory]
    [InlineData("Allows", false, "Superseded")]
    [InlineData("Allows", true, "Member")]
    [InlineData("Allows Unknown Unknown", true, "Member")]
    [InlineData("Allows Allows", true, "Superseded")]
    [InlineData("Allows Allows Refutes", false, "Member")]
    [InlineData("Unknown", false, "Member")]
    [InlineData("Refutes Confirms", true, "Superseded")]
    public void A_restore_supersedes_only_a_cluster_that_was_lost(string said, bool hasLeader, string expected)
    {
        Dispute dispute = new(Restore, null, From("elsewhere", 1_000_010)) { Testimonies = [.. said.Split(' ').Select(Enum.Parse<Testimony>)] };
        Assert.Equal(expected, $"{VerdictRule.Of(new(Own, Verdict.Member) { HasLeader = hasLeader, Disputes = [dispute] }).Standing}");
    }

    [Fact]
    public void Two_clusters_never_both_stop_and_one_does_if_it_descends_from_the_other()
    {
        Claim[] KindsAt(ulong time) => [Made(time), Made(time, archive: true), Made(time, standby: "key")];
        foreach (Claim? earlier in (Claim?[])[null, .. KindsAt(1)])
        {
            foreach ((Claim later, Testimony said) in KindsAt(2).SelectMany(static later => Enum.GetValues<Testimony>().Select(said => (later, said))))
            {
                bool Stops(Claim? theirs, Claim? ours) =>
                    VerdictRule.Of(new(Own, Verdict.Member) { Disputes = [new(theirs, ours, From("elsewhere", 1)) { Testimonies = [said] }] }) != Verdict.Member;
                bool isOpen = said == Testimony.Unknown || (said == Testimony.Refutes && earlier is not null);
                Assert.Equal(isOpen ? 0 : 1, ((bool[])[Stops(later, earlier), Stops(earlier, later)]).Count(static stops => stops));
            }
        }
    }

    [Fact]
    public void A_drill_at_the_address_of_a_machine_that_is_down_is_still_refuted() =>
        Assert.Equal(Verdict.Member, VerdictRule.Of(new(Own, Verdict.Member) { Disputes = [new(Restore, null, From("n2", 1_000_010)) { Testimonies = [Testimony.Refutes] }] }));

    [Fact]
    public void A_stored_verdict_outlasts_silence_and_old_peers_but_not_a_witness()
    {
        Evidence evidence = new(Own, Verdict.Superseded(Restore)) { Peers = [From("n2", Revision + 1, knows: true)] };
        Assert.Equal(evidence.Stored, VerdictRule.Of(evidence));
        Assert.Equal(evidence.Stored, VerdictRule.Of(evidence with { Disputes = [new(Made(2), null, null) { Testimonies = [Testimony.Refutes] }] }));
        Assert.Equal(Verdict.Member, VerdictRule.Of(evidence with { Disputes = [new(Restore, null, null) { Testimonies = [Testimony.Allows, Testimony.Refutes] }] }));
        Assert.Equal(Verdict.Removed, VerdictRule.Of(new(Own, Verdict.Removed) { Peers = [From("n2", Revision - 1, knows: true)] }));
    }

    [Theory]
    [InlineData("n2", Revision + 1, false, "Removed")]
    [InlineData("n2", Revision, false, "Member")]
    [InlineData("elsewhere", Revision + 1, false, "Member")]
    [InlineData("n2", 1_000_010, false, "Superseded")]
    [InlineData("n2", 1_000_010, true, "Member")]
    [InlineData("standby", 1_000_010, true, "Superseded")]
    [InlineData("elsewhere", 1_000_010, false, "Member")]
    public void A_record_without_this_machine_counts_by_its_revision_and_address(string url, ulong revision, bool hasLeader, string expected) =>
        Assert.Equal(expected, $"{VerdictRule.Of(new(Own, Verdict.Member) { HasLeader = hasLeader, Peers = [From(url, revision), From("n3", Revision, knows: true)] }).Standing}");

    [Fact]
    public void The_claim_is_the_first_succession_after_the_last_shared_one()
    {
        Assert.Equal(Made(3), Claim.FirstOnlyIn([Made(1), Made(2), Made(3), Made(4)], [Made(2), Made(5)]));
        Assert.Null(Claim.FirstOnlyIn([Made(1), Made(2)], [Made(2), Made(3)]));
    }

    private static Claim Made(ulong time, bool archive = false, string standby = "") =>
        Claim.Own(new RecordedSuccession { ClusterId = time, TimeMillis = (long)time, ContinuesArchive = archive, StandbyKey = standby });

    private static Answer From(string url, ulong revision, bool knows = false) =>
        new(url, "key", 1, new JoinResponse { Record = new ClusterRecord { Revision = revision, Ca = knows ? new RecordedCa() : null } });
}
