using Tenet.Foundation.Threads;

namespace Tenet.Server.Threads;

/// <summary>
/// Wakes one waiting thread. Setting it while that thread works costs one interlocked exchange, so many producers may set it for every
/// item; only the one that finds the thread asleep pays for waking it.
/// </summary>
internal sealed class WakeSignal : IDisposable
{
    private const int Working = 0;
    private const int Signalled = 1;
    private const int Sleeping = 2;

    private readonly AutoResetEvent _event = new(false);
    private int _state;
    private volatile WakeSignal? _host;
    private volatile Invitation? _invitation;

    /// <summary>Has the loop run a turn: on this thread if it takes such errands, and otherwise on the loop's own.</summary>
    public void Set()
    {
        if (_invitation is not { } invitation || !Errands.TryAdd(invitation.Turn, invitation.Kind))
            Wake();
    }

    /// <summary>Lets the threads that set this signal run the loop's turn themselves.</summary>
    public void Invite(IErrand turn, ErrandKinds kind) => _invitation = new Invitation(turn, kind);

    /// <summary>Makes the present or the next <see cref="Wait"/> return. Whatever was published before is seen after it.</summary>
    public void Wake()
    {
        if (_host is { } host)
        {
            host.Wake();
            return;
        }

        // The exchange is also the fence that keeps the caller's message from becoming visible after the signal.
        if (Interlocked.Exchange(ref _state, Signalled) == Sleeping)
            _event.Set();
    }

    /// <summary>Forwards wake-ups to another signal, because this signal's loop runs on that signal's thread.</summary>
    public void JoinTo(WakeSignal host) => _host = host;

    /// <summary>
    /// Stops forwarding, because the loop gets its own thread. That thread must check all its mailboxes once before it first waits: a producer that
    /// woke the old host has already posted its message.
    /// </summary>
    public void Split()
    {
        _host = null;
        Interlocked.MemoryBarrier();
    }

    /// <summary>Returns at once if set since the last call, else sleeps until set or until the time is over. May return early.</summary>
    public void Wait(TimeSpan timeout)
    {
        if (Interlocked.CompareExchange(ref _state, Sleeping, Working) == Working)
            _event.WaitOne(timeout);
        Interlocked.Exchange(ref _state, Working);
    }

    public void Dispose() => _event.Dispose();

    private sealed record Invitation(IErrand Turn, ErrandKinds Kind);
}
