using System.Globalization;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;

namespace Tenet.App;

/// <summary>Feeds systemd's watchdog while the member is alive (sd_watchdog_enabled(3)). It has a thread of its own, because load can delay the pool.</summary>
internal sealed class Watchdog : IDisposable
{
    private const int MessagesPerTimeout = 4;

    private readonly TaskCompletionSource _stopped = new();

    /// <returns>Null if the unit has no <c>WatchdogSec</c>, or it is meant for another process.</returns>
    public static Watchdog? Start(Func<string, string?> variable, Func<bool> isAlive, ILog log)
    {
        if (variable(ReadyNotification.SocketVariable) is not { Length: > 0 } socket)
            return null;
        if (!ulong.TryParse(variable("WATCHDOG_USEC"), CultureInfo.InvariantCulture, out ulong microseconds) || microseconds == 0)
            return null;
        if (variable("WATCHDOG_PID") is { } process && process != Environment.ProcessId.ToString(CultureInfo.InvariantCulture))
            return null;
        int milliseconds = (int)Math.Clamp(microseconds / 1000 / MessagesPerTimeout, 1, int.MaxValue);
        Watchdog watchdog = new();
        Guard.Start("tenet watchdog", () => watchdog.Feed(socket, isAlive, milliseconds, log), FatalExit.End);
        return watchdog;
    }

    public void Dispose() => _stopped.TrySetResult();

    private void Feed(string socket, Func<bool> isAlive, int milliseconds, ILog log)
    {
        while (!_stopped.Task.Wait(milliseconds))
        {
            if (isAlive() && ReadyNotification.TrySend(socket, "WATCHDOG=1"u8) is { } problem)
                log.Warn("failed to notify systemd's watchdog", new LogField("error", problem));
        }
    }
}
