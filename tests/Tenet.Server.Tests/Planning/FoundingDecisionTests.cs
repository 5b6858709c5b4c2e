using Tenet.Offline.Plans;
using Tenet.Server.Peers;
using Tenet.Server.Plans;
using Tenet.Server.Startup;
using Tenet.State.Members;

namespace Tenet.Server.Tests.Planning;

/// <summary>The tables of docs/spec/founding.md. The plan has the members a, b and c, whose URLs are their names. The member a decides.</summary>
public sealed class FoundingDecisionTests
{
    private const string Lost = "wait: the cluster 1 was founded here, and no member has its data. ";
    private const string Archived = "wait: the archive has the history of the cluster 1. ";
    private const string Stale = "The request to restore does not name that cluster";

    private static readonly ClusterPlan Plan = new([new("a", "a"), new("b", "b"), new("c", "c")]);

    [Theory]
    [InlineData("empty", "empty", "read the past")]
    [InlineData("empty", "silent", "wait: cannot tell whether there is a cluster: no answer from c")]
    [InlineData("silent", "silent", "wait: cannot tell whether there is a cluster: no answer from b, c")]
    [InlineData("empty", "remains", "wait: c has a cluster")]
    [InlineData("empty", "starting", "wait: c has a cluster")]
    [InlineData("unlisted", "empty", "wait: b has a cluster")]
    [InlineData("added", "silent", "join as 7")]
    [InlineData("ran", "empty", "heal 7")]
    [InlineData("added", "ran", "heal 7")]
    [InlineData("ran", "unlisted", "wait: b has a cluster")]
    [InlineData("added", "foreign", "wait: the other members have different clusters (1 at b, 2 at c)")]
    public void The_peers_come_first(string b, string c, string step) => Assert.StartsWith(step, Decide(Among(b, c)));

    [Theory]
    [InlineData(7, "empty", "wait: this member has old data")]
    [InlineData(7, "ran", "wait: b has a cluster")]
    [InlineData(6, "added", "join as 7")]
    public void A_removed_member_only_joins_and_never_under_its_old_id(ulong removed, string b, string step) =>
        Assert.StartsWith(step, Decide(Among(b, "empty") with { HasRemains = true, RemovedId = removed, Past = new() }));

    [Theory]
    [InlineData("b", "wait: no member has data. a founds")]
    [InlineData("d", "wait: this member is not one of those")]
    public void Only_the_first_member_founds(string own, string step) =>
        Assert.StartsWith(step, Decide(new(Plan, [own], new([("a", Peer("empty")), ("c", Peer("empty"))])) { Past = new() }));

    [Theory]
    [InlineData("", "", "", "found")]
    [InlineData("OwnFounding", "", "", "found")]
    [InlineData("OwnRestore", "", "", Lost + "Advice")]
    [InlineData("Other", "", "", Lost + "Advice")]
    [InlineData("", "1", "", Archived + "Advice")]
    [InlineData("OwnFounding", "1", "", Archived + "Advice")]
    [InlineData("", "", "archive 0", "wait: a restore is asked for, but the archive has no cluster")]
    [InlineData("", "1", "archive 0", "restore")]
    [InlineData("", "1", "archive 1", "restore")]
    [InlineData("", "12", "archive 2", "restore")]
    [InlineData("", "1", "archive 2", Archived + Stale)]
    [InlineData("Other", "1", "archive 1", "restore")]
    [InlineData("Other", "1", "archive 0", Lost + Stale)]
    [InlineData("Other", "2", "archive 2", Lost + Stale)]
    [InlineData("OwnRestore", "2", "archive 2", "restore")]
    [InlineData("", "", "snapshot 0", "restore")]
    [InlineData("", "1", "snapshot 1", "restore")]
    [InlineData("", "1", "snapshot 0", Archived + Stale)]
    [InlineData("", "12", "snapshot 1", "wait: the archive has the history of the cluster 1 and 2. The snapshot may be older")]
    [InlineData("Other", "", "snapshot 1", "restore")]
    [InlineData("Other", "", "snapshot 0", Lost + Stale)]
    [InlineData("OwnRestore", "", "snapshot 2", "restore")]
    public void Among_empty_members_the_past_decides_unless_it_is_unknown(string mark, string archive, string request, string step)
    {
        PastClusters past = new() { Archived = [.. archive.Select(char.ToString)] };
        if (mark.Length > 0)
            past = past with { Marked = 1, Origin = Enum.Parse<MarkOrigin>(mark) };
        FoundingFacts facts = Among("empty", "empty") with { Plan = Plan with { Restore = Request(request) }, Past = past, AdviceAfterLoss = "Advice" };

        Assert.StartsWith(step, Decide(facts));
        Assert.StartsWith(step == "found" ? "wait: no" : step, Decide(facts with { Plan = facts.Plan with { ReasonNotToFound = "no" } }));
        Assert.Equal("wait: cannot tell whether there was a cluster: timeout", Decide(facts with { Past = past with { Unknown = "timeout" } }));
        Assert.StartsWith("wait: cannot tell", Decide(facts with { Peers = Among("empty", "silent").Peers }));
        Assert.StartsWith("wait: c has a cluster", Decide(facts with { Peers = Among("empty", "foreign").Peers }));
    }

    private static RestoreRequest? Request(string text) => text.Split(' ') switch
    {
        ["archive", [var digit]] => new ArchiveRequest("", (ulong)(digit - '0')),
        ["snapshot", [var digit]] => new SnapshotRequest("file", 0, (ulong)(digit - '0')),
        _ => null,
    };

    private static FoundingFacts Among(string b, string c)
    {
        (string Url, string State)[] peers = [("b", b), ("c", c)];
        return new FoundingFacts(Plan, ["a"], new([.. peers.Where(static peer => peer.State != "silent").Select(static peer => (peer.Url, Peer(peer.State)))]));
    }

    private static PeerStanding Peer(string state)
    {
        ClusterMember other = new(2, ["b"], false, "b", []);
        return state switch
        {
            "empty" => new() { SeeksPlace = true, IsEmpty = true },
            "remains" => new() { SeeksPlace = true },
            "starting" => new() { ClusterId = 1 },
            "added" => new() { ClusterId = 1, Members = [other, new(7, ["a"], true, "", [])] },
            "ran" => new() { ClusterId = 1, Members = [other, new(7, ["a"], false, "a", [])] },
            "unlisted" => new() { ClusterId = 1, Members = [other], AppliedIndex = 9 },
            "foreign" => new() { ClusterId = 2, Members = [other] },
            _ => throw new ArgumentOutOfRangeException(nameof(state)),
        };
    }

    private static string Decide(FoundingFacts facts) => FoundingDecision.Of(facts) switch
    {
        FoundingStep.Wait wait => $"wait: {wait.Reason}",
        FoundingStep.Join join => $"join as {join.Place.Id}",
        FoundingStep.Heal heal => $"heal {heal.Place.Id}",
        FoundingStep.ReadPast => "read the past",
        FoundingStep.Restore => "restore",
        _ => "found",
    };
}
