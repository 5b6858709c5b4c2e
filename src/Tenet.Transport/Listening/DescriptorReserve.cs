using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Tenet.Foundation.Metrics;
using Tenet.Transport.Tls;

namespace Tenet.Transport.Listening;

/// <summary>
/// Reserves file descriptors for the member's own files, so that connections cannot use all of them: log, database and snapshots need descriptors at
/// any time, and the runtime ends the process if there is none. The system assigns the lowest free number. So the highest numbers stay free as long
/// as no connection is accepted that would get one of them. It does not matter what uses the lower numbers.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DescriptorReserve
{
    /// <summary>The minimum limit. With fewer descriptors a member could hardly serve clients.</summary>
    private const int LimitMin = 256;

    /// <summary>The number of descriptors that clients cannot use, as in etcd; a quarter of the limit if the limit is low.</summary>
    private const int KeptMax = 150;

    private static readonly Lock s_lock = new();

    /// <summary>
    /// Accepted connections that got a reserved number nevertheless, because another file was opened between the check and the accept.
    /// </summary>
    private static readonly List<SafeHandle> s_beyond = [];

    private static int s_limit = ReadLimit();

    /// <summary>The maximum number of descriptors of the process; the largest number if it is unknown.</summary>
    public static int Limit => s_limit;

    /// <summary>Refuses to listen if the process may have too few descriptors.</summary>
    /// <exception cref="IOException">The limit is too low.</exception>
    public static void CheckLimit()
    {
        if (s_limit < LimitMin)
            throw new IOException($"the limit of open files is {s_limit}, and at least {LimitMin} are needed: raise it with ulimit -n, or with LimitNOFILE= in a unit of systemd");
    }

    /// <summary>True if a connection may be accepted now. Peers and metrics readers are still accepted when clients have to wait.</summary>
    public static bool CanAccept(ListenerKind callers)
    {
        if (s_limit == int.MaxValue)
            return true;
        lock (s_lock)
        {
            s_beyond.RemoveAll(static handle => handle.IsClosed);
            int free = LowestFree();
            if (free < FirstKept(callers) - s_beyond.Count)
                return true;
            // The limit may have been raised in the meantime (prlimit).
            s_limit = ReadLimit();
            return free < FirstKept(callers) - s_beyond.Count;
        }
    }

    /// <summary>Records an accepted connection.</summary>
    public static void Accepted(ConnectionContext connection, ListenerKind callers)
    {
        if (s_limit == int.MaxValue || connection.Features.Get<IConnectionSocketFeature>()?.Socket.SafeHandle is not { } handle || handle.DangerousGetHandle() < FirstKept(callers))
            return;
        lock (s_lock)
            s_beyond.Add(handle);
    }

    /// <inheritdoc cref="CanAccept"/>
    [Obsolete("Use CanAccept.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static bool HasRoom(TlsDoor callers) => CanAccept((ListenerKind)callers);

    /// <summary>Overload for programs that use the former name of <see cref="ListenerKind"/>.</summary>
    [Obsolete("Use ListenerKind.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void Accepted(ConnectionContext connection, TlsDoor callers) => Accepted(connection, (ListenerKind)callers);

    private static int FirstKept(ListenerKind callers)
    {
        int kept = Math.Min(KeptMax, s_limit / 4);
        return s_limit - callers switch
        {
            ListenerKind.Clients => kept,
            ListenerKind.Metrics => kept * 2 / 3,
            _ => kept / 2,
        };
    }

    private static int LowestFree()
    {
        try
        {
            using Socket probe = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            return (int)probe.Handle;
        }
        catch (SocketException)
        {
            return int.MaxValue;
        }
    }

    private static int ReadLimit()
    {
        try
        {
            double limit = ProcessMetrics.OpenFilesMax();
            return limit is > 0 and < int.MaxValue ? (int)limit : int.MaxValue;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            // Without /proc, or without a free descriptor to read it.
            return s_limit > 0 ? s_limit : int.MaxValue;
        }
    }
}
