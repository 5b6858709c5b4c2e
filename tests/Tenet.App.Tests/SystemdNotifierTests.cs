using System.Net.Sockets;
using System.Text;
using Tenet.Foundation.Logging;

namespace Tenet.App.Tests;

public sealed class SystemdNotifierTests : IDisposable
{
    private readonly string _name = $"tenet-notify-{Guid.NewGuid():N}";
    private readonly Socket _systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { ReceiveTimeout = 30_000 };
    private readonly Dictionary<string, string> _variables = [];

    public SystemdNotifierTests() => _variables["NOTIFY_SOCKET"] = '@' + _name;

    [Fact]
    public void Systemd_is_told_once_that_the_member_serves()
    {
        _variables["NOTIFY_SOCKET"] = Path.Combine(Path.GetTempPath(), _name);
        _systemd.Bind(new UnixDomainSocketEndPoint(_variables["NOTIFY_SOCKET"]));
        using SystemdNotifier notifier = Announce(static () => true);
        Assert.Equal(("READY=1", 0), (Received(), _systemd.Available));
    }

    [Fact]
    public async Task It_is_told_again_until_it_has_heard()
    {
        using SystemdNotifier notifier = Announce(static () => true);
        Assert.NotNull(notifier.Health.Trouble);
        Listen();
        Assert.Equal("READY=1", Received());
        await Eventually.TrueAsync("the trouble has ended", () => notifier.Health.Trouble is null);
    }

    [Fact]
    public void The_watchdog_is_fed_only_while_the_member_is_alive()
    {
        Listen();
        (_variables["WATCHDOG_USEC"], _variables["WATCHDOG_PID"]) = ("4000", $"{Environment.ProcessId}0");
        using SystemdNotifier ofAnother = Announce(static () => true);
        Assert.Equal("READY=1", Received());

        int asked = 0;
        Dictionary<string, string> own = new(_variables) { ["WATCHDOG_PID"] = $"{Environment.ProcessId}" };
        using SystemdNotifier notifier = new(own.GetValueOrDefault, NoLog.Instance);
        notifier.Announce(() => Interlocked.Increment(ref asked) is 1 or 4);
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref asked) > 6, TimeSpan.FromSeconds(30)));
        Assert.Equal(("READY=1", "WATCHDOG=1", "WATCHDOG=1", 0), (Received(), Received(), Received(), _systemd.Available));
    }

    public void Dispose() => _systemd.Dispose();

    private SystemdNotifier Announce(Func<bool> isAlive)
    {
        SystemdNotifier notifier = new(_variables.GetValueOrDefault, NoLog.Instance);
        notifier.Announce(isAlive);
        return notifier;
    }

    private void Listen() => _systemd.Bind(new UnixDomainSocketEndPoint('\0' + _name));

    private string Received()
    {
        byte[] buffer = new byte[64];
        return Encoding.ASCII.GetString(buffer, 0, _systemd.Receive(buffer));
    }
}
