using System.Net.Sockets;
using Tenet.Foundation.Logging;

namespace Tenet.App;

/// <summary>
/// Tells systemd that the member is ready (sd_notify(3)). Units of <c>Type=notify</c>, such as those of etcd's packages, wait for it.
/// </summary>
internal static class ReadyNotification
{
    public const string SocketVariable = "NOTIFY_SOCKET";

    public static void Send(ILog log) => Send(Environment.GetEnvironmentVariable(SocketVariable), log);

    /// <param name="socket">The path of the socket, an abstract one if it starts with @; null if systemd does not wait.</param>
    /// <param name="log">Receives the same lines as in etcd.</param>
    public static void Send(string? socket, ILog log)
    {
        log.Info("notifying init daemon");
        if (!string.IsNullOrEmpty(socket) && TrySend(socket, "READY=1"u8) is { } problem)
            log.Error("failed to notify systemd for readiness", new LogField("error", problem));
        else
            log.Info("successfully notified init daemon");
    }

    /// <returns>The problem; null if the message was sent.</returns>
    public static string? TrySend(string socket, ReadOnlySpan<byte> message)
    {
        try
        {
            using Socket notify = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            notify.SendTo(message, new UnixDomainSocketEndPoint(socket[0] == '@' ? '\0' + socket[1..] : socket));
            return null;
        }
        catch (SocketException problem)
        {
            return problem.Message;
        }
    }
}
