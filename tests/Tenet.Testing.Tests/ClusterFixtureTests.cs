using Tenet.Client;

namespace Tenet.Testing.Tests;

public sealed class ClusterFixtureTests(TenetClusterFixture tenet) : IClassFixture<TenetClusterFixture>
{
    [Fact]
    public async Task What_was_put_outlives_the_leader()
    {
        await using TestKeys keys = await tenet.CreateKeysAsync();
        await keys.Client.Kv.PutAsync("greeting", "hello");
        tenet.Cluster.Kill(await tenet.Cluster.WaitForLeaderAsync());
        Assert.Equal("hello", (await keys.Client.Kv.GetAsync("greeting"))?.ValueText);
    }

    [Fact]
    public async Task The_next_test_finds_no_fault_and_none_of_the_keys()
    {
        await using (TestKeys before = await tenet.CreateKeysAsync())
        {
            await before.Client.Kv.PutAsync("greeting", "hello");
            tenet.Cluster.Partition(0);
            tenet.Cluster.FailStorage(1);
            tenet.Cluster.Kill(2);
        }

        await using TestKeys keys = await tenet.CreateKeysAsync();
        Assert.Empty((await keys.Client.Kv.RangeAsync(KeyRange.All)).Items);
        Assert.Equal(tenet.Endpoints.Order(), (await keys.Client.Cluster.ListAsync()).SelectMany(static member => member.ClientURLs).Order());
        foreach (string endpoint in tenet.Endpoints)
        {
            await using TenetClient one = new(endpoint);
            await one.Kv.PutAsync("anything", endpoint);
        }
    }
}
