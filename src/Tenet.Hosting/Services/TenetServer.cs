using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Tenet.Client;
using Tenet.Foundation.Logging;

namespace Tenet.Hosting;

/// <summary>
/// Runs a member in a .NET host. It starts in parallel with the host's other services. Failures such as a damaged file, a full disk or a
/// port in use fail this service and its health checks and are logged; the host continues.
/// </summary>
public sealed class TenetServer : IHostedService, IAsyncDisposable
{
    private readonly Func<ILog, TenetOptions> _options;
    private readonly ILoggerFactory _loggers;
    private readonly TaskCompletionSource<string> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<TenetMember> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _running = Task.CompletedTask;
    private int _disposed;

    internal TenetServer(Func<ILog, TenetOptions> options, ILoggerFactory loggers)
    {
        _options = options;
        _loggers = loggers;
    }

    /// <summary>Completes with the member when it serves requests. Fails if its start fails.</summary>
    public Task<TenetMember> Started => _started.Task;

    /// <summary>Completes with the reason when the service has failed; otherwise it never completes.</summary>
    public Task<string> Failure => _failure.Task;

    /// <summary>Creates an in-process client of the member. Its calls wait until the member has started. The caller disposes it.</summary>
    /// <param name="configure">Changes the client's options.</param>
    public TenetClient CreateClient(Action<TenetClientOptions>? configure = null) =>
        InProcessClient.Create([TenetOptions.ClientUrl(TenetOptions.OwnAddress)], ConnectAsync, configure);

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _running = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <summary>Stops the member: closes its listeners, transfers its leadership, then stops the rest.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        await _running.WaitAsync(cancellationToken);
    }

    /// <summary>
    /// Stops the member if it is running. May be called several times: a container disposes this object once for each service that it is
    /// registered as.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 1)
            return;
        await StopAsync(CancellationToken.None);
        _stopping.Dispose();
    }

    private async ValueTask<Stream> ConnectAsync(string endpoint, CancellationToken cancellation)
    {
        try
        {
            return (await Started.WaitAsync(cancellation)).Connect();
        }
        catch (Exception problem) when (problem is not (IOException or OperationCanceledException))
        {
            throw new IOException(problem.Message, problem);
        }
    }

    private async Task RunAsync()
    {
        LoggerLog log = new(_loggers);
        try
        {
            await using TenetMember member = await TenetMember.StartAsync(_options(log), log, _stopping.Token);
            _started.TrySetResult(member);
            Fail(await member.Failure.WaitAsync(_stopping.Token), log);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            _started.TrySetCanceled(_stopping.Token);
        }
        catch (Exception problem)
        {
            // All exceptions: the host must continue without this service.
            _started.TrySetException(problem);
            Fail(problem.Message, log);
        }
    }

    private void Fail(string why, LoggerLog log)
    {
        log.Fatal("the member has failed; the host continues without it", new LogField("error", why));
        _failure.TrySetResult(why);
    }
}
