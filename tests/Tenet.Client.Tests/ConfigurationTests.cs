using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Tenet.Client.Tests.Servers;
using Tenet.Extensions.Configuration;

namespace Tenet.Client.Tests;

[Collection(SharedServersCollection.Name)]
public sealed class ConfigurationTests(SharedServers servers)
{
    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Settings_follow_their_keys_and_a_transaction_is_seen_whole(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        await client.Kv.PutAsync("cfg/Colour/Back", "white");
        await client.Kv.PutAsync("cfg/Colour/Text", "black");
        IConfigurationRoot configuration = new ConfigurationBuilder().AddTenet(client, "cfg/").Build();
        using IDisposable stop = (IDisposable)configuration;
        Assert.Equal("white on black", $"{configuration["Colour:Back"]} on {configuration["colour:text"]}");

        List<string> seen = [];
        using IDisposable listening = ChangeToken.OnChange(configuration.GetReloadToken, () =>
        {
            lock (seen)
                seen.Add($"{configuration["Colour:Back"]} {configuration["Colour:Text"]}");
        });
        await client.Kv.Txn().Then(Operation.Put("cfg/Colour/Back", "black"), Operation.Put("cfg/Colour/Text", "white")).CommitAsync();
        await Eventually.TrueAsync("the transaction is seen", () => Seen().Length > 0);

        // Changes that follow quickly may be told as one, so the second waits for the first.
        await client.Kv.DeleteAsync("cfg/Colour/Text");
        await Eventually.TrueAsync("the deletion is seen", () => Seen().Length > 1);
        Assert.Equal(["black white", "black "], Seen());

        // The settings stay, and the second disposal at the end does no harm.
        stop.Dispose();
        Assert.Equal("black", configuration["Colour:Back"]);

        string[] Seen()
        {
            lock (seen)
                return [.. seen];
        }
    }

    /// <summary>An application builder reads all sources again when one is added or a directory is set.</summary>
    [Fact]
    public async Task Settings_follow_their_keys_after_the_sources_have_changed()
    {
        TestServer server = await servers.GetAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client();
        await client.Kv.PutAsync("sources/Greeting", "hello");
        using ConfigurationManager configuration = new();
        configuration.AddTenet(server.Endpoint, "sources/");
        configuration.SetBasePath(Directory.GetCurrentDirectory());
        Assert.Equal("hello", configuration["Greeting"]);
        await client.Kv.PutAsync("sources/Greeting", "good morning");
        await Eventually.TrueAsync("the settings have followed", () => configuration["Greeting"] == "good morning");
    }

    [Theory]
    [InlineData(TenetValueFormat.Json, """{ "Level": "warn", "Sinks": [ "console", "file" ], "Depth": { "Max": 3 } }""", "not so")]
    [InlineData(TenetValueFormat.Yaml, "Level: warn\nSinks: [console, file]\nDepth:\n  Max: 3\n", "a: b: c")]
    [InlineData(TenetValueFormat.Yaml, "Usual: &u {Level: debug, Depth: {Max: 3}}\nLevel: warn\n<<: [*u, {Sinks: [console, file]}]\nOff: ~\n", "&a {b: *a, c: *a}")]
    public async Task A_value_may_hold_many_settings_and_one_that_is_broken_changes_nothing(TenetValueFormat format, string value, string broken)
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        string prefix = $"{format}{value.Length}/";
        await client.Kv.PutAsync(prefix + "Logging", value);
        TaskCompletionSource<Exception> failed = new();
        IConfigurationRoot configuration = new ConfigurationBuilder()
            .AddTenet(client, prefix, options => (options.Format, options.Failed) = (format, failure => failed.TrySetResult(failure))).Build();
        using IDisposable stop = (IDisposable)configuration;
        Assert.Equal("warn console file 3", string.Join(' ', configuration["Logging:Level"], configuration["Logging:Sinks:0"], configuration["Logging:Sinks:1"], configuration["Logging:Depth:Max"]));
        Assert.Null(configuration["Logging:Off"]);

        await client.Kv.PutAsync(prefix + "Logging", broken);
        Assert.StartsWith($"the value of 'Logging' is not {format.ToString().ToUpperInvariant()}: ", (await failed.Task.WaitAsync(Eventually.Limit)).Message);
        Assert.Equal("warn", configuration["Logging:Level"]);
        await client.Kv.PutAsync(prefix + "Logging", value.Replace("warn", "info"));
        await Eventually.TrueAsync("the settings have followed", () => configuration["Logging:Level"] == "info");
    }

    [Fact]
    public async Task An_application_starts_without_optional_settings_and_gets_them_when_the_cluster_answers()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await server.StopAsync();
        void Quickly(TenetConfigurationOptions options) => options.LoadTimeout = TimeSpan.FromMilliseconds(300);
        InvalidOperationException refused = Assert.Throws<InvalidOperationException>(() => new ConfigurationBuilder().AddTenet(server.Endpoint, "late/", Quickly).Build());
        Assert.StartsWith("the settings below 'late/' cannot be read: ", refused.Message);

        ServiceCollection services = new();
        IConfigurationRoot configuration = new ConfigurationBuilder().AddTenet(server.Endpoint, "late/", options =>
        {
            Quickly(options);
            options.Optional = true;
        }).Build();
        using IDisposable stop = (IDisposable)configuration;
        services.Configure<Greeting>(configuration.GetSection("Greeting"));
        await using ServiceProvider provider = services.BuildServiceProvider();
        IOptionsMonitor<Greeting> greeting = provider.GetRequiredService<IOptionsMonitor<Greeting>>();
        Assert.Null(greeting.CurrentValue.Text);

        await server.StartAsync();
        await using TenetClient client = server.Client();
        await client.Kv.PutAsync("late/Greeting/Text", "hello");
        await Eventually.TrueAsync("the settings have followed", () => greeting.CurrentValue.Text == "hello");
    }

    [Fact]
    public async Task An_application_starts_with_the_settings_of_its_last_run_while_the_cluster_is_away()
    {
        string directory = Directory.CreateTempSubdirectory("tenet-settings").FullName;
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using (TenetClient client = server.Client())
            await client.Kv.PutAsync("kept/Greeting", "hello");
        await using (Application run = new(server, directory, "kept/", Eventually.Limit))
            Assert.Equal("hello", run.Settings["Greeting"]);
        await server.StopAsync();

        // The file of another application with names of the same length.
        TimeSpan brief = TimeSpan.FromMilliseconds(500);
        Assert.Throws<InvalidOperationException>(() => new Application(server, directory, "lost/", brief));
        await using Application next = new(server, directory, "kept/", brief);
        Assert.Equal("hello", next.Settings["Greeting"]);
        Assert.Single(next.Failures);
        await server.StartAsync();
        await using TenetClient changer = server.Client();
        await changer.Kv.PutAsync("kept/Greeting", "good morning");
        await Eventually.TrueAsync("the settings have followed", () => next.Settings["Greeting"] == "good morning");
        await Eventually.TrueAsync("the file has followed", () => File.ReadAllText(Path.Combine(directory, "settings.json")).Contains("good morning"));
        Assert.Single(Directory.GetFiles(directory));
    }

    [Fact]
    public async Task A_changed_key_changes_a_route_of_yarp()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        TenetClient keys = client.WithPrefix("gateway/");
        await using WebApplication one = await AnswerAsync("one");
        await using WebApplication two = await AnswerAsync("two");
        await keys.Kv.PutAsync("ReverseProxy/Routes/all/ClusterId", "stock");
        await keys.Kv.PutAsync("ReverseProxy/Routes/all/Match/Path", "{**path}");
        await keys.Kv.PutAsync("ReverseProxy/Clusters/stock/Destinations/any/Address", one.Urls.Single());

        WebApplicationBuilder builder = Web();
        builder.Configuration.AddTenet(keys, "");
        builder.Services.AddReverseProxy().LoadFromConfig(builder.Configuration.GetSection("ReverseProxy"));
        await using WebApplication gateway = builder.Build();
        gateway.MapReverseProxy();
        await gateway.StartAsync();
        using HttpClient http = new() { BaseAddress = new Uri(gateway.Urls.Single()) };
        Assert.Equal("one", await http.GetStringAsync("/"));
        await keys.Kv.PutAsync("ReverseProxy/Clusters/stock/Destinations/any/Address", two.Urls.Single());
        await Eventually.TrueAsync("the route has followed", async _ => await http.GetStringAsync("/") == "two");
    }

    private static async Task<WebApplication> AnswerAsync(string text)
    {
        WebApplication application = Web().Build();
        application.Run(context => context.Response.WriteAsync(text));
        await application.StartAsync();
        return application;
    }

    private static WebApplicationBuilder Web()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        return builder;
    }

    /// <summary>One run of an application that keeps its settings.</summary>
    private sealed class Application : IAsyncDisposable
    {
        public Application(TestServer server, string directory, string prefix, TimeSpan limit) => Settings = new ConfigurationBuilder().AddTenet(server.Endpoint, prefix, options =>
        {
            options.CacheFile = Path.Combine(directory, "settings.json");
            options.LoadTimeout = limit;
            options.Failed = Failures.Enqueue;
        }).Build();

        public IConfigurationRoot Settings { get; }

        public ConcurrentQueue<Exception> Failures { get; } = [];

        public ValueTask DisposeAsync()
        {
            ((IDisposable)Settings).Dispose();
            return ValueTask.CompletedTask;
        }
    }

    public sealed class Greeting
    {
        public string? Text { get; set; }
    }
}
