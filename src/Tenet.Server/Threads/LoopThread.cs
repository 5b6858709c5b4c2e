using Tenet.Server.Loops;

namespace Tenet.Server.Threads;

/// <summary>
/// The thread around one or more turns. Nothing else in the member owns a thread, so a simulation that calls the turns itself runs
/// everything but these lines. Turns share a thread where a hop between two would cost more than it gains.
/// </summary>
internal sealed class LoopThread(LoopShell shell, TimeProvider clock, Action<LoopThread, Exception> failed) : IDisposable
{
    private static readonly TimeSpan SleepMax = TimeSpan.FromSeconds(10);

    private readonly ManualResetEventSlim _ended = new();
    private IReadOnlyList<ITurn> _turns = shell.Turns;
    private volatile bool _stopping;

    public void Start() => new Thread(Run) { Name = shell.Name, IsBackground = true }.Start();

    /// <summary>Lets the current turn finish and waits for the thread's end. Not to be called from a turn.</summary>
    public void Stop()
    {
        _stopping = true;
        shell.Signal.Set();
        _ended.Wait(shell.StopTimeout);
    }

    /// <summary>Runs only these turns from now on, including the rest of the current round. Must be called from one of them.</summary>
    public void Keep(IReadOnlyList<ITurn> turns) => _turns = turns;

    public void Dispose() => _ended.Dispose();

    private void Run()
    {
        try
        {
            while (!_stopping)
            {
                bool worked = false;
                long wakeAt = long.MaxValue;
                for (int i = 0; i < _turns.Count; i++)
                {
                    ITurn turn = _turns[i];
                    worked |= turn.RunTurn();
                    wakeAt = Math.Min(wakeAt, turn.WakeAt);
                }

                if (!worked)
                    Sleep(wakeAt);
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            failed(this, failure);
        }
        finally
        {
            _ended.Set();
        }
    }

    private void Sleep(long wakeAt)
    {
        TimeSpan time = wakeAt == long.MaxValue ? SleepMax : clock.GetElapsedTime(clock.GetTimestamp(), wakeAt);
        if (time <= TimeSpan.Zero)
            return;

        // Rounded up to whole milliseconds: otherwise the loop would run without a pause until the time has come.
        shell.Signal.Wait(time < SleepMax ? TimeSpan.FromMilliseconds(Math.Ceiling(time.TotalMilliseconds)) : SleepMax);
    }
}

/// <summary>Turns that share a thread, and what wakes it.</summary>
/// <param name="Name">The thread's name.</param>
/// <param name="Signal">Wakes it.</param>
/// <param name="Turns">The turns, in the order in which they run.</param>
internal sealed record LoopShell(string Name, WakeSignal Signal, IReadOnlyList<ITurn> Turns)
{
    /// <summary>How long a stop waits for the present turn. Only a turn that cannot change the member's state may be left behind.</summary>
    public TimeSpan StopTimeout { get; init; } = Timeout.InfiniteTimeSpan;
}
