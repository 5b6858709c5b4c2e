using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Tenet.Client;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Services;

namespace Tenet.Hosting;

/// <summary>
/// Runs a member in a .NET host. It begins to start before the host's other services, or with its first user, and stops after them. Failures such as
/// a damaged file, a full disk or a port in use fail this service and its health checks and are logged; the host continues.
/// </summary>
public sealed class TenetServer : IHostedLifecycleService, IAsyncDisposable, IDisposable
{
    private readonly GuardedLog _log = new();
    private readonly Lock _lock = new();
    private volatile Func<ILog, TenetOptions> _options;
    private volatile ServerRun _run;
    private bool _isDisposed;

    // A host that calls the first step of its start or stop calls the last one too. The step in the middle then has nothing to do.
    private bool _hostStarts;
    private bool _hostStops;

    internal TenetServer(Func<ILog, TenetOptions> options)
    {
        _options = options;
        _run = new ServerRun(_log, Task.CompletedTask);
    }

    /// <summary>
    /// Completes with the member when it serves requests. Fails if its start fails. To read it starts a member that has never been started. It is another
    /// task after a restart.
    /// </summary>
    public Task<TenetMember> Started => Start(restarts: static _ => false).Started;

    /// <summary>Completes with the reason when the service has failed; otherwise it never completes. It is another task after a restart.</summary>
    public Task<string> Failure => _run.Failure;

    internal ServerRun Run => _run;

    internal ILog Log => _log;

    /// <summary>Creates an in-process client of the member. Its calls wait until the member has started. The caller disposes it.</summary>
    /// <param name="configure">Changes the client's options.</param>
    public TenetClient CreateClient(Action<TenetClientOptions>? configure = null) => CreateClient(configure, log: null);

    /// <summary>Begins to start the member, also after a stop or a failure. Does nothing while it runs. <see cref="Started"/> tells when it serves.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        Start(restarts: static run => run.IsOver);
        return Task.CompletedTask;
    }

    /// <summary>Stops the member: closes its listeners, transfers its leadership, then stops the rest. May be called at any time.</summary>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return _run.StopAsync().WaitAsync(cancellationToken);
    }

    /// <summary>
    /// Stops the member for good. May be called several times: a container disposes this object once for each service that it is registered as.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        lock (_lock)
            _isDisposed = true;
        return new(StopAsync(CancellationToken.None));
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken)
    {
        _hostStarts = true;
        Start(restarts: static run => run.IsStopped);
        return Task.CompletedTask;
    }

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => _hostStarts ? Task.CompletedTask : StartAsync(cancellationToken);

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken)
    {
        (_hostStarts, _hostStops) = (false, false);
        return Task.CompletedTask;
    }

    Task IHostedLifecycleService.StoppingAsync(CancellationToken cancellationToken)
    {
        _hostStops = true;
        return Task.CompletedTask;
    }

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => _hostStops ? Task.CompletedTask : StopAsync(cancellationToken);

    // If another service has used up the host's time, the member's stop goes on, and the disposal waits for it.
    async Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) =>
        await StopAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    internal TenetClient CreateClient(Action<TenetClientOptions>? configure, ILogger<TenetClient>? log) =>
        InProcessClient.Create([TenetOptions.ClientUrl(TenetOptions.OwnAddress)], ConnectAsync, configure, log);

    /// <summary>The host is built. Later starts use its options, and the log lines so far go to its log.</summary>
    internal TenetServer Attach(Func<ILog, TenetOptions> options, ILoggerFactory loggers)
    {
        _options = options;
        _log.Open(() => new LoggerLog(loggers));
        return this;
    }

    /// <summary>Stops the member, so that the next user or the host starts it again.</summary>
    internal Task ResetAsync()
    {
        lock (_lock)
        {
            Task stopped = _run.StopAsync();
            if (!_isDisposed)
                _run = new ServerRun(_log, stopped);
            return stopped;
        }
    }

    private ServerRun Start(Predicate<ServerRun> restarts)
    {
        lock (_lock)
        {
            if (restarts(_run))
                _ = ResetAsync();
            ServerRun run = _run;
            run.Begin(() => _options(_log));
            return run;
        }
    }

    private async ValueTask<Stream> ConnectAsync(string endpoint, CancellationToken cancellation)
    {
        ServerRun run = Start(restarts: static _ => false);
        await ((Task)run.Started).WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (run.Problem is { } problem)
            throw new IOException($"this process's own member cannot be reached: {problem}");
        return (await run.Started.ConfigureAwait(false)).Connect();
    }
}
