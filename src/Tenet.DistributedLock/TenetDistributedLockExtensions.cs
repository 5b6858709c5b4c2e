using Medallion.Threading;
using Tenet.Client;
using Tenet.DistributedLock;

// In this namespace, so that the method appears wherever services are registered.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the locks of a cluster to a host.</summary>
public static class TenetDistributedLockExtensions
{
    /// <summary>
    /// Adds <see cref="IDistributedLockProvider"/>, <see cref="IDistributedReaderWriterLockProvider"/> and
    /// <see cref="IDistributedSemaphoreProvider"/> over the host's <see cref="TenetClient"/>.
    /// </summary>
    /// <param name="services">The services, with a <see cref="TenetClient"/>.</param>
    /// <param name="options">Settings of the lease behind each lock; null for the defaults.</param>
    /// <param name="client">The name of the client, if it was added with <c>AddKeyedTenetClient</c>.</param>
    public static IServiceCollection AddTenetDistributedLocks(this IServiceCollection services, LockOptions? options = null, string? client = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddSingleton(provider => new TenetDistributedSynchronizationProvider(
            client is null ? provider.GetRequiredService<TenetClient>() : provider.GetRequiredKeyedService<TenetClient>(client), options));
        services.AddSingleton<IDistributedLockProvider>(Provider);
        services.AddSingleton<IDistributedReaderWriterLockProvider>(Provider);
        return services.AddSingleton<IDistributedSemaphoreProvider>(Provider);
    }

    private static TenetDistributedSynchronizationProvider Provider(IServiceProvider services) => services.GetRequiredService<TenetDistributedSynchronizationProvider>();
}
