using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Extensions.Hosting;

/// <summary>
/// Keeps a key while the host takes requests: from the end of its start to the beginning of its stop. If the process dies, the key goes after
/// the time to live.
/// </summary>
internal sealed partial class ServiceRegistration(
    TenetClient client, string key, string value, TimeSpan timeToLive, IHostApplicationLifetime? lifetime, ILogger<ServiceRegistration> log)
    : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_withdrawTimeout = TimeSpan.FromSeconds(5);

    // The logging generator of .NET 8 does not find a logger in a primary constructor.
    private readonly ILogger _log = log;
    private readonly RegisteredKey _key = new(client, key);

    // Never disposed, because a host may be stopped after its disposal.
    private readonly CancellationTokenSource _stopping = new();

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Withdraws the key. The host waits for this before it stops any service, so the server still listens.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        if (ExecuteTask is { } running)
            await running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, _stopping.Token, lifetime?.ApplicationStopping ?? default);
        await WaitForStartAsync(stop.Token).ConfigureAwait(false);
        string? reported = null;
        while (!stop.IsCancellationRequested)
        {
            // Runs beside the attempt: a key that stood for a while comes back at once, but there is at most one attempt a second.
            Task pause = Task.Delay(s_pause, client.TimeProvider, stop.Token);
            try
            {
                await RegisterUntilLostAsync(stop.Token).ConfigureAwait(false);
                reported = null;
                LogLost(key);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (ClientDisposedException)
            {
                LogDisposed(key);
                return;
            }
            catch (Exception failure)
            {
                // A missing permission lasts, and would fill the log with a warning a second.
                LogFailed(failure.Message == reported ? LogLevel.Debug : LogLevel.Warning, failure, key);
                reported = failure.Message;
            }

            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WaitForStartAsync(CancellationToken stop)
    {
        // A program without a host starts its services itself.
        if (lifetime is null)
            return;
        using CancellationTokenSource started = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStarted, stop);
        await Task.Delay(Timeout.InfiniteTimeSpan, client.TimeProvider, started.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RegisterUntilLostAsync(CancellationToken stop)
    {
        KeptLease lease = await client.Leases.HoldAsync(timeToLive, stop).ConfigureAwait(false);
        using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost, stop);
        try
        {
            await client.Kv.PutAsync(key, value, new PutOptions { LeaseId = lease.Id }, stop).ConfigureAwait(false);
            await _key.WaitUntilDeletedAsync(lease.Id, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // The lease is lost.
        }
        finally
        {
            await WithdrawAsync(lease).ConfigureAwait(false);
        }
    }

    /// <summary>Revokes the lease. Unlike a delete, that leaves the key alone if another instance has taken it over.</summary>
    private async Task WithdrawAsync(KeptLease lease)
    {
        // The server may still know a lost lease. Then its key stays without a gap until the next lease takes it.
        if (lease.Lost.IsCancellationRequested)
            return;
        await lease.AbandonAsync().ConfigureAwait(false);
        using CancellationTokenSource limit = new(s_withdrawTimeout, client.TimeProvider);
        try
        {
            await client.Leases.RevokeAsync(lease.Id, limit.Token).ConfigureAwait(false);
        }
        catch (CallException failure) when (failure.Code == StatusCode.NotFound)
        {
            // The key went with its lease.
        }
        catch (Exception failure) when (failure is CallException or OperationCanceledException)
        {
            LogNotWithdrawn(failure, key);
        }
    }

    [LoggerMessage("{Key} could not be registered; trying again")]
    private partial void LogFailed(LogLevel level, Exception failure, string key);

    [LoggerMessage(LogLevel.Warning, "{Key} was deleted or lost its lease; registering it again")]
    private partial void LogLost(string key);

    [LoggerMessage(LogLevel.Warning, "{Key} could not be withdrawn; it goes when its lease expires")]
    private partial void LogNotWithdrawn(Exception failure, string key);

    [LoggerMessage(LogLevel.Warning, "{Key} is not kept any more, because the client was disposed")]
    private partial void LogDisposed(string key);
}
