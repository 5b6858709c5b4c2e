using System.Diagnostics;

namespace Tenet.Rpc.Http2;

/// <summary>Pings a caller that has been silent, and notices if it stays silent.</summary>
internal sealed class KeepAlive(Http2Connection connection)
{
    private long _lastHeard = Stopwatch.GetTimestamp();
    private long _pinged;

    /// <summary>Records that bytes have arrived. Any bytes count as the answer to a ping.</summary>
    public void Heard(long now)
    {
        Volatile.Write(ref _lastHeard, now);
        Volatile.Write(ref _pinged, 0);
    }

    /// <summary>Sends a ping if one is due. False if a ping has timed out.</summary>
    public bool IsAlive(long now)
    {
        if (Volatile.Read(ref _pinged) is not 0 and var pinged)
            return Stopwatch.GetElapsedTime(pinged, now) <= connection.Options.PingTimeout;
        if (Stopwatch.GetElapsedTime(Volatile.Read(ref _lastHeard), now) <= connection.Options.PingAfter)
            return true;
        Volatile.Write(ref _pinged, now);
        lock (connection.Sync)
        {
            connection.Output.PutPing();
            connection.Writer.Schedule();
        }

        return true;
    }
}
