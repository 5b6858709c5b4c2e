using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Tenet.Client;

namespace Tenet.Orleans.Tests.Silos;

/// <summary>A silo, or a client of silos, in a host of its own. Everything that it shares with others is in a Tenet or etcd cluster.</summary>
internal sealed class TestSilo : IAsyncDisposable
{
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(1);

    private readonly IHost _host;
    private readonly TenetClient _client;

    private TestSilo(IHost host, TenetClient client) => (_host, _client) = (host, client);

    public IGrainFactory Grains => _host.Services.GetRequiredService<IGrainFactory>();

    public SiloAddress Address => _host.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    /// <summary>Why Orleans would have ended the process; null if it would not.</summary>
    public string? FatalError => ((FatalErrors)Service<IFatalErrorHandler>()).First;

    public T Service<T>(string? key = null)
        where T : notnull => _host.Services.GetRequiredKeyedService<T>(key);

    /// <summary>What this silo knows of another one.</summary>
    public SiloStatus StatusOf(SiloAddress silo) => _host.Services.GetRequiredService<ISiloStatusOracle>().GetApproximateSiloStatus(silo);

    /// <summary>What the cluster says of all silos.</summary>
    public Task<MembershipTableData> MembershipAsync() => _host.Services.GetRequiredService<IMembershipTable>().ReadAllAsync(CancellationToken.None);

    /// <summary>Starts a silo.</summary>
    /// <param name="client">Its client of the cluster, which it disposes.</param>
    /// <param name="service">The name of the Orleans service.</param>
    public static Task<TestSilo> StartAsync(TenetClient client, string service) => StartAsync(client, builder => builder.UseOrleans(silo => silo
        .UseTenetClustering()
        .UseTenetReminderService()
        .AddTenetGrainDirectory("tenet")
        .AddTenetGrainStorageAsDefault()
        .ConfigureEndpoints(IPAddress.Loopback, Ports.Next(), Ports.Next())
        .Configure<ClusterOptions>(options => options.ServiceId = service)
        .Configure<ReminderOptions>(static options => options.MinimumReminderPeriod = s_soon)
        .Configure<ClusterMembershipOptions>(static options => options.ProbeTimeout = s_soon)));

    /// <summary>Starts a client.</summary>
    public static Task<TestSilo> ConnectAsync(TenetClient client, string service) => StartAsync(client, builder => builder.UseOrleansClient(grains => grains
        .UseTenetClustering()
        .Configure<ClusterOptions>(options => options.ServiceId = service)
        .Configure<GatewayOptions>(static options => options.GatewayListRefreshPeriod = s_soon)));

    /// <summary>Ends it as a crash would: it tells neither the cluster nor other silos.</summary>
    public async Task KillAsync()
    {
        // How long it tries to tell them nevertheless.
        _host.Services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value.MaxJoinAttemptTime = s_soon;
        await _client.DisposeAsync();
        await _host.StopAsync(new CancellationToken(canceled: true));
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        string? fatal = FatalError;
        _host.Dispose();
        await _client.DisposeAsync();
        Assert.Null(fatal);
    }

    private static async Task<TestSilo> StartAsync(TenetClient client, Action<HostApplicationBuilder> configure)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddFilter(static level => level >= LogLevel.Warning);
        if (Environment.GetEnvironmentVariable("TENET_TEST_LOGS") is { Length: > 0 })
            builder.Logging.AddSimpleConsole();
        builder.Services.AddSingleton(client);
        configure(builder);
        builder.Services.AddSingleton<IFatalErrorHandler, FatalErrors>();
        TestSilo started = new(builder.Build(), client);
        await started._host.StartAsync();
        return started;
    }

    private sealed class FatalErrors : IFatalErrorHandler
    {
        public string? First { get; private set; }

        public bool IsUnexpected(Exception exception) => true;

        public void OnFatalException(object? sender, string? context, Exception? exception) => First ??= $"{context}: {exception}";
    }
}
