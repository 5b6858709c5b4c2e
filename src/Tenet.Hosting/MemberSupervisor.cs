using System.Diagnostics;
using Tenet.Foundation;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Server;
using Tenet.Server.Features.Audit;

namespace Tenet.Hosting;

/// <summary>
/// Starts a member again for as long as its healing asks for that. This is the only restart loop: the program, <see cref="TenetMember"/> and the
/// hosted service all run on it.
/// </summary>
internal sealed class MemberSupervisor(TenetOptions options, ILog log) : IAsyncDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);

    /// <summary>The peers forget a member that heals if it is silent for half a minute.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(8);

    /// <summary>After a member has served for this long, its next restart is not a part of the same trouble.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource<string> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private readonly Backoff _restarts = new(TimeProvider.System, FirstPause, PauseMax);
    private readonly AuditLog? _audit = options.Audit is { } audit ? new(audit, options.Name, log) : null;
    private volatile MemberRun? _current;
    private volatile bool _isRestarting;
    private Task _supervising = Task.CompletedTask;
    private Task? _stop;

    /// <summary>The member that serves. While it restarts, the one that served last.</summary>
    public MemberRun Current => _current!;

    /// <summary>True from a stop for healing until the member serves again.</summary>
    public bool IsRestarting => _isRestarting;

    /// <summary>Completes with the reason when the member has stopped for good by itself.</summary>
    public Task<string> Failure => _failure.Task;

    /// <summary>True if <see cref="Failure"/> says that the cluster has removed the member.</summary>
    public bool WasRemoved { get; private set; }

    /// <summary>Returns when the member serves for the first time.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        try
        {
            // The log learns its level before the first line.
            await FlushAsync();
            _current = await StartUntilServingAsync(cancellation);
        }
        catch
        {
            _audit?.Dispose();
            throw;
        }
        finally
        {
            await FlushAsync();
        }

        _supervising = SuperviseAsync();
    }

    /// <summary>Ends a restart that is under way, and stops the member. Further calls wait for the first one.</summary>
    /// <param name="cutOff">True if the member was killed, and has neither disk nor network.</param>
    public Task StopAsync(bool cutOff)
    {
        lock (_lock)
            return _stop ??= CallerContext.LeaveAsync(() => StopOnceAsync(cutOff));
    }

    public async ValueTask DisposeAsync() => await StopAsync(cutOff: false);

    private async Task StopOnceAsync(bool cutOff)
    {
        await _stopping.CancelAsync();
        await _supervising;
        await (_current?.StopAsync(cutOff) ?? Task.CompletedTask);
        _audit?.Dispose();
        _stopping.Dispose();
        await FlushAsync();
    }

    /// <summary>The host gets the lines, instruments and spans of an event before it learns of the event, because it may end its process then.</summary>
    private Task FlushAsync() => Task.WhenAll((log as IQueuedLog)?.FlushAsync() ?? Task.CompletedTask, HostCalls.Meters.FlushAsync(), HostCalls.Traces.FlushAsync());

    private async Task SuperviseAsync()
    {
        string failure;
        try
        {
            failure = await RestartWhileHealingAsync();
            WasRemoved = Current.Member.WasRemoved;
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            return;
        }
        catch (Exception problem)
        {
            // All exceptions: there is no caller to take them, and a member never ends its process.
            failure = problem.Message;
            WasRemoved = problem is MemberStartException { WasRemoved: true };
        }

        _isRestarting = false;

        // On a simulated network the others must see the end of the process.
        options.Host?.Unplug();
        try
        {
            await FlushAsync();
        }
        catch (OutOfMemoryException)
        {
            // The failure matters more than its log lines.
        }

        _failure.TrySetResult(failure);
    }

    /// <returns>Why the member has stopped for good.</returns>
    private async Task<string> RestartWhileHealingAsync()
    {
        while (true)
        {
            long servedAt = Stopwatch.GetTimestamp();
            string why = await Current.Member.Failure.WaitAsync(_stopping.Token);
            if (!Current.Member.HealsOnNextStart)
                return why;
            _isRestarting = true;
            await Current.StopAsync(cutOff: false);
            if (Stopwatch.GetElapsedTime(servedAt) > Settled)
                _restarts.Reset();
            await PauseAsync(why, TimeSpan.Zero, _stopping.Token);
            _current = await StartUntilServingAsync(_stopping.Token);
            _isRestarting = false;
        }
    }

    private async Task<MemberRun> StartUntilServingAsync(CancellationToken cancellation)
    {
        Stopwatch healing = new();
        while (true)
        {
            long startedAt = Stopwatch.GetTimestamp();
            TimeSpan silence = healing.IsRunning || _isRestarting ? TimeSpan.Zero : WaitingPages.UsualStart;
            try
            {
                return await MemberRun.StartAsync(options, log, options.AuditLog ?? _audit, healing.Elapsed, silence, cancellation);
            }
            catch (MemberStartException waits) when (waits.HealsOnNextStart)
            {
                healing.Start();
                await PauseAsync(waits.Message, Stopwatch.GetElapsedTime(startedAt), cancellation);
            }
        }
    }

    /// <summary>The first restart follows at once, because the cluster misses a vote meanwhile. Then the pauses double.</summary>
    /// <remarks>The time that a failed start has taken counts as its pause: a start that waits answers its peers meanwhile.</remarks>
    private async Task PauseAsync(string why, TimeSpan spent, CancellationToken cancellation)
    {
        TimeSpan left = spent < _restarts.Pause ? _restarts.Pause - spent : TimeSpan.Zero;
        log.Warn("the member starts again, to go on with its healing", new("in", left), new("reason", why));
        cancellation.ThrowIfCancellationRequested();
        if (left > TimeSpan.Zero)
            await WaitingPages.PauseAsync(options, why, left, cancellation);
        _restarts.Wait();
    }
}
