using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Tenet.Client;
using Tenet.Extensions.Hosting;

// In this namespace, so that the methods appear wherever services are registered.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds features to a host that use its <see cref="TenetClient"/>.</summary>
public static class TenetHostingExtensions
{
    private static readonly TimeSpan s_timeToLive = TimeSpan.FromSeconds(10);

    /// <summary>Registers an instance of a service while the host runs: the key <c>services/SERVICE/ADDRESS</c> has the address as its value.</summary>
    /// <remarks>
    /// The key lies below the client's <see cref="TenetClientOptions.Prefix"/>. It is written after the host has started, written again if it is lost,
    /// and deleted before the host stops its services.
    /// </remarks>
    /// <param name="services">The services, with a <see cref="TenetClient"/>.</param>
    /// <param name="service">The name of the service.</param>
    /// <param name="address">The address of this instance.</param>
    /// <param name="timeToLive">How long the key stays if the process dies; 10 s by default.</param>
    public static IServiceCollection AddTenetRegistration(this IServiceCollection services, string service, string address, TimeSpan? timeToLive = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(service);
        ArgumentException.ThrowIfNullOrEmpty(address);
        return services.AddSingleton<IHostedService>(provider => new ServiceRegistration(
            provider.GetRequiredService<TenetClient>(),
            $"services/{service}/{address}",
            address,
            timeToLive ?? s_timeToLive,
            provider.GetService<IHostApplicationLifetime>(),
            provider.GetRequiredService<ILogger<ServiceRegistration>>()));
    }

    /// <summary>Keeps the keys of data protection in the cluster, so that all instances read each other's cookies and tokens.</summary>
    /// <param name="builder">From <c>AddDataProtection</c>, with a <see cref="TenetClient"/> among the services.</param>
    /// <param name="prefix">The beginning of the keys in the cluster. Any user who may read them can forge cookies.</param>
    public static IDataProtectionBuilder PersistKeysToTenet(this IDataProtectionBuilder builder, string prefix)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        builder.Services.AddOptions<KeyManagementOptions>().Configure<TenetClient>((options, client) => options.XmlRepository = new ProtectionKeys(client, prefix));
        return builder;
    }
}
