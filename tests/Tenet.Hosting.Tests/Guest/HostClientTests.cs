using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Tenet.Client;

namespace Tenet.Hosting.Tests.Guest;

/// <summary>A host gets a client of its member, unless it has one of its own.</summary>
public sealed class HostClientTests
{
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_host_gets_a_client_also_beside_a_keyed_one(bool isMemberFirst)
    {
        await using TenetMember other = await TenetMember.StartAsync(TenetOptions.InMemory("other"));
        AddInOrder(isMemberFirst, () => _builder.AddKeyedTenetClient("stock", options => Aim(options, other)));
        using IHost host = _builder.Build();
        await host.StartAsync();
        Assert.Equal("own", await NameAsync(Assert.Single(host.Services.GetServices<TenetClient>())));
        Assert.Equal("other", await NameAsync(host.Services.GetRequiredKeyedService<TenetClient>("stock")));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task A_client_that_the_host_registers_wins(bool isMemberFirst, bool byExtension)
    {
        await using TenetMember other = await TenetMember.StartAsync(TenetOptions.InMemory("other"));
        AddInOrder(isMemberFirst, byExtension ? () => _builder.AddTenetClient("etcd", options => Aim(options, other)) : () => _builder.Services.AddSingleton(_ => other.CreateClient()));

        // A second call brings no client back.
        _builder.AddTenetServer();
        using IHost host = _builder.Build();
        await host.StartAsync();
        Assert.Equal("other", await NameAsync(host.Services.GetRequiredService<TenetClient>()));
    }

    [Fact]
    public void A_member_with_a_key_brings_no_client()
    {
        _builder.AddTenetServer("second", static options => options.InMemory = true);
        using IHost host = _builder.Build();
        Assert.Null(host.Services.GetService<TenetClient>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_service_uses_the_client_until_it_has_stopped_and_the_host_disposes_it(bool isMemberFirst)
    {
        AddInOrder(isMemberFirst, () => _builder.Services.AddHostedService<Holder>());
        TenetClient client;
        using (IHost host = _builder.Build())
        {
            await host.StartAsync();
            client = host.Services.GetRequiredService<TenetClient>();
            TenetMember member = await host.Services.GetRequiredService<TenetServer>().Started;
            await host.StopAsync();
            Assert.Equal((1, 0), host.Services.GetServices<IHostedService>().OfType<Holder>().Single().Keys);
            Assert.Throws<IOException>(member.Connect);
        }

        await Assert.ThrowsAsync<ClientDisposedException>(() => client.Kv.GetAsync("key"));
    }

    private static void Aim(TenetClientOptions options, TenetMember member) => (options.Endpoints, options.Connect) = (["other:2379"], (_, _) => new(member.Connect()));

    private static async Task<string> NameAsync(TenetClient client) => Assert.Single(await client.Cluster.ListAsync()).Name;

    private void AddInOrder(bool isMemberFirst, Action addOther)
    {
        if (!isMemberFirst)
            addOther();
        _builder.AddTenetServer(static options => (options.Name, options.InMemory) = ("own", true));
        if (isMemberFirst)
            addOther();
    }

    /// <summary>Holds a lock while it runs.</summary>
    private sealed class Holder(TenetClient client) : IHostedService
    {
        private HeldLock? _held;

        /// <summary>The number of keys before and after it has released the lock.</summary>
        public (long Before, long After) Keys { get; private set; }

        public async Task StartAsync(CancellationToken cancellationToken) => _held = await client.Locks.AcquireAsync("job", cancellation: cancellationToken);

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            long before = await CountAsync(cancellationToken);
            await _held!.DisposeAsync();
            Keys = (before, await CountAsync(cancellationToken));
        }

        private async Task<long> CountAsync(CancellationToken cancellation) => (await client.Kv.RangeAsync(KeyRange.Prefix("job"), cancellation: cancellation)).Count;
    }
}
