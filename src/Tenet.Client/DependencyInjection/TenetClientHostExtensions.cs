using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Tenet.Client;
using Tenet.Client.Observability;

// In this namespace, so that the methods appear wherever a host is built.
namespace Microsoft.Extensions.Hosting;

/// <summary>Adds <see cref="TenetClient"/> to a host, with options from the host's configuration, a health check, metrics and traces.</summary>
public static class TenetClientHostExtensions
{
    /// <summary>Adds the program's <see cref="TenetClient"/>.</summary>
    /// <remarks>
    /// The options come from <c>ConnectionStrings:NAME</c>, then from the section <c>Tenet:Client:NAME</c>, then from
    /// <paramref name="configure"/>. A connection string is a list of endpoints (<c>http://a:2379,http://b:2379</c>) or has settings
    /// (<c>Endpoints=a:2379,b:2379;User=app;Password=…;TrustedCaFile=ca.pem</c>, or <c>ConnectionFile=app/connection.json</c>). Options
    /// that are not valid stop the host's start; the message names their keys.
    /// </remarks>
    /// <param name="builder">The host's builder.</param>
    /// <param name="name">The name of the cluster in the configuration.</param>
    /// <param name="configure">Sets what is not in the configuration.</param>
    public static OptionsBuilder<TenetClientOptions> AddTenetClient(this IHostApplicationBuilder builder, string name, Action<TenetClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        AddObservation(builder.Services, name, static (services, _) => services.GetRequiredService<TenetClient>());
        return builder.Services.AddTenetClient(Configured(builder, name, configure));
    }

    /// <summary>
    /// Adds a <see cref="TenetClient"/> for one more cluster. Get it with <c>[FromKeyedServices("NAME")] TenetClient client</c>. Otherwise
    /// as <see cref="AddTenetClient"/>.
    /// </summary>
    /// <param name="builder">The host's builder.</param>
    /// <param name="name">The name of the cluster in the configuration, and the key of the service.</param>
    /// <param name="configure">Sets what is not in the configuration.</param>
    public static OptionsBuilder<TenetClientOptions> AddKeyedTenetClient(this IHostApplicationBuilder builder, string name, Action<TenetClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        AddObservation(builder.Services, name, static (services, key) => services.GetRequiredKeyedService<TenetClient>(key));
        return builder.Services.AddKeyedTenetClient(name, Configured(builder, name, configure));
    }

    private static Action<TenetClientOptions> Configured(IHostApplicationBuilder builder, string name, Action<TenetClientOptions>? configure) => options =>
    {
        ClientSettings.Read(options, builder.Configuration, name);
        configure?.Invoke(options);
    };

    /// <summary>Adds the check <c>tenet:NAME</c>, and metrics and traces to what the host exports with OpenTelemetry, if it does.</summary>
    private static void AddObservation(IServiceCollection services, string name, Func<IServiceProvider, string, TenetClient> client)
    {
        services.ConfigureOpenTelemetryMeterProvider(static metrics => metrics.AddMeter(ClientTelemetry.Name));
        services.ConfigureOpenTelemetryTracerProvider(static traces => traces.AddSource(ClientTelemetry.Name));
        services.AddHealthChecks();
        services.Configure<HealthCheckServiceOptions>(checks =>
        {
            string check = $"tenet:{name}";
            if (checks.Registrations.All(each => each.Name != check))
                checks.Registrations.Add(new HealthCheckRegistration(check, provider => new TenetClientHealthCheck(client(provider, name)), failureStatus: null, tags: ["ready"]));
        });
    }
}
