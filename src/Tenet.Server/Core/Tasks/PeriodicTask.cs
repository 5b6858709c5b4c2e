using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Server.Findings;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Threads;

namespace Tenet.Server.Tasks;

/// <summary>Runs a chore again and again, but never twice at a time.</summary>
/// <remarks>
/// All chores have one rule for failures. A failure of the disk, of a peer or of a request can pass: it is logged, it becomes the finding
/// <c>task-failing</c> if it lasts, and the chore is tried again after a growing pause. Any other exception is damage or a bug. It leaves the turn,
/// and so stops the member.
/// </remarks>
internal sealed class PeriodicTask(LocalMember member, Chore chore, TaskFailures failures, WakeSignal signal) : ITurn
{
    private static readonly TimeSpan RetryMax = TimeSpan.FromMinutes(1);

    private readonly Chore _chore = chore;
    private readonly Backoff _retries = new(member.Clock, chore.FirstRetry, RetryMax);
    private long _dueAt = member.Clock.GetTimestamp() + member.Clock.TimestampsOf(chore.FirstPause);
    private Task? _run;

    public string Name => _chore.Name;

    public long WakeAt => _run is null && !IsStopping && _chore.IsNeeded() ? _dueAt : long.MaxValue;

    private bool IsStopping => member.StoppingToken.IsCancellationRequested;

    public bool RunTurn()
    {
        if (_run is not null)
            return TryFinish(_run);
        if (!_chore.IsNeeded() && _retries.Pause > TimeSpan.Zero)
            ForgetFailures();
        if (member.Clock.GetTimestamp() < WakeAt)
            return false;
        Task run = _run = RunAsync();
        if (!TryFinish(run))
            run.GetAwaiter().UnsafeOnCompleted(signal.Set);
        return true;
    }

    private static bool CanPass(Exception failure) =>
        failure is (IOException and not CorruptionException) or UnauthorizedAccessException
            or RefusalException or PeerRequestException or TimeoutException or OperationCanceledException;

    /// <summary>Also a chore that throws at once gives a task.</summary>
    private async Task RunAsync() => await _chore.RunAsync();

    private bool TryFinish(Task run)
    {
        if (!run.IsCompleted)
            return false;
        _run = null;

        // A stop ends what is under way with all kinds of exceptions.
        if (IsStopping)
            return false;
        try
        {
            run.GetAwaiter().GetResult();
            ForgetFailures();
        }
        catch (Exception failure) when (CanPass(failure))
        {
            _retries.Wait();
            failures.Report(Name, _chore.FailureLine, failure);
        }

        _dueAt = Math.Max(_retries.DueAt, member.Clock.GetTimestamp() + member.Clock.TimestampsOf(_chore.Pause()));
        return true;
    }

    private void ForgetFailures()
    {
        _retries.Reset();
        failures.Clear(Name);
    }
}

/// <summary>What a <see cref="PeriodicTask"/> does, and when.</summary>
/// <param name="Name">Its name in logs and findings.</param>
/// <param name="Pause">Is asked after each run for the time until the next one.</param>
/// <param name="RunAsync">One run. It has the task's thread until it first waits.</param>
internal sealed record Chore(string Name, Func<TimeSpan> Pause, Func<Task> RunAsync)
{
    public Chore(string name, Func<TimeSpan> pause, Action run)
        : this(name, pause, () =>
        {
            run();
            return Task.CompletedTask;
        })
    {
    }

    /// <summary>The time until the first run.</summary>
    public TimeSpan FirstPause { get; init; }

    /// <summary>The least pause after a failure. It doubles up to a minute.</summary>
    public TimeSpan FirstRetry { get; init; } = TimeSpan.FromSeconds(1);

    public string FailureLine { get; init; } = $"the task '{Name}' has failed; trying again";

    /// <summary>While this is false, the task sleeps. Whoever makes it true must wake the thread.</summary>
    public Func<bool> IsNeeded { get; init; } = static () => true;
}
