using Orleans.Storage;
using Tenet.Client;
using Tenet.Hosting.Testing;

namespace Tenet.Orleans.Tests.Silos;

/// <summary>The keys go back to earlier values while a silo runs.</summary>
public sealed class RestoreTests
{
    private const string Rows = "orleans/shop/membership/default/";

    [Theory]
    [InlineData("does not list")]
    [InlineData("went back from 2 to 1")]
    [InlineData("lists other silos")]
    [Trait("Run", "Long")]
    public async Task A_silo_ends_at_its_next_heartbeat_if_the_table_has_lost_what_it_knows(string reason)
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(1);
        await using TenetClient client = cluster.CreateClient();
        TestSilo silo = await TestSilo.StartAsync(cluster.CreateClient(), "shop");
        await Eventually.TrueAsync("the silo is active", () => silo.StatusOf(silo.Address) == SiloStatus.Active);
        await client.Kv.Txn().Then(reason switch
        {
            "does not list" => Operation.Delete(Rows + silo.Address.ToParsableString()),
            "lists other silos" => Operation.Put(Rows + "127.0.0.1:1@1", $$"""{"SiloAddress":"127.0.0.1:{{Ports.Next()}}@1","Status":"Active"}"""),
            _ => Operation.Put(Rows + "version", "1"),
        }).CommitAsync();

        MembershipEntry heartbeat = new() { SiloAddress = silo.Address, IAmAliveTime = DateTime.UtcNow };
        await Assert.ThrowsAsync<OrleansException>(() => silo.Service<IMembershipTable>().UpdateIAmAliveAsync(heartbeat, CancellationToken.None));

        Assert.Contains(reason, silo.FatalError, StringComparison.Ordinal);
        await silo.KillAsync();
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Silos_that_join_and_leave_together_are_not_taken_for_a_restore()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(1);
        await using TestSilo staying = await TestSilo.StartAsync(cluster.CreateClient(), "shop");

        Task others = Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            await using TestSilo silo = await TestSilo.StartAsync(cluster.CreateClient(), "shop");
            await silo.MembershipAsync();
        }));
        while (!others.IsCompleted)
            await staying.Service<IMembershipTable>().CleanupDefunctSiloEntriesAsync(DateTimeOffset.UtcNow, CancellationToken.None);

        await others;
        Assert.Null(staying.FatalError);
    }

    [Fact]
    public async Task With_the_same_table_the_silo_goes_on_and_a_grain_takes_the_restored_state()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(1);
        await using TenetClient client = cluster.CreateClient();
        await using TestSilo silo = await TestSilo.StartAsync(cluster.CreateClient(), "shop");
        ICounterGrain grain = silo.Grains.GetGrain<ICounterGrain>("ann");
        await grain.AddAsync();
        RangeResult backup = await client.Kv.RangeAsync(KeyRange.Prefix("orleans/"));
        await grain.AddAsync();

        await client.Kv.Txn().Then([.. backup.Items.Select(static item => Operation.Put(item.Key, item.Value))]).CommitAsync();

        Assert.Single((await silo.MembershipAsync()).Members);
        await Assert.ThrowsAsync<InconsistentStateException>(grain.AddAsync);
        Assert.Equal(2, await grain.AddAsync());
    }
}
