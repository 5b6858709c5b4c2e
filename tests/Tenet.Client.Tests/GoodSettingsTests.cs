using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Primitives;
using Tenet.Client.Tests.Servers;
using Tenet.Extensions.Configuration;

namespace Tenet.Client.Tests;

/// <summary>What never becomes a setting: the keys of locks and of Data Protection, and a change that fails validation.</summary>
public sealed class GoodSettingsTests : IAsyncLifetime
{
    private readonly ConcurrentQueue<Exception> _failures = [];
    private readonly TemporaryDirectory _directory = new();
    private readonly List<IDisposable> _open = [];
    private TestServer _server = null!;
    private TenetClient _client = null!;
    private int _reloads;

    public async Task InitializeAsync()
    {
        _server = await TestServer.StartAsync(ServerKind.Tenet);
        _client = _server.Client();
    }

    public async Task DisposeAsync()
    {
        _open.ForEach(static one => one.Dispose());
        await _client.DisposeAsync();
        await _server.DisposeAsync();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(TenetValueFormat.Text, "app/A/B", "{0}")]
    [InlineData(TenetValueFormat.Json, "app/A", "{{\"B\": {0}}}")]
    [InlineData(TenetValueFormat.Yaml, "app/A", "B: {0}")]
    public async Task Locks_elections_and_protection_keys_stop_no_start_cause_no_reload_and_stay_out_of_the_cache(TenetValueFormat format, string key, string value)
    {
        await _client.Kv.PutAsync(key, string.Format(null, value, 1));
        List<IAsyncDisposable> held = await TakeAllKindsAsync("app/first");
        IConfigurationRoot settings = Load(options => (options.Format, options.CacheFile) = (format, _directory["cache"]));

        foreach (IAsyncDisposable one in held)
            await one.DisposeAsync();
        await TakeAllKindsAsync("app/second");

        // A setting with a lease is still a setting.
        await _client.Kv.PutAsync(key, string.Format(null, value, 2), new() { TimeToLive = TimeSpan.FromHours(1) });
        await Eventually.TrueAsync("the change is announced", () => settings["A:B"] == "2" && Volatile.Read(ref _reloads) > 0);
        Assert.Equal(1, _reloads);
        Assert.Equal(["A"], settings.GetChildren().Select(static section => section.Key));
        Assert.Equal([key], JsonNode.Parse(await File.ReadAllTextAsync(_directory["cache"]))!.AsObject().Select(static pair => pair.Key));
        Assert.Empty(_failures);
    }

    [Fact]
    public async Task A_change_that_fails_validation_is_reported_once_and_nothing_of_it_is_seen_or_cached()
    {
        await _client.Kv.PutAsync("app/Discount", "5");
        IConfigurationRoot settings = Load(Validated);

        await _client.Kv.Txn().Then(Operation.Put("app/Discount", "5%"), Operation.Put("app/Name", "shop")).CommitAsync();
        await Eventually.TrueAsync("it is reported", () => !_failures.IsEmpty);
        settings.Reload();

        Assert.Contains("Discount", Assert.Single(_failures).Message, StringComparison.Ordinal);
        Assert.Equal(("5", null), (settings["Discount"], settings["Name"]));
        File.Copy(_directory["cache"], _directory["copy"]);
        IConfigurationRoot restarted = Load(options => (options.Validate, options.CacheFile) = (Validate, _directory["copy"]));
        Assert.Equal(("5", null), (restarted["Discount"], restarted["Name"]));

        await _client.Kv.PutAsync("app/Discount", "7");
        await Eventually.TrueAsync("both follow", () => new[] { settings, restarted }.All(static one => one["Discount"] == "7" && one["Name"] == "shop"));
        Assert.Equal(2, _failures.Count);
    }

    [Fact]
    public async Task A_start_without_good_settings_fails_unless_they_are_optional()
    {
        await _client.Kv.PutAsync("app/Discount", "5%");
        Load(options => options.CacheFile = _directory["cache"]);

        Assert.Contains("fail validation", Assert.Throws<InvalidOperationException>(() => Load(Validated)).Message, StringComparison.Ordinal);
        IConfigurationRoot settings = Load(options => (options.Validate, options.Optional) = (Validate, true));

        Assert.Null(settings["Discount"]);
        await _client.Kv.PutAsync("app/Discount", "7");
        await Eventually.TrueAsync("they follow", () => settings["Discount"] == "7");
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("# nothing\n", "")]
    [InlineData("text", "K=text")]
    [InlineData("[a, b]", "K:0=a K:1=b")]
    [InlineData("On: true\nEmpty:\nNone: ~\nTagged: !!null\n/api/v1: x\nLogo: !!binary AQID\n", "K:/api/v1=x K:Empty= K:Logo=AQID K:On=true")]
    public async Task Yaml_in_one_key_need_not_fit_into_keys(string yaml, string expected)
    {
        await _client.Kv.PutAsync("app/K", yaml);

        IEnumerable<KeyValuePair<string, string?>> settings = Load(static options => options.Format = TenetValueFormat.Yaml).AsEnumerable();

        Assert.Equal(expected, string.Join(' ', settings.Where(static one => one.Value is not null).Select(static one => $"{one.Key}={one.Value}").Order(StringComparer.Ordinal)));
        Assert.Equal(yaml.Length == 0 ? ["the value of 'K' is empty, so it has no settings"] : [], _failures.Select(static failure => failure.Message));
    }

    private static void Validate(IConfiguration settings) => settings.GetValue<int>("Discount");

    private void Validated(TenetConfigurationOptions options) => (options.Validate, options.CacheFile) = (Validate, _directory["cache"]);

    private IConfigurationRoot Load(Action<TenetConfigurationOptions> configure)
    {
        IConfigurationRoot settings = new ConfigurationBuilder().AddTenet(_client, "app/", configure + (options => options.Failed = _failures.Enqueue)).Build();
        _open.AddRange([(IDisposable)settings, ChangeToken.OnChange(settings.GetReloadToken, () => Interlocked.Increment(ref _reloads))]);
        return settings;
    }

    private async Task<List<IAsyncDisposable>> TakeAllKindsAsync(string name)
    {
        ServiceCollection services = [];
        services.AddSingleton(_client).AddDataProtection().PersistKeysToTenet($"{name}/protection/");
        await using ServiceProvider provider = services.BuildServiceProvider();
        IKeyManager keys = provider.GetRequiredService<IKeyManager>();
        keys.RevokeKey(keys.CreateNewKey(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1)).KeyId);
        keys.RevokeAllKeys(DateTimeOffset.UnixEpoch);
        return
        [
            await _client.Locks.AcquireAsync($"{name}/one"), await _client.Locks.AcquireReadAsync($"{name}/r"), await _client.Locks.AcquireWriteAsync($"{name}/w"),
            await _client.Locks.AcquireSemaphoreAsync($"{name}/s", 2), await _client.Elections.CampaignAsync($"{name}/e", "me"),
        ];
    }
}
