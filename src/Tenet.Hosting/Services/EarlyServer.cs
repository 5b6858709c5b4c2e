using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Tenet.Client.Embedding;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server;

namespace Tenet.Hosting.Services;

/// <summary>
/// A member while its host is being built. A configuration source that reads from it starts it with the settings known so far. If the built host has
/// other settings, the member starts again with those.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The built host owns the server.")]
internal sealed class EarlyServer(IHostApplicationBuilder builder, string key) : IEmbeddedMember
{
    private static readonly SourceEndpoint InProcess = SourceEndpoint.Parse(TenetOptions.ClientUrl(TenetOptions.OwnAddress));

    private readonly SourceEndpoint[] _readBefore = [.. EmbeddedMembers.Of(builder.Configuration).Required];
    private TenetServer? _server;
    private Reading? _early;
    private bool _isBuilt;

    public string Key => key;

    public string? Obstacle { get; private set; }

    /// <summary>The server that the built host will have.</summary>
    /// <exception cref="OptionsValidationException">The settings so far cannot be used.</exception>
    /// <exception cref="InvalidOperationException">They depend on services of the host.</exception>
    public TenetServer Server => _server ?? Create(ReadOptions());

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
    public TenetServer Complete(Func<TenetServerOptions> final, ILoggerFactory loggers)
    {
        _isBuilt = true;
        bool hasBegun = _server is { Run.HasBegun: true };
        bool restarts = hasBegun && HaveChanged(final);
        bool hasServedAlone = restarts && _server!.Run.Started is { IsCompletedSuccessfully: true, Result.Member.Members.Count: 1 };
        TenetServer server = (_server ?? new TenetServer(Read)).Attach(Read, loggers);
        if (restarts)
        {
            server.Log.Warn("the member starts again, because its settings have changed since it was first used; give them all before AddTenet");
            _ = server.ResetAsync();
        }
        else if (hasBegun)
        {
            ServerOptionsReader.Warn(final(), server.Log);
        }

        return server;

        TenetOptions Read(ILog log) => Checked(ServerOptionsReader.Read(final(), log), hasServedAlone, log);
    }

    private static bool IsAlone(TenetOptions options) =>
        options is { Member: { InitialCluster.Count: <= 1, InitialClusterState: InitialClusterState.New, DiscoverySrv: "" }, DiscoveryEndpoints: [] };

    private static bool ChangesOptions(ServiceDescriptor service) =>
        service.ServiceType == typeof(IConfigureOptions<TenetServerOptions>) || service.ServiceType == typeof(IPostConfigureOptions<TenetServerOptions>);

    private string? ObstacleFor(IReadOnlyList<SourceEndpoint> endpoints)
    {
        if (_server is not null && endpoints.Contains(InProcess))
            return null;
        Reading reading = _early ?? ReadOptions();
        TenetOptions options = reading.Options;
        if (!OwnEndpoints.AreAmong(endpoints, options))
            return "none of the endpoints is its own; to read from it, pass builder.GetTenetServer().CreateClient()";

        // To found a cluster cannot be undone.
        bool foundsAlone = IsAlone(options) && !MemberFiles.HasLog(OsFileSystem.Instance, options.Member);
        if (foundsAlone && !endpoints.All(endpoint => OwnEndpoints.AreAmong([endpoint], options)))
            return "the endpoints name other members, but its InitialCluster does not";
        _server ??= Create(reading);
        return null;
    }

    /// <summary>The options are read by the caller, because the builder belongs to its thread.</summary>
    private TenetServer Create(Reading reading)
    {
        _early = reading;
        return _server = new TenetServer(_ => reading.Options);
    }

    private bool HaveChanged(Func<TenetServerOptions> final)
    {
        try
        {
            return !OptionValues.AreEqual(_early!.Given, final());
        }
        catch (OptionsValidationException)
        {
            // The host's start reports it.
            return true;
        }
    }

    /// <summary>Warnings wait for the built host: a key that is unknown now may belong to a member that is added later.</summary>
    private Reading ReadOptions()
    {
        IServiceCollection services = new ServiceCollection().AddOptions().AddSingleton<IConfiguration>(builder.Configuration).AddSingleton(builder.Environment);
        services.AddSingleton<IValidateOptions<TenetServerOptions>, ServerOptionsReader>();
        foreach (ServiceDescriptor service in builder.Services.Where(ChangesOptions))
            services.Add(service);
        using ServiceProvider provider = services.BuildServiceProvider();
        TenetServerOptions given = provider.GetRequiredService<IOptionsFactory<TenetServerOptions>>().Create(key);
        return new Reading(given, ServerOptionsReader.Read(given, NoLog.Instance));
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

    private sealed record Reading(TenetServerOptions Given, TenetOptions Options);
}
