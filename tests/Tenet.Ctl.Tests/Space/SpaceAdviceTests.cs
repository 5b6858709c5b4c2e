using System.Text.Json;
using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Ctl.Space;
using Tenet.Offline.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Apply;

namespace Tenet.Ctl.Tests.Space;

/// <summary>An operator follows the printed commands.</summary>
public sealed class SpaceAdviceTests
{
    private const int Settings = 40;

    [Theory]
    [InlineData(QuotaMode.File)]
    [InlineData(QuotaMode.InUse)]
    public async Task History_is_compacted_and_no_key_is_deleted(QuotaMode mode)
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync(mode);
        await member.PutAsync("/config/a", 10);
        await member.FloodAsync(static i => $"/status/{i % 3}");

        string text = await member.RunAsync("usage", "/config/");
        string[] commands = Assert.Single(await RemediesAsync(member));
        await SpaceSubject.FollowAsync(commands);

        Assert.Matches(@"\n +\d\.\d MB  a compaction", text);
        Assert.EndsWith(string.Concat(commands.Select(static command => $"  {command}\n")), text);
        Assert.Equal(mode == QuotaMode.File, commands.Any(static command => command.EndsWith(" defrag", StringComparison.Ordinal)));
        Assert.Equal(4, await KeysAfterRecoveryAsync(member));
    }

    [Theory]
    [InlineData("/registry/events/")]
    [InlineData("-it's $(a) `flood` *;/")]
    [InlineData("\e[2J\n\\é/")]
    public async Task A_flood_is_deleted_and_nothing_else(string prefix)
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        foreach (string key in (string[])["/registry/pods/a", "/calico/b", prefix[..^1]])
            await member.PutAsync(key, 10);
        await PutSettingsAsync(member);
        await member.FloodAsync(i => $"{prefix}{i}");

        string[] commands = (await RemediesAsync(member))[^1];
        await SpaceSubject.FollowAsync(commands);

        Assert.EndsWith(" alarm disarm", commands[^1]);
        Assert.Equal(3 + Settings, await KeysAfterRecoveryAsync(member));
    }

    [Theory]
    [InlineData("/shop/", "plain", "has nearly all keys")]
    [InlineData("/tenant-7/", "k8s\0", "only with kubectl")]
    public async Task Data_that_fills_the_database_evenly_gets_a_larger_quota_and_no_deletion(string root, string value, string reason)
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        await member.PutAsync("compact_rev_key", 1);
        await member.PutAsync($"{root}kind0/!", System.Text.Encoding.UTF8.GetBytes(value));
        await member.FloodAsync(i => $"{root}kind{i % 6}/{i}");

        string text = await member.RunAsync("usage");

        Assert.DoesNotContain(" del ", text);
        Assert.Matches($@"(?s)keys with the prefix {root}kind0/\n.*--quota-backend-bytes=\d+.*{reason}", text);
    }

    [Theory]
    [InlineData("/registry/", 5, false)]
    [InlineData("/reg", 5, false)]
    [InlineData("/registry/secrets/", 1, false)]
    [InlineData("/registry/pods/events/", 1, false)]
    [InlineData("/registry/events.example.com/", 1, false)]
    [InlineData("/kubernetes.io/secrets/", 1, false)]
    [InlineData("/registry/events/", 9, true)]
    [InlineData("/registry/events/team/", 1, true)]
    [InlineData("/jobs/", 9, false)]
    [InlineData("/jobs/", 8, true)]
    public void A_deletion_is_printed_only_for_events_or_a_part_of_other_keys(string prefix, int keysOfTen, bool isPrinted)
    {
        SpaceResponse space = Full(prefix);
        space.Bulk.Keys = keysOfTen;

        Assert.Equal(isPrinted, Advise(space).Remedies.SelectMany(static remedy => remedy.Commands).Any(static command => command.Contains(" del ", StringComparison.Ordinal)));
    }

    [RealEtcdFact]
    public async Task For_etcd_the_harmless_commands_come_first_and_both_remedies_work()
    {
        await using SpaceSubject etcd = SpaceSubject.Etcd();
        await etcd.FloodAsync(static i => $"/status/{i % 3}");
        await SpaceSubject.FollowAsync(Assert.Single(await RemediesAsync(etcd)));
        Assert.Equal(3, await KeysAfterRecoveryAsync(etcd));

        await PutSettingsAsync(etcd);
        await etcd.FloodAsync(static i => $"/flood/{i}");
        string[][] remedies = await RemediesAsync(etcd);
        Assert.Contains("Run usage without a prefix", await etcd.RunAsync("usage", "/status/"));
        await SpaceSubject.FollowAsync(remedies[1]);

        Assert.DoesNotContain(remedies[0], static command => command.Contains(" del ", StringComparison.Ordinal));
        Assert.Equal(4 + Settings, await KeysAfterRecoveryAsync(etcd));
    }

    [Fact]
    public void Near_the_quota_all_members_are_defragmented_and_no_alarm_is_disarmed()
    {
        SpaceResponse space = Full(bulk: "/a/");
        (space.HasNoSpaceAlarm, space.DatabaseBytesInUse, space.Total.LiveBytes) = (false, 100_000, 90_000);

        Assert.True(SpaceAdvisor.IsNeeded(space));
        Assert.Equal(["tenetctl --command-timeout=10m defrag --cluster"], Assert.Single(Advise(space).Remedies).Commands);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("/a\0b/")]
    public void No_deletion_is_proposed_without_a_prefix_that_a_command_can_name(string? bulk)
    {
        SpaceRemedy remedy = Assert.Single(Advise(Full(bulk)).Remedies);

        Assert.Contains("Delete the keys that are not needed", remedy.Text);
        Assert.Equal(["tenetctl --command-timeout=10m compaction --physical now", "tenetctl --command-timeout=10m defrag --cluster", "tenetctl alarm disarm"], remedy.Commands);
    }

    [Fact]
    public void With_upkeep_the_alarm_of_another_member_still_gets_its_commands()
    {
        SpaceResponse space = Full(bulk: "/a/");
        (space.HasUpkeep, space.IsQuotaForBytesInUse, space.Total.LiveBytes, space.DatabaseBytesInUse) = (true, true, 1_000, 30_000);

        Assert.Equal(["tenetctl --command-timeout=10m defrag --cluster", "tenetctl alarm disarm"], Advise(space).Remedies.SelectMany(static remedy => remedy.Commands));
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(750_000, "tenetctl del --in-parts --prefix /a/")]
    public void With_upkeep_no_chore_is_left_to_a_person(long live, params string[] expected)
    {
        SpaceResponse space = Full(bulk: "/a/");
        (space.HasUpkeep, space.IsQuotaForBytesInUse, space.Total.LiveBytes, space.Total.HistoryBytes) = (true, true, live, 900_000 - live);

        Assert.Equal(expected, Advise(space).Remedies.SelectMany(static remedy => remedy.Commands));
    }

    /// <summary>Enough other keys that a flood is not nearly all.</summary>
    private static async Task PutSettingsAsync(SpaceSubject member) => await Task.WhenAll(Enumerable.Range(0, Settings).Select(i => member.PutAsync($"/settings/{i}", 10)));

    private static SpaceResponse Full(string? bulk) => new()
    {
        Header = new() { Revision = 9 },
        Total = new() { Keys = 10, LiveBytes = 900_000 },
        Bulk = bulk is null ? null : new() { Name = ByteString.CopyFromUtf8(bulk), Keys = 5, LiveBytes = 800_000 },
        DatabaseBytes = 990_000,
        DatabaseBytesInUse = 990_000,
        QuotaBytes = 1_000_000,
        HasNoSpaceAlarm = true,
    };

    private static SpaceAdvice Advise(SpaceResponse space) =>
        new SpaceAdvisor(new(NoFlags(), endpoint: null), space, knowsHistory: true, members: 3, ByteString.Empty).Advise();

    private static GlobalFlags NoFlags() => new(new Command("test", "").Flags, static () => throw new InvalidOperationException());

    private static async Task<string[][]> RemediesAsync(SpaceSubject member) =>
    [
        .. (await member.UsageAsync()).GetProperty("remedies").EnumerateArray()
            .Select(static remedy => remedy.GetProperty("commands").EnumerateArray().Select(static command => command.GetString()!).ToArray()),
    ];

    /// <summary>Checks that there is space and no advice, and that a large write is accepted.</summary>
    private static async Task<int> KeysAfterRecoveryAsync(SpaceSubject member)
    {
        // Freed pages count as used until the next commit.
        await Eventually.TrueAsync("pages are free", async _ => (await member.UsageAsync()).GetProperty("database").GetProperty("bytes_in_use").GetInt64() < 500_000);
        JsonElement usage = await member.UsageAsync();
        Assert.Empty(usage.GetProperty("remedies").EnumerateArray());
        await member.PutAsync("written", 1_000_000);
        await member.PutAsync("written", 1);
        Assert.Equal("", await member.RunAsync("alarm", "list"));
        return usage.GetProperty("total").GetProperty("keys").GetInt32();
    }
}
