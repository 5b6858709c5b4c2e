using Tenet.Archive;
using Tenet.Client;
using Tenet.Foundation.Files.Simulation;
using Tenet.Hosting.Testing;

namespace Tenet.Hosting.Tests;

/// <summary>Status, usage, quotas and backup status of members that have no port for clients.</summary>
public sealed class EmbeddedStatusTests
{
    private readonly DirectoryStore _archive;

    public EmbeddedStatusTests()
    {
        SimFileSystem share = new();
        share.CreateDirectory("/archive");
        _archive = new(share, "/archive");
    }

    [Fact]
    public async Task A_member_that_is_alone_answers_everything()
    {
        await using TenetMember member = await TenetMember.StartAsync(WithArchive(TenetOptions.InMemory("solo")));
        await using TenetClient client = member.CreateClient();
        await client.Quotas.SetAsync("app/", keysMax: 10);
        long revision = (await client.Kv.PutAsync("app/1", "x")).Revision;

        Assert.Equal(1, Assert.Single(await client.Quotas.ListAsync()).Keys);
        Assert.True(await client.Maintenance.UsageAsync() is { Total.Keys: 1, NearestLimit.IsNear: false });
        BackupStatus backup = await BackupAsync(client.WithPrefix("app/"), backup => backup.State == HealthState.Well && backup.ArchivedRevision == revision);
        Assert.Equal(("solo", "/archive"), (backup.Writer, backup.Place));
        Assert.InRange(backup.ArchivedUpTo!.Value, backup.RestorableFrom!.Value, DateTimeOffset.UtcNow);
        await StatusAsync(client, static status => status.State == HealthState.Well);
    }

    /// <param name="advertised">What all members advertise; null for an address of its own each.</param>
    [Theory]
    [InlineData(null)]
    [InlineData("http://192.0.2.1:2379")]
    [InlineData("https://localhost:2379")]
    [InlineData("")]
    public async Task A_member_of_a_cluster_says_that_it_cannot_ask_the_others(string? advertised)
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(new TenetTestClusterOptions
        {
            Configure = options => WithArchive(advertised is null
                ? options
                : options with { Member = options.Member with { AdvertiseClientUrls = advertised.Length > 0 ? [advertised] : [] } }),
        });
        int leader = await cluster.WaitForLeaderAsync();
        await using TenetClient atLeader = cluster[leader].CreateClient();
        await using TenetClient atFollower = cluster[(leader + 1) % 3].CreateClient();
        await atFollower.Quotas.SetAsync("app/", keysMax: 10);
        await atFollower.Kv.PutAsync("app/1", "x");
        Assert.Equal(10, Assert.Single(await atLeader.Quotas.ListAsync()).KeysMax);
        Assert.Equal(1, (await atFollower.Maintenance.UsageAsync()).Total.Keys);

        BackupStatus written = await BackupAsync(atLeader, static backup => backup is { RestoreTestedAt: not null, ArchivedRevision: > 1 });
        Assert.Equal((HealthState.Unknown, $"n{leader + 1}", 2), (written.State, written.Writer, written.Problems.Count));
        Assert.All(written.Problems, static problem => Assert.EndsWith("reaches no other member", problem, StringComparison.Ordinal));
        BackupStatus unseen = await atFollower.Maintenance.BackupStatusAsync();
        Assert.Equal((HealthState.Unknown, null), (unseen.State, unseen.Writer));
        Assert.Contains("Ask in the leader's process", unseen.Summary, StringComparison.Ordinal);

        foreach ((TenetClient client, int own) in new[] { (atLeader, leader), (atFollower, (leader + 1) % 3) })
        {
            ClusterStatus status = await client.Cluster.StatusAsync();
            ClusterFinding doubt = Assert.Single(status.Findings, static finding => finding.Level != FindingLevel.Info);
            Assert.Equal((HealthState.Unknown, "cannot-tell"), (status.State, doubt.Code));
            Assert.Equal(Enumerable.Range(0, 3).Except([own]).Select(static index => $"n{index + 1}"), doubt.Members);
            Assert.EndsWith("reaches no other member.", doubt.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_member_of_a_cluster_reports_what_it_sees_itself()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync();
        int own = await cluster.WaitForLeaderAsync();
        await using TenetClient client = cluster[own].CreateClient();
        cluster.Kill((own + 1) % 3);
        Assert.NotEqual(HealthState.Well, (await client.Cluster.StatusAsync()).State);
        cluster.Kill((own + 2) % 3);
        ClusterStatus status = await StatusAsync(client, static status => status.State == HealthState.Impaired);
        Assert.Equal(("no-leader", FindingLevel.Critical), (status.Findings[0].Code, status.Findings[0].Level));
        Assert.Equal([$"n{own + 1}"], status.Findings[0].Members);
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_follower_reports_a_peer_that_stays_down()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync();
        int leader = await cluster.WaitForLeaderAsync();
        await using TenetClient client = cluster[(leader + 1) % 3].CreateClient();
        cluster.Kill((leader + 2) % 3);
        ClusterStatus status = await StatusAsync(client, static status => status.State == HealthState.Impaired);
        Assert.Equal(("peer-unreachable", $"n{((leader + 2) % 3) + 1}"), (status.Findings[0].Code, status.Findings[0].Members[0]));
    }

    [Fact]
    public async Task A_client_of_all_members_judges_the_whole_cluster()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(new TenetTestClusterOptions { Configure = WithArchive });
        await using TenetClient client = cluster.CreateClient();
        int leader = await cluster.WaitForLeaderAsync();
        Assert.Equal($"n{leader + 1}", (await BackupAsync(client, static backup => backup.State == HealthState.Well)).Writer);
        Assert.Equal("All 3 members answer and keep up with the leader.", (await StatusAsync(client, static status => status.State == HealthState.Well)).Summary);

        int down = (leader + 1) % 3;
        cluster.Kill(down);
        ClusterStatus status = await client.Cluster.StatusAsync();
        Assert.Equal((HealthState.Impaired, "member-silent"), (status.State, status.Findings[0].Code));
        Assert.Equal([$"n{down + 1}"], status.Findings[0].Members);
    }

    [Fact]
    public async Task Usage_says_that_a_full_member_refuses_writes()
    {
        TenetOptions options = TenetOptions.InMemory();
        await using TenetMember member = await TenetMember.StartAsync(options with { Member = options.Member with { QuotaBackendBytes = 1 << 20 } });
        await using TenetClient client = member.CreateClient();
        await Assert.ThrowsAsync<NoSpaceException>(async () =>
        {
            for (int key = 0; key < 1_000; key++)
                await client.Kv.PutAsync($"big/{key}", new byte[50_000]);
        });
        UsageLimit limit = (await client.Maintenance.UsageAsync("small/")).NearestLimit!;
        Assert.Equal(("quota", 1 << 20, true), (limit.Name, limit.BytesMax, limit.RefusesWrites));
    }

    private static Task<ClusterStatus> StatusAsync(TenetClient client, Predicate<ClusterStatus> isWanted) => UntilAsync(() => client.Cluster.StatusAsync(), isWanted);

    private static Task<BackupStatus> BackupAsync(TenetClient client, Predicate<BackupStatus> isWanted) => UntilAsync(() => client.Maintenance.BackupStatusAsync(), isWanted);

    private static Task<T> UntilAsync<T>(Func<Task<T>> ask, Predicate<T> isWanted)
        where T : class
        => Eventually.GetAsync("the wanted answer comes", async complaint => await ask() is var answer && (isWanted(answer) || complaint.Note($"{answer}")) ? answer : null);

    private TenetOptions WithArchive(TenetOptions options) => options with { Archive = _archive, Member = options.Member with { ArchiveInterval = TimeSpan.FromMilliseconds(200) } };
}
