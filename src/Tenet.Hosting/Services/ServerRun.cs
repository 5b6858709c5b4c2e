using System.Diagnostics.CodeAnalysis;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;

namespace Tenet.Hosting.Services;

/// <summary>The member of a <see cref="TenetServer"/>, from one start to its stop or failure. The server's lock guards it.</summary>
/// <param name="log">The host's log.</param>
/// <param name="before">Completes when the run before has closed its files and ports.</param>
[SuppressMessage("Design", "CA1001", Justification = "Its token source has no timer, and a stop may come at any time.")]
internal sealed class ServerRun(GuardedLog log, Task before)
{
    private readonly TaskCompletionSource<TenetMember> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private Task? _running;

    public Task<TenetMember> Started => _started.Task;

    public Task<string> Failure => _failure.Task;

    public bool HasBegun => _running is not null;

    public bool IsStopped => _stopping.IsCancellationRequested;

    /// <summary>True if the member has failed or was stopped, and will not serve again.</summary>
    public bool IsOver => IsStopped || Failure.IsCompleted || Started.IsFaulted;

    /// <summary>Why the member does not serve; null if it does.</summary>
    public string? Problem => this switch
    {
        { Failure.IsCompleted: true } => Failure.Result,
        { Started.Exception.InnerException: { } failure } => failure.Message,
        { IsStopped: true } => "the member is stopped",
        { Started.IsCompletedSuccessfully: false } => "the member is starting",
        _ => null,
    };

    /// <summary>Starts the member, unless that has been done or the run is stopped.</summary>
    public void Begin(Func<TenetOptions> options)
    {
        if (!IsStopped)
            _running ??= CallerContext.LeaveAsync(() => RunAsync(options));
    }

    /// <summary>Completes when the member has closed its files and ports. It never fails.</summary>
    public Task StopAsync()
    {
        _ = _stopping.CancelAsync();
        if (_running is null)
            _started.TrySetCanceled();
        return _running ?? before;
    }

    private async Task RunAsync(Func<TenetOptions> options)
    {
        await before;
        try
        {
            await using TenetMember member = await TenetMember.StartAsync(options(), log, _stopping.Token);
            _started.TrySetResult(member);
            await FailAsync(await member.Failure.WaitAsync(_stopping.Token));
        }
        catch (OperationCanceledException) when (IsStopped)
        {
            _started.TrySetCanceled(_stopping.Token);
        }
        catch (Exception problem)
        {
            // All exceptions: the host must continue without this service.
            _started.TrySetException(problem);
            await FailAsync(problem.Message);
        }
    }

    private async ValueTask FailAsync(string why)
    {
        try
        {
            log.Fatal("the member has failed; the host continues without it", new LogField("error", why));
            await log.FlushAsync();
        }
        catch (OutOfMemoryException)
        {
            // The failure matters more than its log line.
        }

        _failure.TrySetResult(why);
    }
}
