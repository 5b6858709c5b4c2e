using Orleans.Configuration;
using Tenet.Client;
using Tenet.Orleans.Tests.Servers;

namespace Tenet.Orleans.Tests;

[Collection(SharedServersCollection.Name)]
public sealed class GrainDirectoryTests(SharedServers servers)
{
    private static readonly SiloAddress s_one = SiloAddress.FromParsableString("10.0.0.1:11111@1"), s_other = SiloAddress.FromParsableString("10.0.0.2:11111@2");

    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task The_first_registration_stays_until_it_is_explicitly_replaced_or_unregistered(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetGrainDirectory directory = Directory(client);
        GrainAddress first = Activation("user/ann", s_one), second = Activation("user/ann", s_other);
        Assert.Null(await directory.Lookup(first.GrainId));

        // The previous address is ignored while the grain is not registered.
        Assert.Equal(first, await directory.Register(first, second));

        Assert.Equal(first.ToFullString(), (await directory.Lookup(first.GrainId))?.ToFullString());
        Assert.Equal(first, await directory.Register(second));
        Assert.Equal(first, await directory.Register(second, Activation("user/ann", s_one)));
        await directory.Unregister(second);
        Assert.Equal(first, await directory.Lookup(first.GrainId));
        Assert.Equal(second, await directory.Register(second, first));
        await directory.Unregister(first);
        Assert.Equal(second, await directory.Lookup(first.GrainId));
        await directory.Unregister(second);
        Assert.Null(await directory.Lookup(first.GrainId));
    }

    [Theory]
    [InlineData(ServerKind.Tenet)]
    [OnEtcd]
    public async Task Of_several_activations_at_a_time_one_is_registered_and_all_are_told_which(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetGrainDirectory directory = Directory(client);
        GrainAddress? previous = null;
        for (int round = 0; round < 5; round++)
        {
            GrainAddress[] activations = [.. Enumerable.Range(0, 10).Select(i => Activation("user/ann", i % 2 == 0 ? s_one : s_other))];
            GrainAddress?[] told = await Task.WhenAll(activations.Select(activation => directory.Register(activation, previous)));

            GrainAddress? registered = Assert.Single(told.Distinct());
            Assert.Contains(registered, activations);
            Assert.Equal(registered, await directory.Lookup(GrainId.Parse("user/ann")));
            previous = registered;
        }
    }

    [Fact]
    public async Task What_dead_silos_have_left_is_removed()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        TenetGrainDirectory directory = Directory(client);
        GrainAddress[] activations = [.. Enumerable.Range(0, 250).Select(i => Activation($"user/{i}", i % 2 == 0 ? s_one : s_other))];
        await Task.WhenAll(activations.Select(directory.Register));

        await directory.UnregisterSilos([s_one]);

        GrainAddress?[] left = await Task.WhenAll(activations.Select(activation => directory.Lookup(activation.GrainId)));
        Assert.Equal(activations.Where(static activation => activation.SiloAddress!.Equals(s_other)), left.OfType<GrainAddress>());
    }

    private static TenetGrainDirectory Directory(TenetClient client) => new(client, new ClusterOptions { ServiceId = Guid.NewGuid().ToString("N") }, "test");

    private static GrainAddress Activation(string grain, SiloAddress silo) =>
        new() { GrainId = GrainId.Parse(grain), ActivationId = ActivationId.NewId(), SiloAddress = silo, MembershipVersion = new MembershipVersion(5) };
}
