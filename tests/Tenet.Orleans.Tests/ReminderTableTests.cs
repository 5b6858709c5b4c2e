using System.Globalization;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Tenet.Client;
using Tenet.Orleans.Tests.Servers;

namespace Tenet.Orleans.Tests;

[Collection(SharedServersCollection.Name)]
public sealed class ReminderTableTests(SharedServers servers)
{
    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task A_reminder_is_replaced_at_will_and_removed_only_with_its_etag(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetReminderTable table = Table(client);
        ReminderEntry reminder = Reminder("user/ann", "we/ekly \\ 100 %");

        string? first = await table.UpsertRow(reminder);

        ReminderEntry? read = await table.ReadRow(reminder.GrainId, reminder.ReminderName);
        Assert.NotNull(read);
        Assert.Equal((reminder.GrainId, reminder.ReminderName, reminder.StartAt, reminder.Period, first), (read.GrainId, read.ReminderName, read.StartAt, read.Period, read.ETag));
        read.Period = TimeSpan.FromHours(2);
        string? second = await table.UpsertRow(read);
        Assert.NotEqual(first, second);
        Assert.Equal(TimeSpan.FromHours(2), (await table.ReadRow(reminder.GrainId, reminder.ReminderName))?.Period);
        Assert.False(await table.RemoveRow(reminder.GrainId, reminder.ReminderName, first!), "an old etag");
        Assert.False(await table.RemoveRow(reminder.GrainId, "other", second!), "another name");
        Assert.True(await table.RemoveRow(reminder.GrainId, reminder.ReminderName, second!));
        Assert.False(await table.RemoveRow(reminder.GrainId, reminder.ReminderName, second!), "a reminder that is gone");
        Assert.Null(await table.ReadRow(reminder.GrainId, reminder.ReminderName));
    }

    [Fact]
    public async Task A_grain_finds_its_own_reminders()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        TenetReminderTable table = Table(client);
        foreach ((string grain, string name) in new[] { ("user/ann", "a"), ("user/ann", "b/c"), ("user/ann/b", "c"), ("user/bob", "a") })
            await table.UpsertRow(Reminder(grain, name));

        Assert.Equal(["a", "b/c"], (await table.ReadRows(GrainId.Parse("user/ann"))).Reminders.Select(static reminder => reminder.ReminderName));
        await table.TestOnlyClearTable();
        Assert.Empty((await table.ReadRows(0, 0)).Reminders);
    }

    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task A_range_of_hashes_excludes_its_begin_includes_its_end_and_wraps_around(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetReminderTable table = Table(client);
        await Task.WhenAll(Enumerable.Range(0, 60).Select(i => table.UpsertRow(Reminder(string.Create(CultureInfo.InvariantCulture, $"user/{i}"), "daily"))));
        uint[] hashes = [.. Enumerable.Range(0, 60).Select(static i => GrainId.Parse(string.Create(CultureInfo.InvariantCulture, $"user/{i}")).GetUniformHashCode()).Order()];

        async Task Covers(uint begin, uint end, IEnumerable<uint> expected) =>
            Assert.Equal(expected.Order(), (await table.ReadRows(begin, end)).Reminders.Select(static reminder => reminder.GrainId.GetUniformHashCode()).Order());

        await Covers(0, uint.MaxValue, hashes);
        await Covers(0, 0, hashes);
        await Covers(hashes[20], hashes[20], hashes);
        await Covers(hashes[10], hashes[20], hashes[11..21]);
        await Covers(hashes[20], hashes[10], [.. hashes[..11], .. hashes[21..]]);
        await Covers(hashes[^1], hashes[0] - 1, []);
        await Covers(hashes[20], hashes[20] + 1, []);
    }

    private static TenetReminderTable Table(TenetClient client) => new(client, Options.Create(new ClusterOptions { ServiceId = Guid.NewGuid().ToString("N") }));

    private static ReminderEntry Reminder(string grain, string name) =>
        new() { GrainId = GrainId.Parse(grain), ReminderName = name, StartAt = DateTime.UtcNow, Period = TimeSpan.FromMinutes(1) };
}
