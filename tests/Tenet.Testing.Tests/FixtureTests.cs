using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Tenet.Client;

namespace Tenet.Testing.Tests;

public sealed class FixtureTests(TenetFixture tenet) : IClassFixture<TenetFixture>
{
    [Fact]
    public async Task An_application_uses_the_keys_of_its_test()
    {
        await using TestKeys keys = await tenet.CreateKeysAsync();
        await using TestKeys others = await tenet.CreateKeysAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:etcd"] = keys.ConnectionString;
        builder.AddTenetClient("etcd");
        using IHost application = builder.Build();
        await application.Services.GetRequiredService<TenetClient>().Kv.PutAsync("greeting", "hello");
        Assert.Equal("hello", (await keys.Client.Kv.GetAsync("greeting"))?.ValueText);
        Assert.Null(await others.Client.Kv.GetAsync("greeting"));
    }

    [RealEtcdFact]
    public void Another_process_reaches_the_member_at_the_address_that_it_advertises()
    {
        string endpoint = tenet.Endpoints[0];
        Assert.Equal("OK\n", RealEtcd.Run("etcdctl", ["--endpoints", endpoint, "put", "greeting", "hello"]));
        Assert.Contains(endpoint, RealEtcd.Run("etcdctl", ["--endpoints", endpoint, "endpoint", "status", "--cluster"]), StringComparison.Ordinal);
    }
}
