using Tenet.Foundation.Logging;
using Tenet.Foundation.Processes;

namespace Tenet.Server.Threads;

/// <summary>Finds a loop that will never run again, which is the one fault of a running member that a restart ends.</summary>
/// <remarks>
/// Even an idle loop begins a round every ten seconds. One that does not is either busy or asleep. A busy thread computes, or is in the kernel for the
/// disk: after a restart it would replay the same entry, or wait for the same disk. A sleeping thread waits for a lock or a signal. That is a deadlock,
/// unless a busy thread may hold the lock. Checks are counted, not timed, so a pause of the whole process proves nothing.
/// </remarks>
internal sealed class Pulse(Func<IReadOnlyList<LoopThread>> threads, ILog log)
{
    public const int ChecksMax = 20;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<LoopThread, (int Rounds, int Missed)> _seen = [];
    private volatile string? _problem;

    /// <summary>Null while the loops are alive. Any thread.</summary>
    public string? Problem => _problem;

    /// <summary>Finds the holder of a lock that is no loop, such as a reader in a page fault.</summary>
    public Func<bool> AnyThreadWaitsForDisk { get; init; } = PosixProcess.AnyThreadWaitsForDisk;

    /// <summary>Once in each <see cref="Interval"/>.</summary>
    public void Check()
    {
        string? before = _problem;
        string? problem;
        lock (_lock)
            _problem = problem = FindDead() is { } dead ? $"the thread '{dead.Name}' hangs, and waits for neither disk nor CPU; restart the member" : null;
        if (problem is not null && before is null)
            log.Error(problem);
    }

    private LoopThread? FindDead()
    {
        IReadOnlyList<LoopThread> loops = threads();
        foreach (LoopThread loop in loops)
        {
            (int rounds, int missed) = _seen.GetValueOrDefault(loop);
            _seen[loop] = (loop.Rounds, loop.Rounds == rounds ? Math.Min(missed + 1, ChecksMax) : 0);
        }

        LoopThread[] late = [.. loops.Where(loop => _seen[loop].Missed > 0)];
        bool isSuspicious = late.Any(loop => _seen[loop].Missed > ChecksMax / 2);
        if (late.Any(static loop => !loop.IsAsleep) || (isSuspicious && AnyThreadWaitsForDisk()))
            Array.ForEach(late, loop => _seen[loop] = _seen[loop] with { Missed = 0 });
        return late.FirstOrDefault(loop => _seen[loop].Missed == ChecksMax);
    }
}
