using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Tenet.Client.Embedding;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Server;

namespace Tenet.Hosting.Services;

/// <summary>
/// A member while its host is being built. A configuration source that reads from it starts it with the settings known so far. If the built host has
/// other settings, the member starts again with those.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The built host owns the server.")]
internal sealed class EarlyServer(IHostApplicationBuilder builder, string key, string section) : IEmbeddedMember
{
    private static readonly SourceEndpoint InProcess = SourceEndpoint.Parse(TenetOptions.ClientUrl(TenetOptions.OwnAddress));

    private readonly SourceEndpoint[] _readBefore = [.. EmbeddedMembers.Of(builder.Configuration).Required];
    private GuardedLog _log = new();
    private TenetServer? _server;
    private (TenetOptions Options, object[] Sources)? _early;
    private bool _isBuilt;

    public string Key => key;

    public string? Obstacle { get; private set; }

    /// <summary>The server that the built host will have.</summary>
    /// <exception cref="OptionsValidationException">The settings so far cannot be used.</exception>
    /// <exception cref="InvalidOperationException">They depend on services of the host.</exception>
    public TenetServer Server => _server ?? Create(ReadOptions());

    /// <summary>All that the options are made from.</summary>
    private object[] Sources => [.. builder.Configuration.GetSection(section).AsEnumerable().Cast<object>(), .. builder.Services.Where(ChangesOptions)];

    public Task? StartFor(IReadOnlyList<SourceEndpoint> endpoints)
    {
        try
        {
            Obstacle = _isBuilt && _server is null ? "the host was built first" : ObstacleFor(endpoints);
        }
        catch (Exception failure)
        {
            // All exceptions: the application may complete the settings later. If it does not, the host's start fails.
            Obstacle = $"its settings cannot be used yet: {failure.Message}";
        }

        return Obstacle is null ? Server.Started : null;
    }

    public void Abandon()
    {
        if (!_isBuilt)
            _server?.ResetAsync().GetAwaiter().GetResult();
    }

    /// <summary>Gets the server of the built host.</summary>
    public TenetServer Complete(Func<ILog, TenetOptions> options, ILoggerFactory loggers)
    {
        _isBuilt = true;
        TenetServer server = _server ?? new TenetServer(options, new GuardedLog());
        bool restarts = server.Run.HasBegun && _early is { } early && !early.Sources.SequenceEqual(Sources);
        bool hasServedAlone = restarts && server.Run.Started is { IsCompletedSuccessfully: true, Result.Member.Members.Count: 1 };
        server.Attach(log => Checked(options(log), hasServedAlone, log), loggers);
        if (restarts)
        {
            _log.Warn("the member starts again, because the host has added to its settings since it was first used; give them before AddTenet");
            _ = server.ResetAsync();
        }

        return server;
    }

    private static bool IsAlone(TenetOptions options) =>
        options is { Member: { InitialCluster.Count: <= 1, InitialClusterState: InitialClusterState.New, DiscoverySrv: "" }, DiscoveryEndpoints: [] };

    private static bool ChangesOptions(ServiceDescriptor service) =>
        service.ServiceType == typeof(IConfigureOptions<TenetServerOptions>) || service.ServiceType == typeof(IPostConfigureOptions<TenetServerOptions>);

    private string? ObstacleFor(IReadOnlyList<SourceEndpoint> endpoints)
    {
        if (_server is not null && endpoints.Contains(InProcess))
            return null;
        TenetOptions options = _early?.Options ?? ReadOptions();
        if (!OwnEndpoints.AreAmong(endpoints, options))
            return "none of the endpoints is its own; to read from it, pass builder.GetTenetServer().CreateClient()";

        // To found a cluster cannot be undone.
        bool foundsAlone = IsAlone(options) && !Directory.Exists(options.Member.EffectiveWalDirectory);
        if (foundsAlone && !endpoints.All(endpoint => OwnEndpoints.AreAmong([endpoint], options)))
            return "the endpoints name other members, but its InitialCluster does not";
        _server ??= Create(options);
        return null;
    }

    /// <summary>The options are read by the caller, because the builder belongs to its thread.</summary>
    private TenetServer Create(TenetOptions options)
    {
        _early = (options, Sources);
        return _server = new TenetServer(_ => options, _log);
    }

    private TenetOptions ReadOptions()
    {
        IServiceCollection services = new ServiceCollection().AddOptions().AddSingleton<IConfiguration>(builder.Configuration).AddSingleton(builder.Environment);
        services.AddSingleton<IValidateOptions<TenetServerOptions>, ServerOptionsReader>();
        foreach (ServiceDescriptor service in builder.Services.Where(ChangesOptions))
            services.Add(service);
        using ServiceProvider provider = services.BuildServiceProvider();

        // Only the warnings of the last reading reach the host.
        _log = new GuardedLog();
        return ServerOptionsReader.Read(provider.GetRequiredService<IOptionsFactory<TenetServerOptions>>().Create(key), _log);
    }

    private TenetOptions Checked(TenetOptions options, bool hasServedAlone, ILog log)
    {
        bool hasGainedPeers = _early is { Options: var early } && IsAlone(early) && !IsAlone(options) && early.DataDirectory == options.DataDirectory;
        if (hasServedAlone && hasGainedPeers)
        {
            throw new MemberStartException(
                $"the member was used before it had its InitialCluster, so {options.DataDirectory} holds a cluster of its own; "
                + "give the member all its settings before AddTenet, and move that directory away");
        }

        if (OwnEndpoints.AreAmong(_readBefore, options))
            log.Warn("settings are read from this member's cluster before the member is added, so no instance can start after all were down; call AddTenetServer before AddTenet");
        return options;
    }
}
