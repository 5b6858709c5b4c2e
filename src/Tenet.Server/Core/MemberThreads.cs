using Tenet.Foundation.Guests;
using Tenet.Server.Threads;

namespace Tenet.Server;

/// <summary>
/// The threads around a member's turns. While a member is alone, consensus, log and apply share one: nothing is gained by handing a request
/// from one to the next, and each hop costs more than the work it moves. With others they are split, for good: the leader's heartbeats and the
/// followers' elections must not wait behind a sync.
/// </summary>
internal sealed class MemberThreads
{
    private const int ShutdownAttemptsMax = 10;

    private static readonly TimeSpan ShutdownPause = TimeSpan.FromMilliseconds(100);

    private readonly MemberEngine _engine;
    private readonly Lock _lock = new();
    private readonly List<LoopThread> _threads = [];
    private readonly LoopThread _engineThread;
    private ITimer? _pulseTimer;
    private bool _stopping;
    private int _failing;

    public MemberThreads(MemberEngine engine)
    {
        _engine = engine;
        Pulse = new Pulse(() => Threads().FindAll(static thread => thread.HasPulse), engine.Local.Log);
        _engineThread = New(engine.EngineShell);
        foreach (LoopShell shell in engine.OtherShells)
            New(shell);
        if (engine.SplitShells.Count == 0)
            return;
        foreach (LoopShell shell in engine.SplitShells)
            shell.Signal.JoinTo(engine.EngineShell.Signal);
        engine.OthersJoined = Split;
    }

    public Pulse Pulse { get; }

    public void Start()
    {
        _pulseTimer = Guard.Timer(_engine.Local.Clock, Pulse.Check, Pulse.Interval, Pulse.Interval, _engine.Local.Log);
        foreach (LoopThread thread in Threads())
            thread.Start();
    }

    public void Stop()
    {
        foreach (LoopThread thread in Threads(stopping: true))
            thread.Stop();
        _pulseTimer?.Dispose();
    }

    /// <summary>Moves the log and apply loops to their own threads; the consensus loop stays. Called on the engine's thread.</summary>
    private void Split()
    {
        lock (_lock)
        {
            if (_stopping)
                return;
            _engineThread.Keep([_engine.EngineShell.Turns[0]]);
            foreach (LoopShell shell in _engine.SplitShells)
            {
                shell.Signal.Split();
                New(shell).Start();
            }
        }
    }

    private LoopThread New(LoopShell shell)
    {
        LoopThread thread = new(shell, _engine.Local.Clock, Fail);
        _threads.Add(thread);
        return thread;
    }

    private List<LoopThread> Threads(bool stopping = false)
    {
        lock (_lock)
        {
            _stopping |= stopping;
            return [.. _threads];
        }
    }

    /// <summary>Called on the thread that failed. Only the first failure is reported. The other threads stop before any waiter is answered.</summary>
    private void Fail(LoopThread failed, Exception failure)
    {
        if (Interlocked.Exchange(ref _failing, 1) == 1)
            return;
        try
        {
            for (int attempt = 1; !TryShutDown(failed, failure) && attempt < ShutdownAttemptsMax; attempt++)
                Thread.Sleep(ShutdownPause);
        }
        finally
        {
            if (!_engine.Failure.IsCompleted)
                _engine.GiveUp(failure);
            _pulseTimer?.Dispose();
        }
    }

    /// <summary>The shutdown needs a little memory, which the host may have taken.</summary>
    private bool TryShutDown(LoopThread failed, Exception failure)
    {
        try
        {
            ShutDown(failed, failure);
            return true;
        }
        catch (Exception) when (!ProcessOwner.IsTenet)
        {
            // A leader with a dead loop must not go on sending heartbeats.
            lock (_lock)
            {
                _stopping = true;
                foreach (LoopThread thread in _threads)
                    thread.BeginStop();
            }

            return false;
        }
    }

    private void ShutDown(LoopThread failed, Exception failure)
    {
        _engine.BeginFail(failure);
        foreach (LoopThread thread in Threads(stopping: true))
        {
            if (thread != failed)
                thread.Stop();
        }

        _engine.EndFail(failure);
    }
}
