using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Tenet.Client;
using Tenet.Orleans.Tests.Silos;

namespace Tenet.Orleans.Tests;

public sealed class RegistrationTests
{
    [RealEtcdFact]
    public async Task A_silo_and_its_client_can_be_configured_without_code()
    {
        using TemporaryDirectory directory = new();
        using RealEtcd etcd = new(directory["data"], "--log-level", "panic");
        HostApplicationBuilder silo = Configured(
            ("ConnectionStrings:etcd", etcd.ClientUrl),
            ("Orleans:ServiceId", "shop"),
            ("Orleans:ClusterId", "prod"),
            ("Orleans:Clustering:ProviderType", "Tenet"),
            ("Orleans:Clustering:ConnectionName", "etcd"),
            ("Orleans:Reminders:ProviderType", "Tenet"),
            ("Orleans:Reminders:ServiceKey", "etcd"),
            ("Orleans:GrainDirectory:tenet:ProviderType", "Tenet"),
            ("Orleans:GrainDirectory:tenet:ServiceKey", "etcd"),
            ("Orleans:GrainStorage:Default:ProviderType", "Tenet"),
            ("Orleans:GrainStorage:Default:ConnectionName", "etcd"));
        silo.UseOrleans(static silo => silo.ConfigureEndpoints(IPAddress.Loopback, Ports.Next(), Ports.Next()));
        HostApplicationBuilder client = Configured(
            ("Orleans:ServiceId", "shop"),
            ("Orleans:ClusterId", "prod"),
            ("Orleans:Clustering:ProviderType", "Tenet"),
            ("Orleans:Clustering:ConnectionString", $"Endpoints={etcd.ClientUrl};CallTimeout=00:00:20"));
        client.UseOrleansClient();
        using IHost siloHost = silo.Build(), clientHost = client.Build();
        await siloHost.StartAsync();
        await clientHost.StartAsync();

        ICounterGrain grain = clientHost.Services.GetRequiredService<IGrainFactory>().GetGrain<ICounterGrain>("ann");
        await grain.AddAsync();
        Assert.Equal(2, await grain.AddAsync());
        await grain.RemindAsync(TimeSpan.FromMinutes(1));

        await using TenetClient reader = new(etcd.ClientUrl);
        string[] keys = [.. (await reader.Kv.RangeAsync(KeyRange.Prefix("orleans/shop/"))).Items.Select(static item => item.KeyText)];
        Assert.Collection(
            keys,
            static key => Assert.Equal("orleans/shop/directory/prod/tenet/counter/ann", key),
            static key => Assert.StartsWith("orleans/shop/heartbeats/prod/127.0.0.1:", key, StringComparison.Ordinal),
            static key => Assert.StartsWith("orleans/shop/membership/prod/127.0.0.1:", key, StringComparison.Ordinal),
            static key => Assert.Equal("orleans/shop/membership/prod/version", key),
            static key => Assert.Matches("^orleans/shop/reminders/[0-9A-F]{8}/counter/ann/count$", key),
            static key => Assert.Equal("orleans/shop/storage/Default/count/counter/ann", key));
        await clientHost.StopAsync();
        await siloHost.StopAsync();
    }

    [Theory]
    [InlineData(null, "builder.AddTenetClient(\"NAME\")")]
    [InlineData("stock", "builder.AddKeyedTenetClient(\"stock\")")]
    public async Task A_host_without_the_client_says_how_to_add_it(string? serviceKey, string advice)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client => client.UseTenetClustering(serviceKey));
        using IHost host = builder.Build();

        OrleansConfigurationException failure = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync());

        Assert.Contains(advice, failure.Message, StringComparison.Ordinal);
    }

    private static HostApplicationBuilder Configured(params (string Key, string Value)[] settings)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(settings.Select(static setting => KeyValuePair.Create(setting.Key, (string?)setting.Value)));
        return builder;
    }
}
