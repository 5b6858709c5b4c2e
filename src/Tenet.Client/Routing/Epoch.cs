using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Routing;

/// <summary>
/// One history as the client has seen it: a cluster ID and a revision that only grows. Whatever depends on a revision or a lease takes the
/// current epoch before its first call, and is void when that epoch has ended.
/// </summary>
internal sealed class Epoch(ulong clusterId, long revision, CancellationToken ended)
{
    private ulong _clusterId = clusterId;
    private long _revision = revision;

    /// <summary>0 before the first answer.</summary>
    public ulong ClusterId => Volatile.Read(ref _clusterId);

    /// <summary>The highest revision seen. A linearizable call that starts now cannot be answered with a lower one.</summary>
    public long Revision => Volatile.Read(ref _revision);

    /// <summary>What began this epoch; null for a client's first one.</summary>
    public HistoryChange? Start { get; init; }

    /// <summary>What ended this epoch. It is set before <see cref="Ended"/> is cancelled.</summary>
    public HistoryChange? End { get; set; }

    public CancellationToken Ended => ended;

    public bool HasEnded => ended.IsCancellationRequested;

    /// <summary>True if both IDs are known and differ. Proxies leave the ID out of some answers.</summary>
    public bool IsOther(ulong id) => id != 0 && ClusterId is not 0 and var own && id != own;

    /// <summary>Like <see cref="TryRecord"/>, but does not record the revision.</summary>
    public bool Fits(ResponseHeader header, long floor)
    {
        if (ClusterId == 0)
            Interlocked.CompareExchange(ref _clusterId, header.ClusterId, 0);
        return !IsOther(header.ClusterId) && header.Revision >= floor;
    }

    /// <summary>Records an answer. False if it may be of another history.</summary>
    /// <param name="header">The header of the answer.</param>
    /// <param name="floor"><see cref="Revision"/> from before the request was sent.</param>
    public bool TryRecord(ResponseHeader? header, long floor)
    {
        if (header is not { ClusterId: not 0 })
            return true;
        if (!Fits(header, floor))
            return false;
        for (long known = Revision; known < header.Revision; known = Revision)
            Interlocked.CompareExchange(ref _revision, header.Revision, known);
        return true;
    }
}
