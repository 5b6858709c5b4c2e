using System.Globalization;
using Tenet.Hosting.Testing;

namespace Tenet.Orleans.Tests.Silos;

public sealed class SiloFaultTests
{
    [Fact]
    [Trait("Run", "Long")]
    public async Task A_killed_silo_is_noticed_and_its_grains_go_on_at_the_other()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(1);
        await using TestSilo left = await TestSilo.StartAsync(cluster.CreateClient(), "shop");
        TestSilo killed = await TestSilo.StartAsync(cluster.CreateClient(), "shop");
        List<ICounterGrain> grains = [];
        await Eventually.TrueAsync("there are ten grains, and one is on the new silo", async _ =>
        {
            grains.Add(left.Grains.GetGrain<ICounterGrain>(grains.Count.ToString(CultureInfo.InvariantCulture)));
            return killed.Address.Equals(await grains[^1].WhereAsync()) && grains.Count >= 10;
        });
        foreach (ICounterGrain grain in grains)
        {
            await grain.AddAsync();
            await grain.RemindAsync(TimeSpan.FromSeconds(1));
        }

        Task end = killed.KillAsync();

        await Eventually.TrueAsync("the other declares it dead", () => left.StatusOf(killed.Address) == SiloStatus.Dead);
        MembershipEntry dead = (await left.MembershipAsync()).TryGet(killed.Address)!.Item1;
        Assert.Equal(SiloStatus.Dead, dead.Status);
        Assert.Contains(dead.SuspectTimes!, vote => vote.Item1.Equals(left.Address));
        foreach (ICounterGrain grain in grains)
        {
            Assert.Equal(2, await grain.AddAsync());
            Assert.Equal(left.Address, await grain.WhereAsync());
            await Eventually.TrueAsync("its reminder comes here", async _ => await grain.RemindersAsync() > 0);
        }

        await end;
    }
}
