using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Tenet.Client;
using Tenet.Client.Embedding;

// In this namespace, so that the methods appear wherever IServiceCollection is used.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds <see cref="TenetClient"/> to a service collection, one for each cluster.</summary>
public static class TenetClientServiceCollectionExtensions
{
    /// <summary>
    /// Adds the program's <see cref="TenetClient"/>. Invalid options cause an <see cref="OptionsValidationException"/> when the host
    /// starts, or without a host at first use.
    /// </summary>
    /// <remarks>
    /// A program and its libraries may all call this for the same cluster; they share one client. Two calls with different endpoints are an
    /// error, because one of the callers would otherwise use the wrong cluster. Use <c>AddKeyedTenetClient</c> for further clusters.
    /// </remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Sets the endpoints and other options, for example from a configuration section.</param>
    public static OptionsBuilder<TenetClientOptions> AddTenetClient(this IServiceCollection services, Action<TenetClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        DefaultClient.RemoveFrom(services);
        services.TryAddSingleton(static provider => Create(provider, provider.GetRequiredService<IOptions<TenetClientOptions>>().Value));
        return AddOptions(services, Options.Options.DefaultName, configure);
    }

    /// <summary>
    /// Adds a named <see cref="TenetClient"/>. Get it with <c>[FromKeyedServices("name")] TenetClient client</c> or
    /// <c>GetRequiredKeyedService&lt;TenetClient&gt;("name")</c>. Its options have the same name.
    /// </summary>
    /// <remarks>Calls with the same name share one client, as with <see cref="AddTenetClient"/>.</remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The program's name for the cluster.</param>
    /// <param name="configure">Sets the endpoints and other options, for example from a configuration section.</param>
    public static OptionsBuilder<TenetClientOptions> AddKeyedTenetClient(this IServiceCollection services, string name, Action<TenetClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(name);
        services.TryAddKeyedSingleton(name, static (provider, key) => Create(provider, provider.GetRequiredService<IOptionsMonitor<TenetClientOptions>>().Get((string)key!)));
        return AddOptions(services, name, configure);
    }

    /// <summary>
    /// Adds a named <see cref="TenetClient"/> with the options of this name in a configuration: <c>ConnectionStrings:NAME</c> and then the
    /// section <c>Tenet:Client:NAME</c>. For libraries; programs have <c>builder.AddKeyedTenetClient("NAME")</c>.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The name of the cluster in the configuration, and the key of the service.</param>
    /// <param name="configuration">The configuration.</param>
    public static OptionsBuilder<TenetClientOptions> AddKeyedTenetClient(this IServiceCollection services, string name, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return services.AddKeyedTenetClient(name, options => ClientSettings.Read(options, configuration, name));
    }

    private static OptionsBuilder<TenetClientOptions> AddOptions(IServiceCollection services, string name, Action<TenetClientOptions> configure)
    {
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPostConfigureOptions<TenetClientOptions>, TenetClientOptionsCheck>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<TenetClientOptions>, TenetClientOptionsCheck>());
        return services.AddOptions<TenetClientOptions>(name)
            .Configure(static options => options.Registrations.Begin(options))
            .Configure(configure)
            .ValidateOnStart();
    }

    private static TenetClient Create(IServiceProvider provider, TenetClientOptions options) => new(options, provider.GetService<ILogger<TenetClient>>());
}
