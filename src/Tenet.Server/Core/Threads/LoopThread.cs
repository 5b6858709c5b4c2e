using System.Runtime.ExceptionServices;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Threads;
using Tenet.Server.Loops;

namespace Tenet.Server.Threads;

/// <summary>
/// The thread around one or more turns. Nothing else in the member owns a thread, so a simulation that calls the turns itself runs
/// everything but these lines. Turns share a thread where a hop between two would cost more than it gains.
/// </summary>
/// <remarks>A loop that has the thread to itself can also be run by a guest: the thread that brings its work (<see cref="ISharedTurn"/>).</remarks>
internal sealed class LoopThread(LoopShell shell, TimeProvider clock, Action<LoopThread, Exception> failed) : IErrand, IDisposable
{
    /// <summary>A guest has work of its own, so it wakes this thread after so many turns.</summary>
    private const int GuestTurnsMax = 4;

    private static readonly TimeSpan SleepMax = TimeSpan.FromSeconds(10);

    private readonly ManualResetEventSlim _ended = new();

    /// <summary>Held during a turn. Guests never wait for it.</summary>
    private readonly Lock _turning = new();

    private IReadOnlyList<ITurn> _turns = shell.Turns;
    private volatile bool _stopping;
    private volatile Exception? _guestFailure;
    private volatile Thread? _own;
    private volatile Thread? _guest;
    private volatile int _rounds;

    /// <summary>1 if a guest has brought work that no turn has seen yet.</summary>
    private int _isWanted;

    /// <summary>When this thread looks at the turns again by itself.</summary>
    private long _wakeAt = long.MinValue;

    public string Name => shell.Name;

    /// <summary>Changes with each round, on whichever thread.</summary>
    public int Rounds => _rounds;

    /// <summary>True if the <see cref="Pulse"/> should watch this loop.</summary>
    public bool HasPulse => !shell.MaySleepInTurn && _own is { IsAlive: true };

    /// <summary>True if the thread that has the turn waits for a lock or a signal. To the runtime, one that waits for the disk or for a CPU is running.</summary>
    public bool IsAsleep => (_guest ?? _own) is { } thread && thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin);

    public void Start()
    {
        InviteGuests();
        _own = Guard.Start(shell.Name, Run, Fail);
    }

    /// <summary>Lets the current turn finish, also a guest's, and waits for the thread's end. Not to be called from a turn.</summary>
    public void Stop()
    {
        BeginStop();
        _ended.Wait(shell.StopTimeout);
    }

    /// <summary>No further turn begins. It neither waits nor allocates.</summary>
    public void BeginStop()
    {
        _stopping = true;
        shell.Signal.Wake();
    }

    /// <summary>Runs only these turns from now on, including the rest of the current round. Must be called from one of them.</summary>
    public void Keep(IReadOnlyList<ITurn> turns)
    {
        _turns = turns;
        InviteGuests();
    }

    public void Dispose() => _ended.Dispose();

    void IErrand.HandOver() => shell.Signal.Wake();

    /// <summary>
    /// No work is missed: a guest sets <see cref="_isWanted"/> before it tries the lock, and whoever has the lock reads it after the release. Both
    /// accesses are fences, so at least one of the two threads sees the other.
    /// </summary>
    void IErrand.Run()
    {
        Interlocked.Exchange(ref _isWanted, 1);
        for (int turns = 0; turns < GuestTurnsMax; turns++)
        {
            if (!_turning.TryEnter())
                return;
            _guest = Thread.CurrentThread;
            _rounds++;
            GuestOutcome outcome = RunAsGuestNeedsLock();
            _guest = null;
            _turning.Exit();
            if (outcome == GuestOutcome.NeedsOwner)
                break;
            if (outcome == GuestOutcome.Idle && !IsWanted)
                return;
        }

        shell.Signal.Wake();
    }

    private bool IsWanted => Interlocked.CompareExchange(ref _isWanted, 0, 0) == 1;

    private void InviteGuests()
    {
        if (_turns is [ISharedTurn turn])
            shell.Signal.Invite(this, turn.Kind);
    }

    /// <summary>A failure is left to the loop's own thread, because to stop the member means to wait for the others, and the guest may be one of them.</summary>
    private GuestOutcome RunAsGuestNeedsLock()
    {
        try
        {
            Interlocked.Exchange(ref _isWanted, 0);
            var turn = (ISharedTurn)_turns[0];
            if (_stopping || !turn.IsBrief())
                return GuestOutcome.NeedsOwner;
            if (turn.RunTurn())
                return GuestOutcome.Worked;
            return turn.WakeAt < _wakeAt ? GuestOutcome.NeedsOwner : GuestOutcome.Idle;
        }
        catch (Exception failure)
        {
            // Nothing is allocated here: without memory, the lock would stay held.
            _guestFailure = failure;
            _stopping = true;
            return GuestOutcome.NeedsOwner;
        }
    }

    private void Run()
    {
        RunUntilStopped();
        _ended.Set();
    }

    private void Fail(Exception failure)
    {
        try
        {
            failed(this, failure);
        }
        finally
        {
            _ended.Set();
        }
    }

    private void RunUntilStopped()
    {
        while (true)
        {
            using Errands.Scope errands = Errands.Accept(_turns == shell.Turns ? shell.Errands : ErrandKinds.None);
            bool worked;
            lock (_turning)
            {
                _rounds++;
                if (_guestFailure is { } failure)
                    ExceptionDispatchInfo.Throw(failure);
                if (_stopping)
                    return;
                worked = RunRoundNeedsLock();
            }

            // With more work waiting, this thread is the bottleneck, and other cores should run its errands.
            if (IsWanted || (worked && shell.HasBacklog()))
                continue;
            Errands.Run();
            if (!worked)
                Sleep(_wakeAt);
        }
    }

    private bool RunRoundNeedsLock()
    {
        try
        {
            Interlocked.Exchange(ref _isWanted, 0);
            bool worked = false;
            _wakeAt = long.MaxValue;
            for (int i = 0; i < _turns.Count; i++)
            {
                ITurn turn = _turns[i];
                worked |= turn.RunTurn();
                _wakeAt = Math.Min(_wakeAt, turn.WakeAt);
            }

            return worked;
        }
        catch (Exception failure) when (Guard.Catches(failure))
        {
            // Set before the lock is released, so that no guest runs a turn on broken state.
            _stopping = true;
            throw;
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

    private enum GuestOutcome
    {
        Idle,
        Worked,
        NeedsOwner,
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

    /// <summary>True if a turn may wait for something outside the member, for any time. Such a turn is also one that a stop leaves behind.</summary>
    public bool MaySleepInTurn => StopTimeout != Timeout.InfiniteTimeSpan;

    /// <summary>The errands that the thread runs between two rounds, for as long as it has all of <see cref="Turns"/>.</summary>
    public ErrandKinds Errands { get; init; }

    /// <summary>True if so much work waits that the thread should hand its errands over. Called between two rounds.</summary>
    public Func<bool> HasBacklog { get; init; } = static () => false;
}
