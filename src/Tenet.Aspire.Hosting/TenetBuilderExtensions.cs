using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Tenet.Aspire.Hosting;

// In this namespace, so that the methods appear in every app host.
namespace Aspire.Hosting;

/// <summary>Adds Tenet clusters to an Aspire application.</summary>
public static class TenetBuilderExtensions
{
    /// <summary>Adds a cluster that runs while the application runs, without containers. Its data is removed at the end.</summary>
    /// <remarks>
    /// A project with <c>WithReference</c> gets the connection string, which <c>builder.AddTenetClient(NAME)</c> of Tenet.Client reads. The
    /// resource is healthy when the cluster serves. When the application is published, the connection string is a parameter.
    /// </remarks>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The port for clients of the first member; any free one if null.</param>
    /// <param name="members">The number of members: one, or three to try what happens when one stops.</param>
    public static IResourceBuilder<TenetResource> AddTenet(this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null, int members = 1)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        Cluster cluster = new();
        IResourceBuilder<TenetResource> first = AddMember(builder, new TenetResource(name, builder.AppHostDirectory, cluster), cluster, port);
        for (int i = 2; i <= members; i++)
            AddMember(builder, new ExecutableResource($"{name}-{i}", Cluster.Command, builder.AppHostDirectory), cluster, port: null).WithParentRelationship(first).ExcludeFromManifest();
        if (builder.ExecutionContext.IsRunMode)
            builder.OnBeforeStart((start, _) => PrepareAsync(cluster, start.Services));
        ParameterResourceBuilderExtensions.ConfigureConnectionStringManifestPublisher(first);
        return first;
    }

    /// <summary>Keeps the data of all members in a directory, for the next time that the application runs.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="path">The directory; a relative path begins at the directory of the app host.</param>
    public static IResourceBuilder<TenetResource> WithDataDirectory(this IResourceBuilder<TenetResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(path);
        builder.Resource.Cluster.DataDirectory = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    private static IResourceBuilder<T> AddMember<T>(IDistributedApplicationBuilder builder, T member, Cluster cluster, int? port)
        where T : ExecutableResource
    {
        cluster.Members.Add(member);
        string endpoint = Cluster.ClientEndpoint(member).EndpointName;
        return builder.AddResource(member)
            .WithHttpEndpoint(port, name: endpoint)
            .WithHttpHealthCheck("/readyz", endpointName: endpoint)
            .WithArgs(context => cluster.AddArguments(member, context.Args));
    }

    private static Task PrepareAsync(Cluster cluster, IServiceProvider services)
    {
        if (cluster.Prepare() is { } temporary)
            services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.Register(() => Remove(temporary));
        return Task.CompletedTask;
    }

    private static void Remove(string directory)
    {
        try
        {
            Directory.Delete(directory, recursive: true);
        }
        catch (IOException)
        {
            // A member has not ended yet and writes there. The system removes temporary directories sooner or later.
        }
    }
}
