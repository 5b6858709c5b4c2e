using System.Security.Cryptography;
using System.Threading.Channels;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Tenet.Client.Tests.Servers;
using Tenet.Extensions.Hosting;

namespace Tenet.Client.Tests;

[Collection(SharedServersCollection.Name)]
public sealed class HostingExtensionsTests(SharedServers servers)
{
    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_registration_comes_back_if_its_lease_is_lost_and_goes_with_the_host(ServerKind kind)
    {
        VirtualClock clock = new();
        TimeSpan timeToLive = TimeSpan.FromHours(3);
        await using TenetClient client = await servers.ClientAsync(kind, clock);
        using IHost host = await StartAsync(client, services => services.AddTenetRegistration("stock", "http://10.0.0.5:8080", timeToLive: timeToLive));
        KeyValue first = await FoundAsync(client, before: 0);
        Assert.Equal("http://10.0.0.5:8080", first.ValueText);
        await client.Leases.RevokeAsync(first.LeaseId);
        await clock.ElapseAsync(TimeSpan.FromSeconds(1));
        await FoundAsync(client, before: first.CreateRevision);
        await host.StopAsync();
        Assert.Null(await client.Kv.GetAsync("services/stock/http://10.0.0.5:8080"));
    }

    [Fact]
    public async Task One_host_leads_and_another_takes_over_after_a_failure_and_after_a_stop()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        Channel<(string Host, TaskCompletionSource End)> terms = Channel.CreateUnbounded<(string, TaskCompletionSource)>();
        using IHost one = await StartAsync(client, Worker("one"));
        (string leader, TaskCompletionSource end) = await terms.Reader.ReadAsync();
        Assert.Equal("one", leader);
        using IHost two = await StartAsync(client, Worker("two"));
        await Eventually.TrueAsync("two is a candidate", async _ => (await client.Kv.RangeAsync(KeyRange.Prefix("jobs/test/"))).Count == 2);
        end.SetException(new InvalidOperationException("the work failed"));
        Assert.Equal("two", (await terms.Reader.ReadAsync()).Host);
        await two.StopAsync();
        Assert.Equal("one", (await terms.Reader.ReadAsync()).Host);
        await one.StopAsync();

        Action<IServiceCollection> Worker(string name) => services => services.AddSingleton<IHostedService>(provider =>
            new Worker(client, provider.GetRequiredService<ILogger<Worker>>(), name, terms.Writer));
    }

    [Fact]
    public async Task A_leader_stops_in_an_outage_without_waiting_for_its_lease()
    {
        VirtualClock clock = new();
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client(clock);
        Channel<(string Host, TaskCompletionSource End)> terms = Channel.CreateUnbounded<(string, TaskCompletionSource)>();
        using Worker worker = new(client, new RecordedLines(), "one", terms.Writer);
        await worker.StartAsync(CancellationToken.None);
        await terms.Reader.ReadAsync();
        await server.StopAsync();
        Task stopping = worker.StopAsync(CancellationToken.None);
        await clock.ElapseAsync(TimeSpan.FromSeconds(4));
        await stopping.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_timeout_in_the_leader_s_work_is_logged_as_a_failure()
    {
        VirtualClock clock = new();
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet, clock);
        Channel<(string Host, TaskCompletionSource End)> terms = Channel.CreateUnbounded<(string, TaskCompletionSource)>();
        RecordedLines log = new();
        using IHost host = await StartAsync(client, services => services.AddSingleton<IHostedService>(_ => new Worker(client, log, "one", terms.Writer)));
        (await terms.Reader.ReadAsync()).End.SetException(new TaskCanceledException("a request timed out"));
        await clock.ElapseAsync(TimeSpan.FromSeconds(1));
        await terms.Reader.ReadAsync();
        await host.StopAsync();
        Assert.Single(log.Told, static line => line.Contains("one failed in jobs/test", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(7)]
    public async Task Work_that_returns_resigns_and_runs_again_after_the_pause(int? seconds)
    {
        VirtualClock clock = new();
        TimeSpan? pause = seconds * TimeSpan.FromSeconds(1);
        await using TenetClient owner = await servers.ClientAsync(ServerKind.Tenet, clock);
        TenetClient client = owner.WithPrefix($"pause{seconds}/");
        Channel<(string Host, TaskCompletionSource End)> terms = Channel.CreateUnbounded<(string, TaskCompletionSource)>();
        using IHost host = await StartAsync(client, services => services.AddSingleton<IHostedService>(_ => new Worker(client, new RecordedLines(), "one", terms.Writer, pause)));
        (await terms.Reader.ReadAsync()).End.SetResult();
        await clock.WaitForTimerAsync(pause ?? TimeSpan.FromSeconds(1));
        Assert.Equal(0, (await client.Kv.RangeAsync(KeyRange.Prefix("jobs/test/"))).Count);
        Assert.Equal(0, terms.Reader.Count);
        clock.Advance(pause ?? TimeSpan.FromSeconds(1));
        await Eventually.TrueAsync("the work runs again", () => terms.Reader.Count == 1);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_disposed_client_ends_the_leader_and_the_candidate_with_a_log_line()
    {
        await using TenetClient owner = await servers.ClientAsync(ServerKind.Tenet);
        TenetClient client = owner.WithPrefix("disposed/");
        Channel<(string Host, TaskCompletionSource End)> terms = Channel.CreateUnbounded<(string, TaskCompletionSource)>();
        RecordedLines log = new();
        using Worker one = new(client, log, "one", terms.Writer), two = new(client, log, "two", terms.Writer);
        await one.StartAsync(CancellationToken.None);
        await terms.Reader.ReadAsync();
        await two.StartAsync(CancellationToken.None);
        await Eventually.TrueAsync("two is a candidate", async _ => (await client.Kv.RangeAsync(KeyRange.Prefix("jobs/test/"))).Count == 2);
        await owner.DisposeAsync();
        await Task.WhenAll(one.ExecuteTask!, two.ExecuteTask!).WaitAsync(Eventually.Limit);
        Assert.Equal(
            ["Warning: one leaves jobs/test, because the client was disposed", "Warning: two leaves jobs/test, because the client was disposed"],
            log.Told.Where(static line => !line.StartsWith("Information", StringComparison.Ordinal)).Order());
    }

    [Fact]
    public async Task Data_protection_makes_no_new_key_if_it_cannot_read_the_keys()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient root = await LimitedUser.AddAsync(server, Protocol.Authpb.Permission.Types.Type.Write, "protection/");
        await root.Auth.GrantRoleAsync(LimitedUser.Name, LimitedUser.Name);
        await using TenetClient client = server.Client(LimitedUser.LogIn);
        using IHost host = await StartAsync(client, static services => services.AddDataProtection().PersistKeysToTenet("protection/"));
        CryptographicException failure = Assert.Throws<CryptographicException>(() => host.Services.GetDataProtector("cookie").Protect("user 7"));
        Assert.Contains(nameof(AccessDeniedException), failure.ToString());
        Assert.Equal(0, (await root.Kv.RangeAsync(KeyRange.Prefix("protection/"))).Count);
    }

    [Fact]
    public async Task Two_hosts_share_their_data_protection_keys()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        using IHost one = await StartAsync(client, Protected);
        string cookie = Protector(one).Protect("user 7");
        using IHost two = await StartAsync(client, Protected);
        Assert.Equal("user 7", Protector(two).Unprotect(cookie));
        Assert.Equal(1, (await client.Kv.RangeAsync(KeyRange.Prefix("protection/"))).Count);

        static void Protected(IServiceCollection services) => services.AddDataProtection().SetApplicationName("test").PersistKeysToTenet("protection/");
        static IDataProtector Protector(IHost host) => host.Services.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookie");
    }

    private static async Task<IHost> StartAsync(TenetClient client, Action<IServiceCollection> configure)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(client);
        configure(builder.Services);
        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static Task<KeyValue> FoundAsync(TenetClient client, long before) => Eventually.GetAsync("the instance is registered", async _ =>
        await client.Kv.GetAsync("services/stock/http://10.0.0.5:8080") is { } found && found.CreateRevision > before ? found : null);

    private sealed class Worker(TenetClient client, ILogger log, string name, ChannelWriter<(string, TaskCompletionSource)> terms, TimeSpan? pause = null)
        : LeaderElectedService(client, "jobs/test", log, name)
    {
        protected override TimeSpan TimeToLive => TimeSpan.FromHours(1);

        protected override TimeSpan PauseAfterReturn => pause ?? base.PauseAfterReturn;

        protected override async Task LeadAsync(Leadership leadership, CancellationToken term)
        {
            TaskCompletionSource end = new();
            await terms.WriteAsync((Candidate, end), CancellationToken.None);
            await end.Task.WaitAsync(term);
        }
    }
}
