using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Tenet.Client;

namespace Tenet.Aspire.Hosting.Tests;

/// <summary>Aspire starts the members, as in an application.</summary>
public sealed class AspireTests
{
    private readonly CancellationToken _timeout = new CancellationTokenSource(TimeSpan.FromSeconds(120)).Token;

    [Fact]
    [Trait("Run", "Long")]
    public async Task Three_members_serve_whoever_gets_their_connection_string_and_keep_their_data()
    {
        using TemporaryDirectory data = new();
        Assert.Equal("3 members: greeting is missing", await RunAsync(data.Path));
        Assert.Equal("3 members: greeting = hello", await RunAsync(data.Path));
    }

    private async Task<string> RunAsync(string data)
    {
        IDistributedApplicationBuilder builder = Builder();
        IResourceBuilder<TenetResource> etcd = builder.AddTenet("etcd", members: 3).WithDataDirectory(data);
        await using DistributedApplication application = builder.Build();
        await application.StartAsync(_timeout);
        await application.Services.GetRequiredService<ResourceNotificationService>().WaitForResourceHealthyAsync("etcd", _timeout);

        HostApplicationBuilder project = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        project.Configuration["ConnectionStrings:etcd"] = await etcd.Resource.ConnectionStringExpression.GetValueAsync(_timeout);
        project.AddTenetClient("etcd");
        using IHost host = project.Build();
        TenetClient client = host.Services.GetRequiredService<TenetClient>();
        int members = (await client.Cluster.ListAsync(cancellation: _timeout)).Count;
        string greeting = await client.Kv.GetAsync("greeting", cancellation: _timeout) is { } found ? found.ToString() : "greeting is missing";
        await client.Kv.PutAsync("greeting", "hello", cancellation: _timeout);
        await application.StopAsync(_timeout);
        return $"{members} members: {greeting}";
    }

    private static IDistributedApplicationBuilder Builder() => DistributedApplication.CreateBuilder(
        new DistributedApplicationOptions { AssemblyName = typeof(AspireTests).Assembly.GetName().Name, DisableDashboard = true });
}
