using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Tenet.Client;

namespace Tenet.Extensions.Hosting;

/// <summary>Keeps a key while the host runs. It is deleted when the host stops, or after the time to live if the process dies.</summary>
internal sealed partial class ServiceRegistration(TenetClient client, string key, string value, TimeSpan timeToLive, ILogger<ServiceRegistration> log) : BackgroundService
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    // The logging generator of .NET 8 does not find a logger in a primary constructor.
    private readonly ILogger _log = log;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await using KeptLease lease = await client.Leases.HoldAsync(timeToLive, stoppingToken).ConfigureAwait(false);
                await client.Kv.PutAsync(key, value, new PutOptions { LeaseId = lease.Id }, stoppingToken).ConfigureAwait(false);
                using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost, stoppingToken);
                await Task.Delay(Timeout.InfiniteTimeSpan, client.TimeProvider, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                LogFailed(failure, key);
                await Task.Delay(s_pause, client.TimeProvider, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    [LoggerMessage(LogLevel.Warning, "{Key} could not be registered; trying again")]
    private partial void LogFailed(Exception failure, string key);
}
