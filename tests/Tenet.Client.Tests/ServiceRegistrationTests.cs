using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Tenet.Client.Tests.Faults;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Authpb;

namespace Tenet.Client.Tests;

public sealed class ServiceRegistrationTests
{
    private const string Address = "http://127.0.0.1:8080";
    private const string Key = "services/stock/" + Address;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(5);

    private readonly VirtualClock _clock = new();
    private readonly RecordedLines _log = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_key_is_written_after_the_server_has_started_and_is_gone_before_it_stops(bool concurrently)
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client();
        SlowServer web = new(client);
        using IHost host = Build(client, services => services.AddHostedService(_ => web).Configure<HostOptions>(options => options.ServicesStopConcurrently = concurrently));
        await host.StartAsync();
        Assert.True((await FoundAsync(client)).CreateRevision > web.StartedAt);
        await host.StopAsync();
        Assert.False(web.WasRegisteredAtStop);
    }

    [Fact]
    public async Task A_stop_waits_five_seconds_for_a_cluster_that_is_silent()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        BlockableLink link = new();
        await using TenetClient client = server.Client(_clock, options => options.Connect = link.Over(null));
        using IHost host = await StartAsync(client);
        await FoundAsync(client);
        link.Block();
        Task stopping = host.StopAsync();
        await _clock.ElapseAsync(TimeSpan.FromSeconds(5));
        await stopping.WaitAsync(Eventually.Limit);
        Assert.Equal(1, Lines("could not be withdrawn"));
        link.Unblock();
    }

    [Fact]
    public async Task A_deleted_key_comes_back_after_a_pause()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client(_clock);
        using IHost host = await StartAsync(client);
        await FoundAsync(client);
        await client.Kv.DeleteAsync(Key);
        await Eventually.TrueAsync("the deletion is noticed", () => Lines("was deleted") == 1);
        Assert.Empty(await client.Leases.ListAsync());
        await _clock.ElapseAsync(s_pause);
        await FoundAsync(client);
        await host.StopAsync();
    }

    [Fact]
    public async Task Instances_with_one_address_keep_the_key_until_all_have_stopped()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client(_clock);
        using IHost first = await StartAsync(client);
        await FoundAsync(client);
        using IHost second = await StartAsync(client);
        await FoundAsync(client, version: 2);
        _clock.Advance(s_pause);
        using IHost third = await StartAsync(client);
        KeyValue last = await FoundAsync(client, version: 3);

        await first.StopAsync();
        Assert.Equal(last.ModRevision, (await client.Kv.GetAsync(Key))?.ModRevision);
        Assert.Equal(0, Lines("was deleted"));
        await third.StopAsync();
        await FoundAsync(client);
        await second.StopAsync();
        Assert.Null(await client.Kv.GetAsync(Key));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_user_that_may_only_write_registers_when_it_gets_its_role_and_again_after_a_deletion(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient root = await LimitedUser.AddAsync(server, Permission.Types.Type.Write, "services/");
        await using TenetClient client = server.Client(_clock, LimitedUser.LogIn);
        using IHost host = await StartAsync(client);
        await Eventually.TrueAsync("the denial is logged", () => Lines("could not be registered") == 1);
        await root.Auth.GrantRoleAsync(LimitedUser.Name, LimitedUser.Name);
        await _clock.ElapseAsync(s_pause);
        Assert.Equal(1, (await CheckedAsync())?.Version);

        long other = (await root.Leases.GrantAsync(TimeSpan.FromHours(1))).Id;
        await root.Kv.PutAsync(Key, Address, new PutOptions { LeaseId = other });
        KeyValue? shared = await CheckedAsync();
        Assert.Equal((other, Address), (shared?.LeaseId, shared?.ValueText));

        await root.Kv.DeleteAsync(Key);
        await _clock.ElapseAsync(s_checkInterval);
        await FoundAsync(root);
        await host.StopAsync();
        Assert.Null(await root.Kv.GetAsync(Key));

        async Task<KeyValue?> CheckedAsync()
        {
            await _clock.ElapseAsync(s_checkInterval);
            await _clock.WaitForTimerAsync(s_checkInterval);
            return await root.Kv.GetAsync(Key);
        }
    }

    [Fact]
    public async Task A_disposed_client_ends_the_registration_with_a_log_line()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client(_clock);
        using IHost host = await StartAsync(client);
        await FoundAsync(client);
        await client.DisposeAsync();
        Task running = host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single().ExecuteTask!;
        await _clock.AdvanceUntilAsync("the service has ended", () => running.IsCompletedSuccessfully);
        Assert.Equal(1, Lines("the client was disposed"));
    }

    private static Task<KeyValue> FoundAsync(TenetClient client, long version = 1) =>
        Eventually.GetAsync("the instance is registered", async _ => await client.Kv.GetAsync(Key) is { } found && found.Version == version ? found : null);

    [Fact]
    public async Task A_denial_that_lasts_is_logged_once()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient root = await LimitedUser.AddAsync(server, Permission.Types.Type.Write, "services/");
        await using TenetClient client = server.Client(_clock, LimitedUser.LogIn);
        using IHost host = await StartAsync(client);

        // Each attempt begins its pause, so the third pause shows that two have failed.
        await _clock.ElapseAsync(s_pause);
        await _clock.ElapseAsync(s_pause);
        await _clock.WaitForTimerAsync(s_pause);

        Assert.Equal(1, Lines("could not be registered"));
        await host.StopAsync();
    }

    private int Lines(string text) => _log.Told.Count(line => line.Contains(text, StringComparison.Ordinal));

    private async Task<IHost> StartAsync(TenetClient client)
    {
        IHost host = Build(client);
        await host.StartAsync();
        return host;
    }

    private IHost Build(TenetClient client, Action<IServiceCollection>? configure = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerProvider>(_ => new OneLogger(_log));
        builder.Services.AddSingleton(client).AddTenetRegistration("stock", Address, TimeSpan.FromHours(3));
        configure?.Invoke(builder.Services);
        return builder.Build();
    }

    private sealed class OneLogger(ILogger log) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => log;

        public void Dispose()
        {
        }
    }

    /// <summary>Starts last and stops first, as a web server does. Its start takes many more calls than a registration.</summary>
    private sealed class SlowServer(TenetClient client) : IHostedService
    {
        public long StartedAt { get; private set; }

        public bool? WasRegisteredAtStop { get; private set; }

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            for (int i = 0; i < 50; i++)
                StartedAt = (await client.Kv.PutAsync("warm", "up", cancellation: cancellationToken)).Revision;
        }

        public async Task StopAsync(CancellationToken cancellationToken) => WasRegisteredAtStop = await client.Kv.GetAsync(Key, cancellation: cancellationToken) is not null;
    }
}
