using Tenet.Client;
using Tenet.Extensions.Configuration;

// In this namespace, so that the methods appear wherever a configuration is built.
namespace Microsoft.Extensions.Configuration;

/// <summary>Adds keys of a cluster to the settings of an application.</summary>
public static class TenetConfigurationExtensions
{
    /// <summary>
    /// Adds the keys with a prefix: with the prefix <c>app/</c>, the key <c>app/Logging/Level</c> is the setting <c>Logging:Level</c>.
    /// Settings change when the keys change.
    /// </summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="client">The cluster. The configuration does not dispose it.</param>
    /// <param name="prefix">The beginning of the keys.</param>
    /// <param name="configure">Sets further options.</param>
    public static IConfigurationBuilder AddTenet(this IConfigurationBuilder builder, TenetClient client, string prefix, Action<TenetConfigurationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        return Add(builder, () => client, ownsClient: false, prefix, configure);
    }

    /// <summary>Like the other overload, but creates its own client.</summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="endpoints">
    /// A connection string: the cluster's endpoints, separated by commas, <c>ConnectionFile=…</c>, or <c>Endpoints=…;User=…;Password=…;TrustedCaFile=…</c>.
    /// </param>
    /// <param name="prefix">The beginning of the keys.</param>
    /// <param name="configure">Sets further options.</param>
    public static IConfigurationBuilder AddTenet(this IConfigurationBuilder builder, string endpoints, string prefix, Action<TenetConfigurationOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(endpoints);

        // Each provider creates and disposes its own client. This one only makes an invalid connection string fail at once.
        new TenetClient(endpoints).Dispose();
        return Add(builder, () => new TenetClient(endpoints), ownsClient: true, prefix, configure);
    }

    /// <summary>
    /// Like the other overloads, but creates its own client with the options that <c>AddTenetClient(NAME)</c> reads: <c>ConnectionStrings:NAME</c>, and
    /// then the section <c>Tenet:Client:NAME</c>. They are read now, so the cluster's keys cannot change them.
    /// </summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="configuration">The settings so far. In a host, that is <c>builder.Configuration</c> too.</param>
    /// <param name="name">The name of the cluster in those settings.</param>
    /// <param name="prefix">The beginning of the keys, after the client's own <c>Prefix</c> if it has one.</param>
    /// <param name="configure">Sets further options.</param>
    /// <exception cref="ArgumentException">The client's options are missing or invalid.</exception>
    public static IConfigurationBuilder AddTenet(this IConfigurationBuilder builder, IConfiguration configuration, string name, string prefix, Action<TenetConfigurationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentException.ThrowIfNullOrEmpty(name);
        TenetClientOptions options = new();
        ClientSettings.Read(options, configuration, name);
        options.Check();
        return Add(builder, () => new TenetClient(options), ownsClient: true, prefix, configure);
    }

    private static IConfigurationBuilder Add(IConfigurationBuilder builder, Func<TenetClient> client, bool ownsClient, string prefix, Action<TenetConfigurationOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(prefix);
        TenetConfigurationOptions options = new();
        configure?.Invoke(options);
        return builder.Add(new TenetConfigurationSource(client, ownsClient, prefix, options));
    }
}
