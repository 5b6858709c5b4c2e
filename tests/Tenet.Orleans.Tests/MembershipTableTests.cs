using System.Globalization;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Tenet.Client;
using Tenet.Orleans.Tests.Servers;

namespace Tenet.Orleans.Tests;

[Collection(SharedServersCollection.Name)]
public sealed class MembershipTableTests(SharedServers servers)
{
    private static int s_generation;

    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task A_silo_is_inserted_once_and_only_with_the_version_that_was_read(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetMembershipTable table = Table(client);
        await table.InitializeMembershipTable(true);
        MembershipTableData empty = await table.ReadAll();
        Assert.Empty(empty.Members);
        Assert.Equal(0, empty.Version.Version);
        MembershipEntry silo = Silo(SiloStatus.Joining);

        Assert.True(await table.InsertRow(silo, empty.Version.Next()));

        MembershipTableData read = await table.ReadAll();
        Assert.Equal(1, read.Version.Version);
        Assert.NotEqual(empty.Version.VersionEtag, read.Version.VersionEtag);
        Assert.Equal(silo.ToFullString(), Assert.Single(read.Members).Item1.ToFullString());
        Assert.False(await table.InsertRow(Silo(SiloStatus.Joining), empty.Version.Next()), "another silo with an old version");
        Assert.False(await table.InsertRow(silo, read.Version.Next()), "the same silo again");
        MembershipTableData row = await table.ReadRow(silo.SiloAddress);
        Assert.Equal(read.Version, row.Version);
        Assert.Equal(read.Members[0].Item2, Assert.Single(row.Members).Item2);
        Assert.Empty((await table.ReadRow(Silo(SiloStatus.Active).SiloAddress)).Members);
    }

    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task A_silo_is_updated_only_with_its_etag_and_the_version_that_were_read(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetMembershipTable table = Table(client);
        MembershipEntry silo = Silo(SiloStatus.Joining);
        Assert.True(await table.InsertRow(silo, (await table.ReadAll()).Version.Next()));
        MembershipTableData before = await table.ReadAll();
        string etag = before.Members[0].Item2;
        silo.Status = SiloStatus.Dead;
        silo.AddSuspector(Silo(SiloStatus.Active).SiloAddress, DateTime.UtcNow);

        Assert.True(await table.UpdateRow(silo, etag, before.Version.Next()));

        MembershipTableData after = await table.ReadAll();
        Assert.Equal(2, after.Version.Version);
        Assert.Equal(silo.ToFullString(), after.Members[0].Item1.ToFullString());
        Assert.False(await table.UpdateRow(silo, after.Members[0].Item2, before.Version.Next()), "an old version");
        Assert.False(await table.UpdateRow(silo, etag, after.Version.Next()), "an old etag");
        Assert.False(await table.UpdateRow(silo, "none", after.Version.Next()), "an etag that never was one");
        Assert.False(await table.UpdateRow(Silo(SiloStatus.Dead), etag, after.Version.Next()), "a silo that is not there");
        Assert.Equal(after.Version, (await table.ReadAll()).Version);
    }

    [Fact]
    public async Task Of_several_changes_at_a_time_each_is_made_once()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        TenetMembershipTable table = Table(client);
        MembershipEntry silo = Silo(SiloStatus.Active);
        TableVersion first = (await table.ReadAll()).Version.Next();
        bool[] inserted = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => table.InsertRow(silo, first)));
        Assert.Single(inserted, static succeeded => succeeded);

        await Task.WhenAll(Enumerable.Range(0, 10).Select(async _ =>
        {
            MembershipTableData read;
            do
                read = await table.ReadAll();
            while (!await table.UpdateRow(read.Members[0].Item1, read.Members[0].Item2, read.Version.Next()));
        }));

        Assert.Equal(11, (await table.ReadAll()).Version.Version);
    }

    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task UpdateIAmAlive_changes_only_the_timestamp(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetMembershipTable table = Table(client);
        MembershipEntry silo = Silo(SiloStatus.Active);
        await table.InsertRow(silo, (await table.ReadAll()).Version.Next());
        TableVersion version = (await table.ReadAll()).Version;
        silo.IAmAliveTime = silo.IAmAliveTime.AddSeconds(30);

        await table.UpdateIAmAlive(new MembershipEntry { SiloAddress = silo.SiloAddress, IAmAliveTime = silo.IAmAliveTime });

        MembershipTableData read = await table.ReadAll();
        Assert.Equal(version, read.Version);
        Assert.Equal(silo.ToFullString(), read.Members[0].Item1.ToFullString());
        MembershipEntry unknown = Silo(SiloStatus.Active);
        OrleansException missing = await Assert.ThrowsAsync<OrleansException>(() => table.UpdateIAmAlive(unknown));
        Assert.Contains(unknown.SiloAddress.ToParsableString(), missing.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task Old_silos_are_cleaned_up_only_if_they_are_dead(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetMembershipTable table = Table(client);
        DateTime old = DateTime.UtcNow.AddDays(-10);
        MembershipEntry[] silos =
        [
            .. Enum.GetValues<SiloStatus>().Select(status => Silo(status, old)),
            // More than etcd accepts in one transaction.
            .. Enumerable.Range(0, kind == ServerKind.Etcd ? 130 : 0).Select(_ => Silo(SiloStatus.Dead, old)),
            Silo(SiloStatus.Dead),
        ];
        TableVersion version = (await table.ReadAll()).Version;
        foreach (MembershipEntry silo in silos)
        {
            Assert.True(await table.InsertRow(silo, version.Next()));
            version = (await table.ReadRow(silo.SiloAddress)).Version;
        }

        await table.CleanupDefunctSiloEntries(DateTimeOffset.UtcNow.AddDays(-7));

        MembershipTableData left = await table.ReadAll();
        Assert.Equal(Enum.GetValues<SiloStatus>(), left.Members.Select(static member => member.Item1.Status).Order());
        Assert.NotNull(left.TryGet(silos[^1].SiloAddress));
        Assert.Equal(version, left.Version);
    }

    [Fact]
    public async Task A_dead_silo_is_kept_until_its_last_vote_and_heartbeat_are_old()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        string service = Guid.NewGuid().ToString("N");
        TenetMembershipTable table = Table(client, service);
        DateTime now = DateTime.UtcNow;
        MembershipEntry voted = Silo(SiloStatus.Dead, now.AddDays(-10)), beating = Silo(SiloStatus.Dead, now.AddDays(-10));
        voted.AddSuspector(beating.SiloAddress, now);
        await table.InsertRow(voted, (await table.ReadAll()).Version.Next());
        await table.InsertRow(beating, (await table.ReadAll()).Version.Next());
        await table.UpdateIAmAlive(new MembershipEntry { SiloAddress = beating.SiloAddress, IAmAliveTime = now });

        await table.CleanupDefunctSiloEntries(now);
        MembershipTableData kept = await table.ReadAll();
        Assert.Equal(2, kept.Members.Count);

        await table.CleanupDefunctSiloEntries(now.AddTicks(1));
        Assert.False(await table.UpdateRow(voted, kept.TryGet(voted.SiloAddress)!.Item2, kept.Version.Next()), "a row that was removed");
        await Assert.ThrowsAsync<OrleansException>(() => table.UpdateIAmAlive(beating));
        Assert.EndsWith("/version", Assert.Single((await client.Kv.RangeAsync(KeyRange.Prefix($"orleans/{service}/"))).Items).KeyText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task A_heartbeat_leaves_the_etags_of_an_earlier_read_usable(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetMembershipTable table = Table(client);
        MembershipEntry silo = Silo(SiloStatus.Active);
        await table.InsertRow(silo, (await table.ReadAll()).Version.Next());
        MembershipTableData read = await table.ReadAll();
        silo.IAmAliveTime = silo.IAmAliveTime.AddSeconds(30);

        await table.UpdateIAmAlive(silo);

        Assert.True(await table.UpdateRow(read.Members[0].Item1, read.Members[0].Item2, read.Version.Next()));
        Assert.Equal(silo.IAmAliveTime, (await table.ReadAll()).Members[0].Item1.IAmAliveTime);
    }

    [Fact]
    public async Task Clients_are_told_of_active_silos_with_a_gateway()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        TenetMembershipTable table = Table(client);
        MembershipEntry active = Silo(SiloStatus.Active), closed = Silo(SiloStatus.Active);
        closed.ProxyPort = 0;
        foreach (MembershipEntry silo in new[] { Silo(SiloStatus.Joining), active, closed, Silo(SiloStatus.Dead) })
            Assert.True(await table.InsertRow(silo, (await table.ReadAll()).Version.Next()));

        IList<Uri> gateways = await new TenetGatewayListProvider(table, Options.Create(new GatewayOptions())).GetGateways();

        Assert.Equal($"gwy.tcp://10.0.0.7:30000/{active.SiloAddress.Generation}", Assert.Single(gateways).ToString());
    }

    [Fact]
    public async Task Clusters_whose_names_have_slashes_do_not_mix()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        string service = Guid.NewGuid().ToString("N");
        TenetMembershipTable one = Table(client, $"{service}/a", "b"), other = Table(client, service, "a/b"), third = Table(client, service, "a");
        await one.InsertRow(Silo(SiloStatus.Active), (await one.ReadAll()).Version.Next());
        await third.InsertRow(Silo(SiloStatus.Active), (await third.ReadAll()).Version.Next());

        Assert.Empty((await other.ReadAll()).Members);
        await third.DeleteMembershipTableEntries("a");
        Assert.Empty((await third.ReadAll()).Members);
        Assert.Single((await one.ReadAll()).Members);
    }

    [Fact]
    public async Task The_keys_and_values_are_those_of_the_readme()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        string service = Guid.NewGuid().ToString("N");
        TenetMembershipTable table = Table(client, service, "prod");
        MembershipEntry silo = Silo(SiloStatus.Active);
        await table.InsertRow(silo, (await table.ReadAll()).Version.Next());

        RangeResult all = await client.Kv.RangeAsync(KeyRange.Prefix($"orleans/{service}/membership/"));

        Assert.Equal([$"orleans/{service}/membership/prod/10.0.0.7:11111@{silo.SiloAddress.Generation}", $"orleans/{service}/membership/prod/version"], all.Items.Select(static item => item.KeyText));
        Assert.StartsWith($$"""{"SiloAddress":"10.0.0.7:11111@{{silo.SiloAddress.Generation}}","Status":"Active","ProxyPort":30000,""", all.Items[0].ValueText, StringComparison.Ordinal);
        Assert.Equal("1", all.Items[1].ValueText);
        silo.IAmAliveTime = new DateTime(2026, 3, 1, 12, 0, 30, DateTimeKind.Utc);
        await table.UpdateIAmAlive(silo);
        Assert.Equal("\"2026-03-01T12:00:30Z\"", (await client.Kv.GetAsync($"orleans/{service}/heartbeats/prod/10.0.0.7:11111@{silo.SiloAddress.Generation}"))!.ValueText);
        await table.DeleteMembershipTableEntries("prod");
        Assert.Empty((await client.Kv.RangeAsync(KeyRange.Prefix($"orleans/{service}/"))).Items);
    }

    private static TenetMembershipTable Table(TenetClient client, string? service = null, string cluster = "test") =>
        new(client, Options.Create(new ClusterOptions { ServiceId = service ?? Guid.NewGuid().ToString("N"), ClusterId = cluster }));

    private static MembershipEntry Silo(SiloStatus status, DateTime? since = null)
    {
        int generation = Interlocked.Increment(ref s_generation);
        return new MembershipEntry
        {
            SiloAddress = SiloAddress.FromParsableString(string.Create(CultureInfo.InvariantCulture, $"10.0.0.7:11111@{generation}")),
            Status = status,
            ProxyPort = 30000,
            HostName = "host",
            SiloName = $"silo {generation}",
            StartTime = since ?? DateTime.UtcNow,
            IAmAliveTime = since ?? DateTime.UtcNow,
        };
    }
}
