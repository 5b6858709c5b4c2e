using System.Globalization;
using Tenet.Hosting.Testing;

namespace Tenet.Orleans.Tests.Silos;

public sealed class MemberFaultTests
{
    [Fact]
    [Trait("Run", "Long")]
    public async Task Grains_go_on_answering_while_members_are_killed()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync();
        await using TestSilo one = await TestSilo.StartAsync(cluster.CreateClient(), "shop");
        await using TestSilo other = await TestSilo.StartAsync(cluster.CreateClient(), "shop");
        await using TestSilo client = await TestSilo.ConnectAsync(cluster.CreateClient(), "shop");
        HashSet<SiloAddress> silos = [];
        int grain = 0;

        async Task AnswerAsync()
        {
            // Each is new, so it is registered in the cluster.
            for (int last = grain + 10; grain < last; grain++)
                silos.Add(await client.Grains.GetGrain<ICounterGrain>(grain.ToString(CultureInfo.InvariantCulture)).WhereAsync());
        }

        for (int member = 0; member < cluster.Count; member++)
        {
            await AnswerAsync();
            cluster.Kill(member);
            await AnswerAsync();
            await cluster.RestartAsync(member);
        }

        await AnswerAsync();
        Assert.Equal(2, silos.Count);
        Assert.All((await one.MembershipAsync()).Members, static member => Assert.Equal(SiloStatus.Active, member.Item1.Status));

        ICounterGrain active = one.Grains.GetGrain<ICounterGrain>("0");
        SiloAddress where = await active.WhereAsync();
        cluster.Kill(0);
        cluster.Kill(1);
        Assert.Equal(where, await active.WhereAsync());
        await cluster.RestartAsync(0);
    }
}
