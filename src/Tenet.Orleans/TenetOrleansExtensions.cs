using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Orleans.Messaging;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Tenet.Client;
using Tenet.Orleans;

// In this namespace, so that the methods appear wherever UseOrleans does.
namespace Microsoft.Extensions.Hosting;

/// <summary>Stores Orleans' membership, reminders, grain directory and grain state in a Tenet or etcd cluster.</summary>
/// <remarks>
/// Each method uses the host's <see cref="TenetClient"/>, or the one with a service key. Add it with <c>builder.AddTenetClient("NAME")</c> or
/// <c>builder.AddKeyedTenetClient("NAME")</c>.
/// </remarks>
public static class TenetOrleansExtensions
{
    /// <summary>Silos find each other, and agree on which of them are alive, through the cluster.</summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="serviceKey">The key of the <see cref="TenetClient"/> among the host's services; null for the one without a key.</param>
    public static ISiloBuilder UseTenetClustering(this ISiloBuilder builder, string? serviceKey = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddMembershipTable(builder.Services, serviceKey);
        return builder;
    }

    /// <summary>As <see cref="UseTenetClustering(ISiloBuilder, string?)"/>, and adds the host's <see cref="TenetClient"/> with these options.</summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="configure">Sets the endpoints and other options.</param>
    public static ISiloBuilder UseTenetClustering(this ISiloBuilder builder, Action<TenetClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddTenetClient(configure);
        return builder.UseTenetClustering();
    }

    /// <summary>The client finds silos through the cluster.</summary>
    /// <param name="builder">The client's builder.</param>
    /// <param name="serviceKey">The key of the <see cref="TenetClient"/> among the host's services; null for the one without a key.</param>
    public static IClientBuilder UseTenetClustering(this IClientBuilder builder, string? serviceKey = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddMembershipTable(builder.Services, serviceKey);
        builder.Services.AddSingleton<IGatewayListProvider, TenetGatewayListProvider>();
        return builder;
    }

    /// <summary>As <see cref="UseTenetClustering(IClientBuilder, string?)"/>, and adds the host's <see cref="TenetClient"/> with these options.</summary>
    /// <param name="builder">The client's builder.</param>
    /// <param name="configure">Sets the endpoints and other options.</param>
    public static IClientBuilder UseTenetClustering(this IClientBuilder builder, Action<TenetClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddTenetClient(configure);
        return builder.UseTenetClustering();
    }

    /// <summary>Reminders are kept in the cluster.</summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="serviceKey">The key of the <see cref="TenetClient"/> among the host's services; null for the one without a key.</param>
    public static ISiloBuilder UseTenetReminderService(this ISiloBuilder builder, string? serviceKey = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.AddReminders();
        builder.Services.AddSingleton<IReminderTable>(services => new TenetReminderTable(Client(services, serviceKey), services.GetRequiredService<IOptions<ClusterOptions>>()));
        return builder;
    }

    /// <summary>
    /// Adds a grain directory in the cluster, for grains with <c>[GrainDirectory("NAME")]</c>. Each activation costs a write.
    /// </summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="name">The name of the directory.</param>
    /// <param name="serviceKey">The key of the <see cref="TenetClient"/> among the host's services; null for the one without a key.</param>
    public static ISiloBuilder AddTenetGrainDirectory(this ISiloBuilder builder, string name, string? serviceKey = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return builder.AddGrainDirectory(name, (services, _) => new TenetGrainDirectory(Client(services, serviceKey), services.GetRequiredService<IOptions<ClusterOptions>>().Value, name));
    }

    /// <summary>Grains without a directory of their own use one in the cluster. Otherwise as <see cref="AddTenetGrainDirectory"/>.</summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="serviceKey">The key of the <see cref="TenetClient"/> among the host's services; null for the one without a key.</param>
    public static ISiloBuilder UseTenetGrainDirectoryAsDefault(this ISiloBuilder builder, string? serviceKey = null) =>
        builder.AddTenetGrainDirectory(GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY, serviceKey);

    /// <summary>
    /// Adds a storage in the cluster, for states with <c>[PersistentState("STATE", "NAME")]</c>. It is for small states that change seldom: a
    /// state may have 1.5 MB, and each write is synced to the disks of a majority.
    /// </summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="name">The name of the storage.</param>
    /// <param name="serviceKey">The key of the <see cref="TenetClient"/> among the host's services; null for the one without a key.</param>
    public static ISiloBuilder AddTenetGrainStorage(this ISiloBuilder builder, string name, string? serviceKey = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        builder.Services.AddGrainStorage(name, (services, _) => new TenetGrainStorage(
            Client(services, serviceKey),
            services.GetRequiredService<IOptions<ClusterOptions>>().Value,
            name,
            services.GetKeyedService<IGrainStorageSerializer>(name) ?? services.GetRequiredService<IGrainStorageSerializer>(),
            services.GetRequiredService<IActivatorProvider>()));
        return builder;
    }

    /// <summary>States without a storage of their own use one in the cluster. Otherwise as <see cref="AddTenetGrainStorage"/>.</summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="serviceKey">The key of the <see cref="TenetClient"/> among the host's services; null for the one without a key.</param>
    public static ISiloBuilder AddTenetGrainStorageAsDefault(this ISiloBuilder builder, string? serviceKey = null) =>
        builder.AddTenetGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, serviceKey);

    private static void AddMembershipTable(IServiceCollection services, string? serviceKey)
    {
        services.TryAddSingleton(provider => new TenetMembershipTable(Client(provider, serviceKey), provider.GetRequiredService<IOptions<ClusterOptions>>(), new RestoreGuard(provider)));
        services.AddSingleton<IMembershipTable>(static provider => provider.GetRequiredService<TenetMembershipTable>());
    }

    private static TenetClient Client(IServiceProvider services, string? serviceKey) => serviceKey is null
        ? services.GetService<TenetClient>() ?? throw new OrleansConfigurationException("there is no TenetClient: add it to the host with builder.AddTenetClient(\"NAME\")")
        : services.GetKeyedService<TenetClient>(serviceKey)
            ?? throw new OrleansConfigurationException($"there is no TenetClient with the key '{serviceKey}': add it to the host with builder.AddKeyedTenetClient(\"{serviceKey}\")");
}
