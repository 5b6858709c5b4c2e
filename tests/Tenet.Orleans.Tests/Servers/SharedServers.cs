using Tenet.Client;
using Tenet.Hosting.Testing;

namespace Tenet.Orleans.Tests.Servers;

/// <summary>Which program answers a test's calls.</summary>
public enum ServerKind
{
    /// <summary>A member in this process.</summary>
    Tenet,

    /// <summary>A process of etcd 3.5.30.</summary>
    Etcd,
}

/// <summary>One server of each kind for all tests of tables, started when first asked for. Each test has a service of its own there.</summary>
public sealed class SharedServers : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly Lazy<Task<TenetTestCluster>> _tenet = new(() => TenetTestCluster.StartAsync(1));
    private readonly Lazy<Task<RealEtcd>> _etcd;

    public SharedServers() => _etcd = new(() => Task.Run(() => new RealEtcd(_directory["data"], "--log-level", "panic")));

    internal async Task<TenetClient> ClientAsync(ServerKind kind) => kind == ServerKind.Tenet ? (await _tenet.Value).CreateClient() : new TenetClient((await _etcd.Value).ClientUrl);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_tenet.IsValueCreated)
            await (await _tenet.Value).DisposeAsync();
        if (_etcd.IsValueCreated)
            (await _etcd.Value).Dispose();
        _directory.Dispose();
    }
}

[CollectionDefinition(Name)]
public sealed class SharedServersCollection : ICollectionFixture<SharedServers>
{
    public const string Name = "shared servers";
}
