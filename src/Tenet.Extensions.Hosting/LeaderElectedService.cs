using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Tenet.Client;

namespace Tenet.Extensions.Hosting;

/// <summary>A background service that works in one process at a time. The others wait, and one of them takes over if it stops or fails.</summary>
/// <param name="client">The cluster that elects.</param>
/// <param name="election">The name of the election, the same for all instances of the service.</param>
/// <param name="log">Receives lines when leadership begins and ends, and about failures.</param>
/// <param name="candidate">The name of this instance that others see; null for the name of the machine with the process ID.</param>
public abstract partial class LeaderElectedService(TenetClient client, string election, ILogger log, string? candidate = null) : BackgroundService
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>Outlasts an election of the cluster. Together with a registration's 5 s it is below the 10 s that Docker gives a process to stop.</summary>
    private static readonly TimeSpan s_resignTimeout = TimeSpan.FromSeconds(4);

    // The logging generator of .NET 8 does not find a logger in a primary constructor.
    private readonly ILogger _log = log;

    /// <summary>The client that elects, for the work to use too.</summary>
    protected TenetClient Client { get; } = client;

    /// <summary>The name of this instance that others see.</summary>
    protected string Candidate { get; } = candidate ?? $"{Environment.MachineName}/{Environment.ProcessId}";

    /// <summary>The time until another instance takes over if this process dies without resigning.</summary>
    protected virtual TimeSpan TimeToLive => TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time from a return of <see cref="LeadAsync"/> until this instance is a candidate again; 1 s by default, and
    /// <see cref="Timeout.InfiniteTimeSpan"/> for never. Other instances may lead meanwhile.
    /// </summary>
    protected virtual TimeSpan PauseAfterReturn => s_pause;

    /// <summary>
    /// The work. <paramref name="term"/> is cancelled before the lease can expire and another instance begin. Returning resigns, and the work
    /// runs again: at once in an instance that waits, or here after <see cref="PauseAfterReturn"/>.
    /// </summary>
    /// <param name="leadership">The leadership, for conditions of writes and for fencing.</param>
    /// <param name="term">Cancelled when leadership is lost or the service stops.</param>
    protected abstract Task LeadAsync(Leadership leadership, CancellationToken term);

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                if (await CampaignAsync(stoppingToken).ConfigureAwait(false) is not { } leadership)
                    return;
                TimeSpan pause = await LeadAndResignAsync(leadership, stoppingToken).ConfigureAwait(false);
                await Task.Delay(pause, Client.TimeProvider, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                LogEnded(Candidate, election);
            }
            catch (Exception failure)
            {
                // Leadership was resigned, so another instance may go on.
                LogFailed(failure, Candidate, election);
                await Task.Delay(s_pause, Client.TimeProvider, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Waits for the leadership; null if the client is disposed. Only this call can tell, because the work may use other clients.</summary>
    private async Task<Leadership?> CampaignAsync(CancellationToken stop)
    {
        try
        {
            return await Client.Elections.CampaignAsync(election, Candidate, new LockOptions { TimeToLive = TimeToLive }, stop).ConfigureAwait(false);
        }
        catch (ClientDisposedException)
        {
            LogDisposed(Candidate, election);
            return null;
        }
    }

    /// <summary>Runs the work for one term. Returns the pause before the next campaign.</summary>
    private async Task<TimeSpan> LeadAndResignAsync(Leadership leadership, CancellationToken stop)
    {
        try
        {
            using CancellationTokenSource term = CancellationTokenSource.CreateLinkedTokenSource(leadership.Lost, stop);
            LogBegun(Candidate, election);
            try
            {
                await LeadAsync(leadership, term.Token).ConfigureAwait(false);
            }
            catch (Exception end) when (end is OperationCanceledException or ClientDisposedException && leadership.Lost.IsCancellationRequested)
            {
                // The term is over. Any other cancellation, such as the timeout of a request, is a failure of the work.
            }

            LogEnded(Candidate, election);

            // Work that returns because its term was cut short is not done.
            return leadership.Lost.IsCancellationRequested ? TimeSpan.Zero : PauseAfterReturn;
        }
        finally
        {
            Task resigning = leadership.DisposeAsync().AsTask();
            await resigning.WaitAsync(s_resignTimeout, Client.TimeProvider, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(LogLevel.Warning, "{Candidate} leaves {Election}, because the client was disposed")]
    private partial void LogDisposed(string candidate, string election);

    [LoggerMessage(LogLevel.Information, "{Candidate} leads {Election}")]
    private partial void LogBegun(string candidate, string election);

    [LoggerMessage(LogLevel.Information, "{Candidate} does not lead {Election} any more")]
    private partial void LogEnded(string candidate, string election);

    [LoggerMessage(LogLevel.Error, "{Candidate} failed in {Election} and becomes a candidate again")]
    private partial void LogFailed(Exception failure, string candidate, string election);
}
