using Tenet.Client.Tests.Servers;

namespace Tenet.Client.Tests;

/// <summary>Status, usage, quotas and backup status over a socket, at one member of Tenet or etcd.</summary>
public sealed class SpaceAndStatusTests
{
    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_member_is_well_until_it_stops(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient client = server.Client();
        ClusterStatus status = await client.Cluster.StatusAsync();
        Assert.Equal((HealthState.Well, "The only member answers and leads."), (status.State, status.Summary));
        Assert.Equal(kind == ServerKind.Etcd, status.Findings.Any(static finding => finding is { Code: "no-report", Level: FindingLevel.Info }));

        await server.StopAsync();
        status = await client.Cluster.StatusAsync();
        Assert.Equal((HealthState.Unknown, "cannot-tell"), (status.State, Assert.Single(status.Findings).Code));

        await using TenetClient hasty = server.Client(static options => options.CallTimeout = TimeSpan.FromMilliseconds(100));
        await Assert.ThrowsAsync<UnavailableException>(() => hasty.Maintenance.BackupStatusAsync());
        await Assert.ThrowsAsync<UnavailableException>(() => hasty.Maintenance.UsageAsync());
        await Assert.ThrowsAsync<UnavailableException>(() => hasty.Quotas.ListAsync());

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.Cluster.StatusAsync(new CancellationToken(canceled: true)));
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ClientDisposedException>(() => client.Cluster.StatusAsync());
        await Assert.ThrowsAsync<ClientDisposedException>(() => client.Maintenance.BackupStatusAsync());
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Usage_names_the_largest_prefixes_and_a_view_sees_only_its_own(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient client = server.Client();
        long revision = 0;
        foreach ((string key, int bytes) in new[] { ("app/a/1", 100), ("app/a/1", 100), ("app/a/2", 100), ("app/b/1", 5_000), ("app/c", 1), ("apple/1", 20_000) })
            revision = (await client.Kv.PutAsync(key, new byte[bytes])).Revision;

        SpaceUsage all = await client.Maintenance.UsageAsync();
        Assert.Equal((revision, "", 5), (all.Revision, all.Total.PrefixText, all.Total.Keys));
        Assert.Equal(["apple/", "app/"], all.Prefixes.Select(static one => one.PrefixText));
        Assert.InRange(all.Prefixes[0].Bytes, 20_000, 20_100);
        Assert.Equal("apple/", Assert.Single((await client.Maintenance.UsageAsync(limit: 1)).Prefixes).PrefixText);

        TenetClient view = client.WithPrefix("app/");
        SpaceUsage own = await view.Maintenance.UsageAsync();
        Assert.Equal(("", 4), (own.Total.PrefixText, own.Total.Keys));
        Assert.Equal([("b/", false, 1), ("a/", false, 2), ("c", true, 1)], own.Prefixes.Select(static one => (one.PrefixText, one.IsKey, one.Keys)));
        Assert.Equal(["a/1", "a/2"], (await view.Maintenance.UsageAsync("a/")).Prefixes.Select(static one => one.PrefixText).Order());
        Assert.Equal("none/: 0 keys, 0 bytes", (await view.Maintenance.UsageAsync("none/")).Total.ToString());

        PrefixUsage rewritten = own.Prefixes[1];
        Assert.Equal(kind == ServerKind.Tenet ? 3 : null, rewritten.Writes);
        Assert.Equal(kind == ServerKind.Tenet, rewritten.HistoryBytes > 100);
        Assert.Equal(kind == ServerKind.Tenet, own.NearestLimit is { IsNear: false, RefusesWrites: false, Bytes: > 0, BytesMax: > 0 });

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => client.Maintenance.UsageAsync(limit: 1_001));
        await Assert.ThrowsAsync<ArgumentException>(() => view.Maintenance.UsageAsync(new string('x', 1_021)));
    }

    [Fact]
    public async Task A_quota_is_set_filled_reported_and_deleted()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client();
        await client.Kv.PutAsync("jobs/1", "x");
        QuotaStatus set = await client.Quotas.SetAsync("jobs/", keysMax: 2);
        Assert.Equal(("jobs/", 2, null, 1), (set.PrefixText, set.KeysMax, set.BytesMax, set.Keys));
        Assert.Equal((await client.Maintenance.UsageAsync("jobs/")).Total.Bytes, set.Bytes);

        await client.Kv.PutAsync("jobs/2", "x");
        await Assert.ThrowsAsync<NoSpaceException>(() => client.Kv.PutAsync("jobs/3", "x"));
        ClusterStatus status = await client.Cluster.StatusAsync();
        ClusterFinding full = status.Findings[0];
        Assert.Equal((HealthState.Impaired, "prefix-full", FindingLevel.Critical), (status.State, full.Code, full.Level));
        Assert.Empty(full.Members);
        Assert.StartsWith("jobs/ has 2 keys", full.Text, StringComparison.Ordinal);
        Assert.Contains("tenetctl quota set jobs/", full.Remedy, StringComparison.Ordinal);

        await client.Quotas.SetAsync("jobs/", bytesMax: 1_000);
        QuotaStatus replaced = Assert.Single(await client.Quotas.ListAsync());
        Assert.Equal((null, 1_000, 2), (replaced.KeysMax, replaced.BytesMax, replaced.Keys));
        Assert.True(await client.Quotas.DeleteAsync("jobs/"));
        Assert.False(await client.Quotas.DeleteAsync("jobs/"));
        Assert.Empty(await client.Quotas.ListAsync());

        await Assert.ThrowsAsync<ArgumentException>(() => client.Quotas.SetAsync("jobs/"));
        await Assert.ThrowsAsync<ArgumentException>(() => client.Quotas.SetAsync("", keysMax: 1));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => client.Quotas.SetAsync("jobs/", bytesMax: 0, keysMax: 1));
    }

    [Fact]
    public async Task A_view_has_its_own_quotas_and_names_no_other_prefix()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client();
        await using TenetClient view = server.Client(static options => options.Prefix = "team/app/");
        await client.Quotas.SetAsync("team/", keysMax: 100);
        await client.Kv.PutAsync("secret\n/1", "x");
        await client.Quotas.SetAsync("secret\n/", keysMax: 1);
        Assert.Equal("", (await view.Quotas.SetAsync("", keysMax: 10)).PrefixText);
        await view.Kv.PutAsync("jobs/1", "x");
        Assert.Equal("", (await view.WithPrefix("jobs/").Quotas.SetAsync("", keysMax: 1)).PrefixText);

        Assert.Equal(["", "jobs/"], (await view.Quotas.ListAsync()).Select(static quota => quota.PrefixText));
        Assert.Equal(["secret\n/", "team/", "team/app/", "team/app/jobs/"], (await client.Quotas.ListAsync()).Select(static quota => quota.PrefixText));
        Assert.Contains("team/app/jobs/ has 1 key", (await view.Cluster.StatusAsync()).ToString(), StringComparison.Ordinal);
        Assert.False(await view.Quotas.DeleteAsync("secret\n/"));
        Assert.True(await view.Quotas.DeleteAsync("jobs/"));

        ClusterStatus status = await view.Cluster.StatusAsync();
        Assert.Equal((HealthState.Impaired, "prefix-full"), (status.State, status.Findings[0].Code));
        Assert.DoesNotContain("secret", status.ToString(), StringComparison.Ordinal);
        Assert.Contains(@"secret\n/ has 1 key", (await client.Cluster.StatusAsync()).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [OnEtcd]
    public async Task What_etcd_lacks_is_refused_by_type(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient client = server.Client();
        Func<Task>[] calls =
            [() => client.Quotas.SetAsync("a/", keysMax: 1), () => client.Quotas.DeleteAsync("a/"), () => client.Quotas.ListAsync(), () => client.Maintenance.BackupStatusAsync()];
        foreach (Func<Task> call in calls)
            Assert.Contains("it is etcd, an older Tenet or a gRPC proxy", (await Assert.ThrowsAsync<UnsupportedException>(call)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_token_that_has_ended_is_replaced_and_a_wrong_password_is_refused(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient root = server.ClientOf("root");
        Assert.Equal(HealthState.Well, (await root.Cluster.StatusAsync()).State);
        await server.EnableUsersAsync("app/");
        Assert.Equal(HealthState.Well, (await root.Cluster.StatusAsync()).State);

        // This ends all of the user's tokens.
        await root.Auth.ChangePasswordAsync("root", "root");
        Assert.Equal(HealthState.Well, (await root.Cluster.StatusAsync()).State);

        await using TenetClient wrong = server.Client(static options => (options.User, options.Password) = ("root", "wrong"));
        await Assert.ThrowsAsync<AccessDeniedException>(() => wrong.Cluster.StatusAsync());
        await using TenetClient nobody = server.Client();
        Assert.Equal(HealthState.Unknown, (await nobody.Cluster.StatusAsync()).State);
    }

    [Fact]
    public async Task A_user_who_is_not_root_gets_the_state_and_the_own_keys()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await server.EnableUsersAsync("app/");
        await using TenetClient root = server.ClientOf("root");
        await using TenetClient app = server.ClientOf("app");
        await root.Kv.PutAsync("other/1", "x");
        await app.Kv.PutAsync("app/1", "x");

        Assert.Equal(HealthState.Well, (await app.Cluster.StatusAsync()).State);
        SpaceUsage usage = await app.Maintenance.UsageAsync();
        Assert.Equal(("app/", 1, null), (usage.Total.PrefixText, usage.Total.Keys, usage.NearestLimit));
        await Assert.ThrowsAsync<AccessDeniedException>(() => app.Quotas.SetAsync("app/", keysMax: 1));
        await Assert.ThrowsAsync<AccessDeniedException>(() => app.Maintenance.BackupStatusAsync());

        BackupStatus backup = await root.Maintenance.BackupStatusAsync();
        Assert.Equal((HealthState.Impaired, null, null), (backup.State, backup.Writer, backup.Place));
        Assert.StartsWith("no archive is configured", backup.Summary, StringComparison.Ordinal);
    }
}
