using System.Text;
using Tenet.Client.Health;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.WebConsole.Tests;

/// <summary>What an observer makes of the answers of three voters and a standby. m1 leads.</summary>
public sealed class VerdictTests
{
    private readonly HealthSurvey _survey = new() { Members = { Sound(1), Sound(2), Sound(3), Sound(4) } };

    private HealthVerdict Verdict => ClusterVerdict.Of(_survey);

    private string Said => string.Join("; ", Verdict.Findings.Select(static one => $"{one.Level} {one.Code} {string.Join(',', one.Members)}".Trim()).Prepend(Verdict.State));

    private SurveyedMember this[int id] => _survey.Members[id - 1];

    [Fact]
    public void The_same_finding_is_listed_once_at_its_worst_and_an_unknown_level_is_a_problem()
    {
        Assert.Equal("well", Said);
        Says(1, "new", "a later level");
        Assert.Equal("impaired", Verdict.State);
        Says(2, "new", Levels.Critical);
        this[3].Report.Findings.Add(CommonFindings.NoSpace());
        Assert.Equal("impaired; critical new m2,m1; critical no-space", Said);
        Assert.Equal(["critical", "critical", "", ""], Verdict.Members.Select(static one => one.Level));
    }

    [Fact]
    public void A_task_that_fails_at_several_members_is_listed_once_for_each_cause()
    {
        foreach ((int id, string cause) in new[] { (1, "full"), (2, "denied"), (3, "full") })
        {
            Says(id, "task-failing", Levels.Warning, "times");
            this[id].Report.Findings[^1].Text = cause;
        }

        Assert.Equal("impaired; warning task-failing m1,m3; warning task-failing m2", Said);
    }

    [Fact]
    public void Broken_links_are_one_finding_about_the_member_that_has_lost_most()
    {
        foreach (int other in new[] { 1, 3, 4 })
        {
            Says(other, "peer-unreachable", Levels.Warning, "2");
            Says(2, "peer-unreachable", Levels.Warning, $"{other}");
        }

        Assert.Equal("2", Assert.Single(Verdict.Findings).Subject);
        Lose(2);
        Assert.Equal("impaired; warning member-silent m2", Said);
        Assert.Contains("member replace m2", Verdict.Findings[0].Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_its_peers_hear_is_not_taken_for_down_and_one_that_is_stalled_is_no_margin()
    {
        Lose(2);
        this[1].Report.HeardIds.Add(2);
        Assert.Equal("impaired; warning member-silent m2", Said);
        Assert.StartsWith("Check the way from here", Verdict.Findings[0].Remedy, StringComparison.Ordinal);
        Lose(3);
        Assert.EndsWith("2 of 3 voters answer. One more failure stops all writes.", Verdict.Findings[^1].Text, StringComparison.Ordinal);
        Says(1, "stalled", Levels.Critical);
        Assert.EndsWith("but not all of them work.", Verdict.Findings[^1].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_last_resort_is_named_only_if_no_voter_knows_a_leader()
    {
        Lose(1);
        Lose(2);
        Assert.EndsWith("`--endpoints`.", Assert.Single(Verdict.Findings).Remedy, StringComparison.Ordinal);
        this[3].Status.Leader = 0;
        this[3].Report.Findings.Add(CommonFindings.NoLeader());
        Assert.Equal("impaired; critical no-leader m3; critical member-silent m1,m2", Said);
        Assert.Contains("--force-new-cluster", Verdict.Findings[1].Remedy, StringComparison.Ordinal);
        Lose(3);
        Assert.Contains("tenet take-over", Assert.Single(Verdict.Findings).Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_is_believed_about_its_own_healing_and_is_left_alone_while_it_is_silent()
    {
        this[1].Report.Findings.Add(CommonFindings.Healing("m3", "waiting-for-disk"));
        Assert.Equal("well", Said);
        Lose(3);
        Assert.Equal("impaired; warning healing m3", Said);
    }

    [Fact]
    public void What_cannot_be_learned_is_never_well_and_hides_no_problem()
    {
        Lose(2, Gaps.Login);
        Assert.Equal("unknown; unknown cannot-tell m2", Said);
        this[2].Metrics.Add("tenet_finding_level{code=\"stalled\"} 3");
        Assert.Equal("impaired; critical stalled m2; unknown cannot-tell m2", Said);
    }

    [Fact]
    public void A_member_that_lags_or_never_started_is_a_problem()
    {
        this[2].Status.RaftAppliedIndex -= 5_000;
        Assert.Equal("well", Said);
        this[2].Status.RaftAppliedIndex--;
        Lose(3);
        this[3].Listed.Name = "";
        Assert.Equal("impaired; warning member-not-started 3; warning member-behind m2", Said);
    }

    [Fact]
    public void An_archive_needs_a_writer_and_the_word_of_every_member()
    {
        this[1].Archive = new BackupStatusResponse { Place = "s3://a" };
        Assert.Equal("impaired; warning archive-no-writer", Said);
        Says(1, "archive-unproven", Levels.Info);
        Assert.Equal("well", Verdict.State);
        this[1].Archive.IsWriter = true;
        this[1].Takeover = this[2].Takeover = new BackupStatusResponse { IsChecked = true };
        this[3].Takeover = new BackupStatusResponse { IsChecked = true, Obstacle = "it has no key" };
        Assert.Equal("impaired; warning archive-obstacle m3; unknown archive-unchecked m4; info archive-unproven m1", Said);
    }

    [Theory]
    [InlineData("", 400)]
    [InlineData("[]", 400)]
    [InlineData("{}", 400)]
    [InlineData("""{"members":[{}]}""", 400)]
    [InlineData("""{"members":[{"listed":{}}]}""", 400)]
    [InlineData("""{"members":[{"listed":{},"status":{"errors":["","member "]},"takeover":{}}]}""", 200)]
    [InlineData("""{"members":[{"listed":{},"gap":{},"report":{"findings":[{}]},"archive":{"is_writer":true}}]}""", 200)]
    public void An_odd_survey_is_judged_or_refused(string json, int status) => Assert.Equal(status, ConsoleVerdict.Reply(Encoding.UTF8.GetBytes(json)).Status);

    private static SurveyedMember Sound(ulong id) => new()
    {
        Listed = new() { ID = id, Name = $"m{id}", IsLearner = id == 4 },
        Status = new() { Leader = 1, RaftTerm = 2, RaftAppliedIndex = 9_000 },
        Report = new() { Version = "1", IsStandby = id == 4 },
    };

    private void Says(int id, string code, string level, string subject = "") => this[id].Report.Findings.Add(Finding.Of(code, level, "", "", "", subject));

    private void Lose(int id, string kind = Gaps.Silent) => _survey.Members[id - 1] = new() { Listed = this[id].Listed, Gap = new() { Kind = kind, Text = "gone" } };
}
