using Tenet.Server.Findings;

namespace Tenet.App.Machines;

/// <summary>Runs the duties of a machine every second. They go on while the member restarts, so they cannot be its periodic tasks.</summary>
/// <remarks>
/// A failure is logged and reported as that of a periodic task is. But the pause does not grow, because revocations and verdicts must come within a
/// second. And no exception stops the member: it serves with the certificates that it has.
/// </remarks>
/// <param name="clock">Measures the pauses.</param>
/// <param name="failures">Logs and reports.</param>
/// <param name="ended">Completes when the machine may no longer act for its cluster.</param>
/// <param name="stopping">Ends the loops.</param>
internal sealed class DutyRunner(TimeProvider clock, TaskFailures failures, Task ended, CancellationToken stopping)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UrgentInterval = TimeSpan.FromMilliseconds(100);

    public async Task RepeatAsync(string duty, Func<Task> step)
    {
        while (true)
        {
            await Task.Delay(Interval, clock, stopping);
            await TryAsync(duty, step);
        }
    }

    /// <summary>Does not wait for the last run, so a machine that comes back is called within a second, also beside a dead address.</summary>
    public async Task OverlapAsync(string duty, Func<Task> step)
    {
        while (true)
        {
            _ = TryAsync(duty, step);
            await Task.Delay(Interval, clock, stopping);
        }
    }

    /// <summary>Also runs the step soon after each change of its input.</summary>
    public async Task FollowAsync(string duty, Func<object?> input, Func<Task> step)
    {
        object? seen = null;
        long ranAt = clock.GetTimestamp();
        while (true)
        {
            await Task.Delay(UrgentInterval, clock, stopping);
            if (Equals(seen, input()) && clock.GetElapsedTime(ranAt) < Interval)
                continue;
            (seen, ranAt) = (input(), clock.GetTimestamp());
            await TryAsync(duty, step);
        }
    }

    public async Task TryAsync(string duty, Func<Task> step)
    {
        try
        {
            if (!ended.IsCompleted)
                await step();
            failures.Clear(duty);
        }
        catch (Exception failure)
        {
            if (!stopping.IsCancellationRequested)
                failures.Report(duty, $"failed to {duty}; trying again", failure);
        }
    }
}
