using System.Net.Sockets;
using System.Text;
using Tenet.Foundation.Logging;

namespace Tenet.App.Tests;

public sealed class ReadyNotificationTests
{
    [Fact]
    public void Systemd_is_told_once_that_the_member_serves()
    {
        string path = Path.Combine(Path.GetTempPath(), $"notify-{Guid.NewGuid():N}");
        try
        {
            using Socket systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            systemd.Bind(new UnixDomainSocketEndPoint(path));
            ReadyNotification.Send(path, NoLog.Instance);
            Assert.Equal("READY=1", Received(systemd));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public void An_abstract_socket_is_one_whose_name_begins_with_an_at_sign()
    {
        string name = $"tenet-notify-{Guid.NewGuid():N}";
        using Socket systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint('\0' + name));
        ReadyNotification.Send('@' + name, NoLog.Instance);
        Assert.Equal("READY=1", Received(systemd));
    }

    [Fact]
    public void The_watchdog_is_fed_only_while_the_member_is_alive()
    {
        string name = $"tenet-notify-{Guid.NewGuid():N}";
        using Socket systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint('\0' + name));
        Dictionary<string, string> variables = new() { ["NOTIFY_SOCKET"] = '@' + name, ["WATCHDOG_USEC"] = "4000", ["WATCHDOG_PID"] = $"{Environment.ProcessId}" };
        int asked = 0;
        using (Watchdog.Start(variables.GetValueOrDefault, () => Interlocked.Increment(ref asked) is 1 or 4, NoLog.Instance))
        {
            Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref asked) > 6, TimeSpan.FromSeconds(30)));
            Assert.Equal(("WATCHDOG=1", "WATCHDOG=1", 0), (Received(systemd), Received(systemd), systemd.Available));
        }

        variables["WATCHDOG_PID"] += "0";
        Assert.Null(Watchdog.Start(variables.GetValueOrDefault, static () => true, NoLog.Instance));
    }

    private static string Received(Socket socket)
    {
        byte[] buffer = new byte[64];
        return Encoding.ASCII.GetString(buffer, 0, socket.Receive(buffer));
    }
}
