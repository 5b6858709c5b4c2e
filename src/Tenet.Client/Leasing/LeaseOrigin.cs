using Tenet.Client.Routing;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>The grant or renewal from which on a lease is kept alive.</summary>
/// <param name="Grant">The lease.</param>
/// <param name="AskedAt">When the request was made. The server cannot have started the time to live before.</param>
/// <param name="Epoch">The history in which the lease exists.</param>
/// <param name="IsOwn">True if the server chose the ID for this client, so that no other lease will get it.</param>
internal sealed record LeaseOrigin(LeaseGrant Grant, long AskedAt, Epoch Epoch, bool IsOwn)
{
    /// <summary>Gets each answer to a renewal, on the thread that renews. It must not block.</summary>
    public Action<LeaseKeepAliveResponse>? Observer { get; init; }
}
