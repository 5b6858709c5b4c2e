using System.Text.Json;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Tenet.Client;
using Tenet.Orleans.Tests.Servers;

namespace Tenet.Orleans.Tests;

/// <summary>A silo with the first release of the package shares the table. It reads and writes only rows and the version.</summary>
[Collection(SharedServersCollection.Name)]
public sealed class FirstReleaseTests(SharedServers servers)
{
    private const string Rows = "orleans/shop/membership/prod/";
    private const string OldKey = Rows + "10.0.0.5:11111@157";
    private const string OldRow = """
        {"SiloAddress":"10.0.0.5:11111@157","Status":"Active","SuspectTimes":[{"Item1":"10.0.0.6:11111@158","Item2":"2026-03-01T12:00:10Z"}],"ProxyPort":30000,"HostName":"host","SiloName":"old","RoleName":"shop","UpdateZone":0,"FaultZone":0,"StartTime":"2026-03-01T12:00:00Z","IAmAliveTime":"2026-03-01T12:00:30Z"}
        """;

    private static readonly DateTime s_start = new(2026, 3, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task Its_row_is_read_and_written_back_unchanged_across_its_heartbeat()
    {
        await using TenetClient root = await servers.ClientAsync(ServerKind.Tenet);
        TenetClient client = root.WithPrefix($"{Guid.NewGuid()}/");
        TenetMembershipTable table = await TableAsync(client);
        MembershipTableData read = await table.ReadAll();
        (MembershipEntry old, string etag) = Assert.Single(read.Members);
        Assert.Equal((2, SiloStatus.Active, s_start.AddSeconds(30)), (read.Version.Version, old.Status, old.IAmAliveTime));

        await client.Kv.PutAsync(OldKey, OldRow.Replace("12:00:30", "12:01:00", StringComparison.Ordinal));

        Assert.Equal(s_start.AddMinutes(1), (await table.ReadAll()).Members[0].Item1.IAmAliveTime);
        Assert.True(await table.UpdateRow(old, etag, read.Version.Next()));
        Assert.Equal(OldRow, (await client.Kv.GetAsync(OldKey))!.ValueText);
    }

    [Theory]
    [InlineData("Joining", 5)]
    [InlineData("Active", 5)]
    [InlineData("Dead", 0)]
    public async Task It_finds_the_heartbeats_of_others_in_their_rows_while_it_lives(string status, int minutes)
    {
        await using TenetClient root = await servers.ClientAsync(ServerKind.Tenet);
        TenetClient client = root.WithPrefix($"{Guid.NewGuid()}/");
        TenetMembershipTable table = await TableAsync(client, status);
        MembershipEntry silo = new() { SiloAddress = SiloAddress.FromParsableString("10.0.0.7:11111@159"), Status = SiloStatus.Active, IAmAliveTime = s_start };
        await table.InsertRow(silo, (await table.ReadAll()).Version.Next());
        MembershipTableData read = await table.ReadRow(silo.SiloAddress);

        await table.UpdateIAmAlive(new MembershipEntry { SiloAddress = silo.SiloAddress, IAmAliveTime = s_start.AddMinutes(5) });

        RangeResult seen = await client.Kv.RangeAsync(KeyRange.Prefix(Rows));
        Assert.Equal([OldKey, Rows + "10.0.0.7:11111@159", Rows + "version"], seen.Items.Select(static item => item.KeyText));
        JsonElement row = JsonElement.Parse(seen.Items[1].ValueText);
        Assert.Equal(("Active", s_start.AddMinutes(minutes)), (row.GetProperty("Status").GetString(), row.GetProperty("IAmAliveTime").GetDateTime()));
        Assert.True(await table.UpdateRow(silo, read.Members[0].Item2, read.Version.Next()));
    }

    private static async Task<TenetMembershipTable> TableAsync(TenetClient client, string status = "Active")
    {
        await client.Kv.PutAsync(OldKey, OldRow.Replace("Active", status, StringComparison.Ordinal));
        await client.Kv.PutAsync(Rows + "version", "2");
        return new TenetMembershipTable(client, Options.Create(new ClusterOptions { ServiceId = "shop", ClusterId = "prod" }));
    }
}
