using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Tenet.Foundation.Processes;
using Tenet.Transport.Tls;

namespace Tenet.Transport.Listening;

/// <summary>
/// Reserves file descriptors for the member's own files, so that connections cannot use all of them: log, database and snapshots need descriptors at
/// any time, and the runtime ends the process if there is none. The system assigns the lowest free number. So the highest numbers stay free as long
/// as no connection is kept that has got one of them. It does not matter what uses the lower numbers.
/// </summary>
/// <remarks>The upper half of the reserve is only for files. The lower half is for peers, and for a few <see cref="SpareConnection"/>s.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DescriptorReserve
{
    /// <summary>The minimum limit. With fewer descriptors a member could hardly serve clients.</summary>
    private const int LimitMin = 256;

    /// <summary>The number of descriptors that clients cannot use, as in etcd; a quarter of the limit if the limit is low.</summary>
    private const int KeptMax = 150;

    private static readonly SpareConnections s_clients = new();
    private static readonly SpareConnections s_metrics = new();

    /// <summary>The maximum number of descriptors of the process; the largest number if it is unknown.</summary>
    public static int Limit => (int)Math.Min(OpenFileLimit.Current ?? int.MaxValue, int.MaxValue);

    /// <summary>Refuses to listen if the process may have too few descriptors.</summary>
    /// <exception cref="IOException">The limit is too low.</exception>
    public static void CheckLimit()
    {
        if (Limit is < LimitMin and var limit)
            throw new IOException($"the limit of open files is {limit}, and at least {LimitMin} are needed: raise it with ulimit -n, or with LimitNOFILE= in a unit of systemd");
    }

    /// <summary>True if a connection that is accepted now may stay. Peers may still stay when clients may not.</summary>
    public static bool CanAccept(ListenerKind callers) => Limit is var limit && (limit == int.MaxValue || LowestFree() < FirstKept(callers, limit));

    /// <summary>Records an accepted connection, and closes it if there is no descriptor for it.</summary>
    public static void Accepted(ConnectionContext connection, ListenerKind callers)
    {
        if (Place(connection, callers) == DescriptorPlace.None)
            connection.Abort();
    }

    /// <inheritdoc cref="CanAccept"/>
    [Obsolete("Use CanAccept.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static bool HasRoom(TlsDoor callers) => CanAccept((ListenerKind)callers);

    /// <summary>Overload for programs that use the former name of <see cref="ListenerKind"/>.</summary>
    [Obsolete("Use ListenerKind.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void Accepted(ConnectionContext connection, TlsDoor callers) => Accepted(connection, (ListenerKind)callers);

    /// <summary>True if the process has no descriptor at all, not even to accept a connection and close it.</summary>
    internal static bool IsExhausted() => Limit != int.MaxValue && LowestFree() == int.MaxValue;

    /// <summary>True if clients may use a descriptor with this number.</summary>
    internal static bool IsForClients(long descriptor) => Limit is var limit && (limit == int.MaxValue || descriptor < FirstKept(ListenerKind.Clients, limit));

    /// <summary>Decides on an accepted connection by the number of its descriptor.</summary>
    internal static DescriptorPlace Place(ConnectionContext connection, ListenerKind callers)
    {
        int limit = Limit;
        if (limit == int.MaxValue || connection.Features.Get<IConnectionSocketFeature>()?.Socket.SafeHandle is not { } handle || handle.DangerousGetHandle() < FirstKept(callers, limit))
            return DescriptorPlace.Regular;
        if (handle.DangerousGetHandle() >= FirstKept(ListenerKind.Peers, limit))
            return DescriptorPlace.None;
        SpareConnection spare = new(connection, handle);
        connection.Features.Set(spare);

        // That leaves a fifth of the reserve to peers.
        if (callers == ListenerKind.Clients)
            s_clients.Add(spare, Math.Max(1, Kept(limit) / 5));
        else
            s_metrics.Add(spare, Math.Max(1, Kept(limit) / 10));
        return DescriptorPlace.Spare;
    }

    private static int Kept(int limit) => Math.Min(KeptMax, limit / 4);

    private static int FirstKept(ListenerKind callers, int limit) => limit - (callers == ListenerKind.Peers ? Kept(limit) / 2 : Kept(limit));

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
}

/// <summary>What the number of its descriptor allows a connection.</summary>
internal enum DescriptorPlace
{
    /// <summary>It may stay.</summary>
    Regular,

    /// <summary>It is a <see cref="SpareConnection"/>.</summary>
    Spare,

    /// <summary>It must be closed at once.</summary>
    None,
}
