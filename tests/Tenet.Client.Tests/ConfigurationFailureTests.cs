using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Tenet.Client.Tests.Servers;
using Tenet.Extensions.Configuration;
using Tenet.Protocol.Authpb;

namespace Tenet.Client.Tests;

public sealed class ConfigurationFailureTests : IAsyncLifetime
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<Exception> _failures = [];
    private TestServer _server = null!;
    private TenetClient _client = null!;

    public async Task InitializeAsync()
    {
        _server = await TestServer.StartAsync(ServerKind.Tenet);
        _client = _server.Client();
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Theory]
    [InlineData("""{ "A": null }""")]
    [InlineData("""{ "A": {} }""")]
    [InlineData("""{ "A": [] }""")]
    [InlineData("""{ "a": [ null, 1 ] }""")]
    [InlineData("""{ "A": { "B": null } }""")]
    public async Task Json_overrides_a_lower_source_as_a_file_does(string json)
    {
        await _client.Kv.PutAsync("app/", json);
        using MemoryStream file = new(Encoding.UTF8.GetBytes(json));
        using ConfigurationRoot settings = (ConfigurationRoot)Lower().AddTenet(_client, "app/", Json).Build();
        Assert.Equal(Lower().AddJsonStream(file).Build().AsEnumerable(), settings.AsEnumerable());

        static IConfigurationBuilder Lower() => new ConfigurationBuilder().AddInMemoryCollection([new("A", "low"), new("A:0", "low"), new("A:B", "low")]);
    }

    [Theory]
    [InlineData("""{ "A": 1, "A": 2 }""")]
    [InlineData("""{ "A": 1, "a": 2 }""")]
    [InlineData("""{ "A": "\ud800" }""")]
    [InlineData("")]
    public async Task A_malformed_value_stops_a_start_and_holds_back_only_its_key_in_a_running_application(string malformed)
    {
        await _client.Kv.PutAsync("app/Bad", """{ "A": 0 }""");
        using ConfigurationRoot settings = Build(_client, Json);
        await _client.Kv.PutAsync("app/Bad", malformed);
        foreach (string value in (string[])["1", "2"])
        {
            await _client.Kv.PutAsync("app/Good", $$"""{ "A": {{value}} }""");
            await SeesAsync(settings, "Good:A", value);
        }

        Assert.Equal("0", settings["Bad:A"]);
        Assert.IsType<FormatException>(Assert.Single(_failures));
        Assert.Contains("the value of 'Bad' is not JSON", Assert.Throws<FormatException>(() => Build(_client, Json)).Message);
        using ConfigurationRoot optional = Build(_client, Json, Optional);
        Assert.Equal("2", optional["Good:A"]);
        await _client.Kv.DeleteAsync("app/Bad");
        await SeesAsync(settings, "Bad:A", null);
    }

    [Fact]
    public async Task A_start_takes_only_the_malformed_key_from_the_cache_file()
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("tenet-settings");
        await _client.Kv.PutAsync("app/Bad", """{ "A": 0 }""");
        Build(_client, Json, Cached).Dispose();
        await _client.Kv.PutAsync("app/Bad", "{");
        await _client.Kv.PutAsync("app/Good", """{ "A": 1 }""");
        for (int run = 1; run <= 2; run++)
        {
            using ConfigurationRoot settings = Build(_client, Json, Cached);
            Assert.Equal(("0", "1", run), (settings["Bad:A"], settings["Good:A"], _failures.Count));
        }

        directory.Delete(recursive: true);

        void Cached(TenetConfigurationOptions options) => options.CacheFile = Path.Combine(directory.FullName, "settings.json");
    }

    [Fact]
    public async Task Two_keys_with_one_name_are_reported_and_the_last_wins()
    {
        await _client.Kv.PutAsync("app/port", "2");
        await _client.Kv.PutAsync("app/Port", "1");
        using ConfigurationRoot settings = Build(_client);
        Assert.Equal("2", settings["Port"]);
        Assert.StartsWith("the keys 'app/Port' and 'app/port' ", Assert.Single(_failures).Message);
    }

    [Fact]
    public async Task Without_a_callback_failures_go_to_standard_error()
    {
        await _client.Kv.PutAsync("app/Bad", "");
        TextWriter original = Console.Error;
        using StringWriter lines = new();
        Console.SetError(lines);
        try
        {
            Build(_client, Json, Optional, static options => options.Failed = null).Dispose();
            await _server.StopAsync();
            Build(_client, Optional, static options => (options.Failed, options.LoadTimeout) = (null, TimeSpan.FromMilliseconds(100))).Dispose();
        }
        finally
        {
            Console.SetError(original);
        }

        Assert.Contains("the settings below 'app/' leave out a value: the value of 'Bad' is not JSON", lines.ToString());
        Assert.Contains("the settings below 'app/' are not loaded yet: no answer within", lines.ToString());
    }

    [Fact]
    public async Task Callbacks_that_throw_do_not_end_the_following()
    {
        using ConfigurationRoot settings = Build(_client, static options => options.Failed += static _ => throw new InvalidOperationException("in Failed"));
        using IDisposable listening = ChangeToken.OnChange(settings.GetReloadToken, static () => throw new InvalidOperationException("in a change"));
        await PutAndSeeAsync(settings, "1");
        await PutAndSeeAsync(settings, "2");
        Assert.Contains("in a change", _failures.First().Message);
    }

    [Fact]
    public async Task A_reload_overtakes_a_slow_change_callback_and_no_older_value_follows()
    {
        using ConfigurationRoot settings = Build(_client);
        await PutAndSeeAsync(settings, "0");
        TaskCompletionSource entered = new(TaskCreationOptions.RunContinuationsAsynchronously), release = new();
        using IDisposable slow = ChangeToken.OnChange(settings.GetReloadToken, () =>
        {
            if (settings["Key"] == "1" && entered.TrySetResult())
                release.Task.Wait(Eventually.Limit);
        });
        await _client.Kv.PutAsync("app/Key", "1");
        await entered.Task.WaitAsync(Eventually.Limit);
        await _client.Kv.PutAsync("app/Key", "2");
        await _client.Kv.PutAsync("app/Key", "3");
        ConcurrentQueue<string?> seen = [];
        using IDisposable listening = ChangeToken.OnChange(settings.Providers.Single().GetReloadToken, () => seen.Enqueue(settings["Key"]));

        settings.Reload();
        Assert.Equal("3", settings["Key"]);
        release.SetResult();
        await _client.Kv.PutAsync("app/Key", "4");
        await Eventually.TrueAsync("the last change is told", () => seen.Contains("4"));
        Assert.Equal(["3", "4"], seen);
    }

    [Fact]
    public async Task A_change_callback_may_reload_on_its_own_thread_and_on_another()
    {
        using ConfigurationRoot settings = Build(_client);
        TaskCompletionSource<bool> reloaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using IDisposable listening = settings.GetReloadToken().RegisterChangeCallback(_ => reloaded.SetResult(ReloadTwice()), null);
        await _client.Kv.PutAsync("app/Key", "1");
        Assert.True(await reloaded.Task.WaitAsync(Eventually.Limit));
        await PutAndSeeAsync(settings, "2");

        bool ReloadTwice()
        {
            settings.Reload();
            return Task.Run(settings.Reload).Wait(Eventually.Limit);
        }
    }

    [Fact]
    public async Task Reading_the_same_settings_again_signals_no_change()
    {
        await _client.Kv.PutAsync("app/Key", "1");
        using ConfigurationRoot settings = Build(_client);
        IChangeToken change = settings.GetReloadToken();
        settings.Providers.Single().Load();
        Assert.False(change.HasChanged);
    }

    [Fact]
    public async Task Settings_go_back_with_the_history_of_the_cluster()
    {
        await using TestServer restored = await TestServer.StartAsync(ServerKind.Tenet);
        await using (TenetClient writer = restored.Client())
            await writer.Kv.PutAsync("app/Key", "in the backup");
        using ConfigurationRoot settings = Build(_client);
        await _client.Kv.PutAsync("app/Later", "1");
        await PutAndSeeAsync(settings, "a mistake");

        await _server.StopAsync();
        _client.Invoker.UseEndpoints([restored.Endpoint]);
        await SeesAsync(settings, "Key", "in the backup");
        Assert.Null(settings["Later"]);
        await PutAndSeeAsync(settings, "new");
    }

    [Theory]
    [InlineData("")]
    [InlineData(";User=app;Password=app")]
    public async Task A_load_that_times_out_names_the_cause(string user)
    {
        await _server.StopAsync();
        IConfigurationBuilder builder = new ConfigurationBuilder()
            .AddTenet($"Endpoints={_server.Endpoint}{user}", "app/", static options => options.LoadTimeout = TimeSpan.FromMilliseconds(300));

        // On a busy machine the time may be over before the first dial has failed.
        await Eventually.TrueAsync("the cause is named", () => Assert.Throws<InvalidOperationException>(builder.Build).Message.Contains("connection refused"));
    }

    [Fact]
    public async Task A_denial_is_reported_once_and_the_settings_catch_up_when_the_role_is_back()
    {
        await using TenetClient root = await LimitedUser.AddAsync(_server, Permission.Types.Type.Read, "app/");
        await root.Kv.PutAsync("app/Key", "1");
        VirtualClock clock = new();
        await using TenetClient client = _server.Client(clock, LimitedUser.LogIn);
        Assert.IsType<AccessDeniedException>(Assert.Throws<InvalidOperationException>(() => Build(client)).InnerException);
        using ConfigurationRoot settings = Build(client, Optional);
        await clock.ElapseAsync(s_pause);
        await clock.WaitForTimerAsync(s_pause);
        Assert.IsType<AccessDeniedException>(Assert.Single(_failures));

        await root.Auth.GrantRoleAsync(LimitedUser.Name, LimitedUser.Name);
        await clock.AdvanceUntilAsync("the settings are loaded", () => settings["Key"] == "1");

        await root.Auth.RevokeRoleAsync(LimitedUser.Name, LimitedUser.Name);
        _failures.Clear();
        settings.Reload();
        Assert.IsType<AccessDeniedException>(_failures.First());
        Assert.Equal("1", settings["Key"]);
    }

    [Fact]
    public async Task A_disposed_client_ends_the_following_with_one_report()
    {
        VirtualClock clock = new();
        await using TenetClient client = _server.Client(clock);
        using ConfigurationRoot settings = Build(client);
        await PutAndSeeAsync(settings, "1");
        await client.DisposeAsync();
        await clock.ElapseAsync(s_pause);
        await clock.AdvanceUntilAsync("no further attempt is planned", () => !clock.HasTimers);
        Assert.IsType<ClientDisposedException>(Assert.Single(_failures));
        Assert.Equal("1", settings["Key"]);
    }

    private static void Json(TenetConfigurationOptions options) => options.Format = TenetValueFormat.Json;

    private static void Optional(TenetConfigurationOptions options) => options.Optional = true;

    private static Task SeesAsync(ConfigurationRoot settings, string name, string? value) => Eventually.TrueAsync($"{name} is '{value}'", () => settings[name] == value);

    private async Task PutAndSeeAsync(ConfigurationRoot settings, string value)
    {
        await _client.Kv.PutAsync("app/Key", value);
        await SeesAsync(settings, "Key", value);
    }

    private ConfigurationRoot Build(TenetClient client, params Action<TenetConfigurationOptions>[] changes) => (ConfigurationRoot)new ConfigurationBuilder().AddTenet(client, "app/", options =>
    {
        (options.Failed, options.LoadTimeout) = (_failures.Enqueue, Eventually.Limit);
        foreach (Action<TenetConfigurationOptions> change in changes)
            change(options);
    }).Build();
}
