using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Tenet.Hosting.Services;

namespace Tenet.Hosting;

/// <summary>Adds members to a .NET host.</summary>
public static class TenetServerExtensions
{
    /// <summary>The configuration section of a member without a key. Members with a key use sections below it.</summary>
    public const string Section = "Tenet";

    /// <summary>
    /// Runs a member in the host, configured by the section <c>Tenet</c>. The member is the service <see cref="TenetServer"/>, logs to the
    /// host's log, and has the health checks <c>tenet-live</c> and <c>tenet-ready</c> with the tags <c>live</c> and <c>ready</c>.
    /// </summary>
    /// <param name="builder">The host's builder.</param>
    /// <param name="configure">Changes the configured options.</param>
    public static IHostApplicationBuilder AddTenetServer(this IHostApplicationBuilder builder, Action<TenetServerOptions>? configure = null)
    {
        Add(builder.Services, Options.DefaultName, Section, configure);
        return builder;
    }

    /// <summary>
    /// Runs one of several members in the host, configured by the section <c>Tenet:KEY</c>. The member is a keyed service with the health
    /// checks <c>tenet-live:KEY</c> and <c>tenet-ready:KEY</c>.
    /// </summary>
    /// <param name="builder">The host's builder.</param>
    /// <param name="key">The key of the service. It is also the member's name, unless the configuration has another.</param>
    /// <param name="configure">Changes the configured options.</param>
    public static IHostApplicationBuilder AddTenetServer(this IHostApplicationBuilder builder, string key, Action<TenetServerOptions>? configure = null)
    {
        Add(builder.Services, key, $"{Section}:{key}", configure);
        return builder;
    }

    /// <summary>
    /// Same as <see cref="AddTenetServer(IHostApplicationBuilder, Action{TenetServerOptions}?)"/>, without a configuration section.
    /// </summary>
    public static IServiceCollection AddTenetServer(this IServiceCollection services, Action<TenetServerOptions>? configure = null)
    {
        Add(services, Options.DefaultName, section: null, configure);
        return services;
    }

    /// <summary>
    /// Same as <see cref="AddTenetServer(IHostApplicationBuilder, string, Action{TenetServerOptions}?)"/>, without a configuration section.
    /// </summary>
    public static IServiceCollection AddTenetServer(this IServiceCollection services, string key, Action<TenetServerOptions>? configure = null)
    {
        Add(services, key, section: null, configure);
        return services;
    }

    private static void Add(IServiceCollection services, string key, string? section, Action<TenetServerOptions>? configure)
    {
        OptionsBuilder<TenetServerOptions> options = services.AddOptions<TenetServerOptions>(key).ValidateOnStart();
        if (key.Length > 0)
            options.Configure(named => named.Name = key);
        else
            services.AddSingleton(static provider => provider.GetRequiredKeyedService<TenetServer>(Options.DefaultName));
        if (section is not null)
        {
            options.Configure<IConfiguration>((bound, configuration) => ServerSection.Bind(configuration.GetSection(section), bound, MemberKeys(services)));
            services.AddSingleton<IOptionsChangeTokenSource<TenetServerOptions>>(
                provider => new ConfigurationChangeTokenSource<TenetServerOptions>(key, provider.GetRequiredService<IConfiguration>()));
        }

        if (configure is not null)
            options.Configure(configure);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<TenetServerOptions>, ServerOptionsReader>());
        services.AddKeyedSingleton(key, static (provider, name) => new TenetServer(
            log => ServerOptionsReader.Read(provider.GetRequiredService<IOptionsMonitor<TenetServerOptions>>().Get((string)name!), log),
            provider.GetRequiredService<ILoggerFactory>()));
        services.AddSingleton<IHostedService>(provider => provider.GetRequiredKeyedService<TenetServer>(key));
        string suffix = key.Length == 0 ? "" : ":" + key;
        services.AddHealthChecks()
            .Add(Check($"tenet-live{suffix}", key, ready: false))
            .Add(Check($"tenet-ready{suffix}", key, ready: true));
    }

    private static string[] MemberKeys(IServiceCollection services) =>
        [.. services.Where(static service => service.ServiceType == typeof(TenetServer)).Select(static service => service.ServiceKey).OfType<string>()];

    private static HealthCheckRegistration Check(string name, string key, bool ready) => new(
        name,
        provider => new TenetHealthCheck(provider.GetRequiredKeyedService<TenetServer>(key), ready),
        HealthStatus.Unhealthy,
        [ready ? "ready" : "live"]);
}
