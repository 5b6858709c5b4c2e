using System.Text.Json;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Tenet.Aspire.Hosting.Tests;

/// <summary>The application's model, without starting anything.</summary>
public sealed class ModelTests
{
    [Fact]
    public void A_connection_string_has_the_addresses_of_all_members()
    {
        IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder();
        TenetResource etcd = builder.AddTenet("etcd", members: 3).Resource;
        Assert.Equal("{etcd.bindings.client.url},{etcd-2.bindings.client.url},{etcd-3.bindings.client.url}", etcd.ConnectionStringExpression.ValueExpression);
        Assert.Equal(["etcd", "etcd-2", "etcd-3"], builder.Resources.OfType<ExecutableResource>().Select(static member => member.Name));
    }

    [Fact]
    public void Clients_can_be_given_a_fixed_port()
    {
        TenetResource etcd = DistributedApplication.CreateBuilder().AddTenet("etcd", port: 2379).Resource;
        Assert.Equal(2379, Assert.Single(etcd.Annotations.OfType<EndpointAnnotation>()).Port);
    }

    [Fact]
    public async Task In_production_the_connection_string_is_a_parameter()
    {
        using TemporaryDirectory directory = new();
        IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(["--operation", "publish", "--step", "publish-manifest", "--output-path", directory["manifest.json"]]);
        IResourceBuilder<TenetResource> etcd = builder.AddTenet("etcd", members: 3);
        builder.AddContainer("shop", "shop").WithReference(etcd);
        await using DistributedApplication application = builder.Build();
        await application.RunAsync();
        using JsonDocument manifest = JsonDocument.Parse(await File.ReadAllTextAsync(directory["manifest.json"]));
        JsonElement resources = manifest.RootElement.GetProperty("resources");
        Assert.Equal(["etcd", "shop"], resources.EnumerateObject().Select(static resource => resource.Name));
        Assert.Equal("parameter.v0", resources.GetProperty("etcd").GetProperty("type").GetString());
        Assert.Equal("{etcd.connectionString}", resources.GetProperty("shop").GetProperty("env").GetProperty("ConnectionStrings__etcd").GetString());
    }

    [Fact]
    public void Data_of_another_number_of_members_is_refused()
    {
        using TemporaryDirectory data = new();
        Cluster(1).Prepare();
        InvalidOperationException refused = Assert.Throws<InvalidOperationException>(() => Cluster(3).Prepare());
        Assert.Equal($"{data.Path} has the data of 1 members, but AddTenet names 3. Remove the directory, or name as many.", refused.Message);

        Cluster Cluster(int members) => DistributedApplication.CreateBuilder().AddTenet("etcd", members: members).WithDataDirectory(data.Path).Resource.Cluster;
    }
}
