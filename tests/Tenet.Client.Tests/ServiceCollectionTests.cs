using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Tenet.Client.Tests;

public sealed class ServiceCollectionTests
{
    [Fact]
    public async Task A_client_is_a_service_with_its_options_from_the_configuration()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?> { ["etcd:Endpoints:0"] = "127.0.0.1:2379", ["etcd:CallTimeout"] = "00:00:03" });
        builder.Services.AddTenetClient(options => builder.Configuration.GetSection("etcd").Bind(options));
        using IHost host = builder.Build();
        await host.StartAsync();
        TenetClientOptions options = host.Services.GetRequiredService<IOptions<TenetClientOptions>>().Value;
        Assert.Equal(["127.0.0.1:2379"], options.Endpoints);
        Assert.Equal(TimeSpan.FromSeconds(3), options.CallTimeout);
        Assert.Same(host.Services.GetRequiredService<TenetClient>(), host.Services.GetRequiredService<TenetClient>());
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    [Fact]
    public async Task Clients_of_two_clusters_stand_beside_each_other_by_name()
    {
        ServiceCollection services = new();
        services.AddTenetClient(options => options.Endpoints.Add("127.0.0.1:1"));
        services.AddKeyedTenetClient("stock", options => options.Endpoints.Add("127.0.0.1:2"));
        services.AddKeyedTenetClient("users", options => options.Endpoints.Add("127.0.0.1:3"));
        await using ServiceProvider provider = services.BuildServiceProvider();
        Assert.Equal(["127.0.0.1:1"], EndpointsOf(provider.GetRequiredService<TenetClient>()));
        Assert.Equal(["127.0.0.1:2"], EndpointsOf(provider.GetRequiredKeyedService<TenetClient>("stock")));
        Assert.Equal(["127.0.0.1:3"], EndpointsOf(provider.GetRequiredKeyedService<TenetClient>("users")));
        Assert.Same(provider.GetRequiredKeyedService<TenetClient>("users"), provider.GetRequiredKeyedService<TenetClient>("users"));
    }

    [Theory]
    [InlineData("127.0.0.1:1", "127.0.0.1:2")]
    [InlineData("127.0.0.1:1", "127.0.0.1:1,127.0.0.1:2")]
    [InlineData("127.0.0.1:1,127.0.0.1:2", "127.0.0.1:2")]
    public async Task Two_registrations_with_different_endpoints_never_become_one_client(string first, string second)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        foreach (string endpoints in new[] { first, second })
        {
            builder.Services.AddTenetClient(options => options.Endpoints = endpoints.Split(','));
            builder.Services.AddKeyedTenetClient("named", options => Array.ForEach(endpoints.Split(','), options.Endpoints.Add));
        }

        using IHost host = builder.Build();
        string expected = $"a client is registered for {first} and for {second}: give one of them a name with AddKeyedTenetClient, or name the same endpoints if it is one cluster";
        Assert.Contains(expected, Assert.Throws<OptionsValidationException>(host.Services.GetRequiredService<TenetClient>).Message);
        Assert.Contains(expected, Assert.Throws<OptionsValidationException>(() => host.Services.GetRequiredKeyedService<TenetClient>("named")).Message);
        AggregateException refused = await Assert.ThrowsAsync<AggregateException>(() => host.StartAsync());
        Assert.All(refused.InnerExceptions, each => Assert.Contains(expected, each.Message));
    }

    [Fact]
    public void Two_registrations_with_different_prefixes_never_become_one_client()
    {
        ServiceCollection services = new();
        services.AddTenetClient(static options => options.Endpoints = ["a.example:2379"]);
        services.AddTenetClient(static options => (options.Endpoints, options.Prefix) = (["a.example:2379"], "app/"));
        using ServiceProvider provider = services.BuildServiceProvider();
        string message = Assert.Throws<OptionsValidationException>(provider.GetRequiredService<TenetClient>).Message;
        Assert.Contains("a client is registered with the prefix '' and with 'app/': give one of them a name with AddKeyedTenetClient, or use WithPrefix", message);
    }

    [Fact]
    public async Task Registrations_of_one_cluster_share_a_client_and_may_refine_it()
    {
        ServiceCollection services = new();
        services.AddTenetClient(options => options.Endpoints = ["a.example:2379", "http://b.example:2379"]);
        services.AddTenetClient(options => options.Endpoints = ["http://B.example:2379", "a.example:2379"]);
        services.AddTenetClient(options => options.CallTimeout = TimeSpan.FromSeconds(3));
        services.Configure<TenetClientOptions>(options => options.User = "app");
        services.PostConfigure<TenetClientOptions>(options => options.Password = "secret");
        await using ServiceProvider provider = services.BuildServiceProvider();
        TenetClientOptions options = provider.GetRequiredService<IOptions<TenetClientOptions>>().Value;
        Assert.Equal(["a.example:2379", "http://b.example:2379"], options.Endpoints);
        Assert.Equal((TimeSpan.FromSeconds(3), "app", "secret"), (options.CallTimeout, options.User, options.Password));
        Assert.Single(provider.GetServices<TenetClient>());
    }

    [Fact]
    public void A_container_may_dispose_its_client_synchronously()
    {
        ServiceCollection services = new();
        services.AddTenetClient(options => options.Endpoints.Add("127.0.0.1:1"));
        TenetClient client;
        using (ServiceProvider provider = services.BuildServiceProvider())
            client = provider.GetRequiredService<TenetClient>();
        client.Dispose();
        Assert.True(client.Invoker.IsDisposed);
    }

    [Fact]
    public async Task A_host_with_options_that_cannot_serve_does_not_start()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddTenetClient(options => options.Endpoints.Add("ftp://here"));
        using IHost host = builder.Build();
        OptionsValidationException refused = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
        Assert.Contains("'ftp://here' is not an endpoint", refused.Message);
    }

    private static IEnumerable<string> EndpointsOf(TenetClient client) => client.Invoker.Pool.All.Select(static endpoint => endpoint.Channel.Endpoint);
}
