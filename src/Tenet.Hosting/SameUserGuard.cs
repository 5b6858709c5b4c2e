using System.Diagnostics;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Tenet.Foundation.Logging;
using Tenet.Server;
using Tenet.Transport.Listening;

namespace Tenet.Hosting;

/// <summary>Admits only connections of the Unix user that runs the member (<c>--same-user-only</c>). A connection whose user is unknown is refused.</summary>
internal sealed class SameUserGuard
{
    /// <summary>Refused clients try again, and must not flood the log.</summary>
    private static readonly TimeSpan LinePause = TimeSpan.FromSeconds(10);

    private readonly uint _own;
    private readonly ILog _log;
    private long _logged;

    /// <exception cref="MemberStartException">This system does not tell who is at the other end.</exception>
    public SameUserGuard(ILog log)
    {
        if (!OperatingSystem.IsLinux())
            throw new MemberStartException("--same-user-only needs Linux. Use client certificates (--client-cert-auth) instead");
        if (!Directory.Exists("/proc/self"))
            throw new MemberStartException("--same-user-only needs /proc. Mount it, or use client certificates (--client-cert-auth) instead");
        _own = SocketOwner.ReadOwn();
        _log = log;
    }

    public bool Admits(ConnectionContext connection)
    {
        uint? caller = connection.Features.Get<IConnectionSocketFeature>() is { } accepted ? SocketOwner.OfPeer(accepted.Socket) : null;
        if (caller == _own)
            return true;
        long last = Volatile.Read(ref _logged);
        if (last != 0 && Stopwatch.GetElapsedTime(last) < LinePause)
            return false;
        Volatile.Write(ref _logged, Stopwatch.GetTimestamp());
        _log.Warn(
            "refused a connection that is not of this Unix user",
            new("caller-uid", caller is { } known ? $"{known}" : "unknown"),
            new("advice", $"run the client on this machine, as the user with the ID {_own}"));
        return false;
    }
}
