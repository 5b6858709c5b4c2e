using System.Globalization;
using System.Net.Sockets;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;

namespace Tenet.App;

/// <summary>
/// Tells systemd that the program is ready (sd_notify(3)), and feeds its watchdog while the program is alive (sd_watchdog_enabled(3)). Units of
/// <c>Type=notify</c>, such as those of etcd's packages, wait for the first. It has a thread of its own, because load can delay the pool.
/// </summary>
internal sealed class SystemdNotifier(Func<string, string?> variable, ILog log) : IDisposable
{
    public const string SocketVariable = "NOTIFY_SOCKET";

    private const int MessagesPerTimeout = 4;

    /// <summary>The time for one message if systemd does not read, and the pause before READY is tried again.</summary>
    private const int SendMillisecondsMax = 1_000;

    /// <summary>The path of the socket, or an abstract one if it starts with @. It is empty if systemd does not wait.</summary>
    private readonly string _socket = variable(SocketVariable) ?? "";
    private readonly TaskCompletionSource _stopped = new();

    public SystemdNotifier(ILog log)
        : this(Environment.GetEnvironmentVariable, log)
    {
    }

    public SinkHealth Health { get; } = new(Sink.Systemd);

    /// <summary>Null if the unit has no <c>WatchdogSec</c>, or it is meant for another process.</summary>
    private int? FeedMilliseconds
    {
        get
        {
            if (!ulong.TryParse(variable("WATCHDOG_USEC"), CultureInfo.InvariantCulture, out ulong microseconds) || microseconds == 0)
                return null;
            if (variable("WATCHDOG_PID") is { } process && process != Environment.ProcessId.ToString(CultureInfo.InvariantCulture))
                return null;
            return (int)Math.Clamp(microseconds / 1000 / MessagesPerTimeout, 1, int.MaxValue);
        }
    }

    /// <summary>Says READY with etcd's log lines, and starts the watchdog. The first try is made before it returns, because the program may end next.</summary>
    public void Announce(Func<bool> isAlive)
    {
        log.Info("notifying init daemon");
        bool isAnnounced = TrySayReady();
        if (_socket.Length > 0)
            Guard.Start(Sink.Systemd.Thread, () => Run(isAnnounced, isAlive), FatalExit.End);
    }

    public void Dispose() => _stopped.TrySetResult();

    private void Run(bool isAnnounced, Func<bool> isAlive)
    {
        while (!isAnnounced && !_stopped.Task.Wait(SendMillisecondsMax))
            isAnnounced = TrySayReady();
        if (FeedMilliseconds is not { } pause)
            return;
        while (!_stopped.Task.Wait(pause))
        {
            if (isAlive())
                TrySend("WATCHDOG=1"u8, LogLevel.Warn, "failed to notify systemd's watchdog");
        }
    }

    private bool TrySayReady()
    {
        if (_socket.Length > 0 && !TrySend("READY=1"u8, LogLevel.Error, "failed to notify systemd for readiness"))
            return false;
        log.Info("successfully notified init daemon");
        return true;
    }

    /// <summary>Logs the first failure of a series.</summary>
    private bool TrySend(ReadOnlySpan<byte> message, LogLevel level, string failureLine)
    {
        try
        {
            using Socket notify = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { SendTimeout = SendMillisecondsMax };
            notify.SendTo(message, new UnixDomainSocketEndPoint(_socket[0] == '@' ? '\0' + _socket[1..] : _socket));
            Health.EndWrite(problem: null);
            return true;
        }
        catch (Exception problem) when (problem is SocketException or ArgumentException)
        {
            if (!Health.HasFailed)
                log.Write(level, logger: null, failureLine, [new("error", problem.Message)]);
            Health.EndWrite(problem.Message);
            return false;
        }
    }
}
