using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Tenet.Client;
using Tenet.Client.Embedding;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Services;
using Tenet.Hosting.Settings;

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
    /// <remarks>
    /// The host also gets an in-process <see cref="TenetClient"/> of the member, unless it registers one without a key itself, before or after this call.
    /// </remarks>
    /// <param name="builder">The host's builder.</param>
    /// <param name="configure">Changes the configured options.</param>
    public static IHostApplicationBuilder AddTenetServer(this IHostApplicationBuilder builder, Action<TenetServerOptions>? configure = null)
    {
        Add(builder, Options.DefaultName, Section, configure);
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
        Add(builder, key, $"{Section}:{key}", configure);
        return builder;
    }

    /// <summary>
    /// Same as <see cref="AddTenetServer(IHostApplicationBuilder, Action{TenetServerOptions}?)"/>, without a configuration section.
    /// </summary>
    public static IServiceCollection AddTenetServer(this IServiceCollection services, Action<TenetServerOptions>? configure = null)
    {
        Add(services, Options.DefaultName, configure);
        return services;
    }

    /// <summary>
    /// Same as <see cref="AddTenetServer(IHostApplicationBuilder, string, Action{TenetServerOptions}?)"/>, without a configuration section.
    /// </summary>
    public static IServiceCollection AddTenetServer(this IServiceCollection services, string key, Action<TenetServerOptions>? configure = null)
    {
        Add(services, key, configure);
        return services;
    }

    /// <summary>
    /// Gets a member before the host is built, so that a configuration source can read from it without a port. The member starts with its first user,
    /// and with the settings that it has now.
    /// </summary>
    /// <param name="builder">The host's builder.</param>
    /// <param name="key">The key of the member, if it has one.</param>
    /// <exception cref="InvalidOperationException">The member was not added to this builder, or its options depend on services of the host.</exception>
    /// <exception cref="OptionsValidationException">Its settings cannot be used.</exception>
    public static TenetServer GetTenetServer(this IHostApplicationBuilder builder, string key = "") =>
        EarlyServerOf(builder, key)?.Server ?? throw new InvalidOperationException($"call builder.AddTenetServer({(key.Length == 0 ? "" : $"\"{key}\"")}) first");

    private static EarlyServer? EarlyServerOf(IHostApplicationBuilder builder, string key) =>
        EmbeddedMembers.Of(builder.Configuration).Members.OfType<EarlyServer>().FirstOrDefault(member => member.Key == key);

    private static void Add(IHostApplicationBuilder builder, string key, string section, Action<TenetServerOptions>? configure)
    {
        IServiceCollection services = builder.Services;
        Add(services, key, configure: null);
        if (EarlyServerOf(builder, key) is null)
        {
            EarlyServer early = new(builder, key);
            EmbeddedMembers.Of(builder.Configuration).Members.Add(early);
            services.AddKeyedSingleton(key, early);
            services.AddOptions<TenetServerOptions>(key)
                .Configure<IConfiguration>((bound, configuration) => ServerSection.Bind(configuration.GetSection(section), bound, MemberKeys(services)));
            services.AddSingleton<IOptionsChangeTokenSource<TenetServerOptions>>(
                provider => new ConfigurationChangeTokenSource<TenetServerOptions>(key, provider.GetRequiredService<IConfiguration>()));
        }

        // After the section, which it overrides.
        Add(services, key, configure);
    }

    /// <summary>A second call with the same key only changes the options.</summary>
    private static void Add(IServiceCollection services, string key, Action<TenetServerOptions>? configure)
    {
        if (!MemberKeys(services).Contains(key))
            Register(services, key);
        if (configure is not null)
            services.Configure(key, configure);
    }

    private static void Register(IServiceCollection services, string key)
    {
        OptionsBuilder<TenetServerOptions> options = services.AddOptions<TenetServerOptions>(key).ValidateOnStart();
        if (key.Length > 0)
            options.Configure(named => named.Name = key);
        else
            RegisterWithoutKey(services);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<TenetServerOptions>, ServerOptionsReader>());
        services.AddKeyedSingleton(key, (provider, _) => Create(provider, key));

        // A host takes each step of its start in this order, and each step of its stop in the reverse one.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => provider.GetRequiredKeyedService<TenetServer>(key)));
        string suffix = key.Length == 0 ? "" : ":" + key;
        services.AddHealthChecks()
            .Add(Check($"tenet-live{suffix}", key, ready: false))
            .Add(Check($"tenet-ready{suffix}", key, ready: true));
    }

    private static void RegisterWithoutKey(IServiceCollection services)
    {
        services.AddSingleton(static provider => provider.GetRequiredKeyedService<TenetServer>(Options.DefaultName));

        // The client is made after the member, so the container disposes it first.
        services.TryAdd(new DefaultClient(static provider => provider.GetRequiredService<TenetServer>().CreateClient(configure: null, provider.GetService<ILogger<TenetClient>>())));
    }

    private static TenetServer Create(IServiceProvider provider, string key)
    {
        IOptionsMonitor<TenetServerOptions> options = provider.GetRequiredService<IOptionsMonitor<TenetServerOptions>>();
        ILoggerFactory loggers = provider.GetRequiredService<ILoggerFactory>();
        TenetServer server = provider.GetKeyedService<EarlyServer>(key)?.Complete(() => options.Get(key), loggers) ?? new TenetServer(Read).Attach(Read, loggers);
        foreach (IConfigurationSection unread in UnreadSettings(provider))
            server.Log.Warn($"{unread.Path} has no effect: no member of this host reads it. builder.AddTenetServer() reads Tenet, and with a key Tenet:KEY");
        return server;

        TenetOptions Read(ILog log) => ServerOptionsReader.Read(options.Get(key), log);
    }

    /// <summary>A member without a key reports the unknown keys of the section itself. Other members would leave its settings unnoticed.</summary>
    private static IEnumerable<IConfigurationSection> UnreadSettings(IServiceProvider provider)
    {
        if (provider.GetKeyedService<EarlyServer>(Options.DefaultName) is not null || provider.GetService<IConfiguration>() is not { } configuration)
            return [];
        return configuration.GetSection(Section).GetChildren()
            .Where(entry => SectionKeys.Find(entry.Key, SectionKeys.Top) is not null && provider.GetKeyedService<EarlyServer>(entry.Key) is null);
    }

    private static string[] MemberKeys(IServiceCollection services) =>
        [.. services.Where(static service => service.ServiceType == typeof(TenetServer)).Select(static service => service.ServiceKey).OfType<string>()];

    private static HealthCheckRegistration Check(string name, string key, bool ready) => new(
        name,
        provider => new TenetHealthCheck(provider.GetRequiredKeyedService<TenetServer>(key), ready),
        HealthStatus.Unhealthy,
        [ready ? "ready" : "live"]);
}
