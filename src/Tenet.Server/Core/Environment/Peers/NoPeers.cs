using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.State.Members;

namespace Tenet.Server.Peers;

/// <summary>A transport without peers: every message is dropped, every request fails.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NoPeers : IPeerTransport
{
    /// <summary>The one instance; it holds no state.</summary>
    public static NoPeers Instance { get; } = new();

    private NoPeers()
    {
    }

    /// <inheritdoc/>
    public IPeerClient Client => NoPeerClient.Instance;

    /// <inheritdoc/>
    public void Start(IPeerService local)
    {
        // No peer will call.
    }

    /// <inheritdoc/>
    public void Update(ClusterView members)
    {
        // There are no connections to update.
    }

    /// <inheritdoc/>
    public void AddRemotes(IReadOnlyList<ClusterMember> members)
    {
        // There are no connections to open.
    }

    /// <inheritdoc/>
    public void Send(IReadOnlyList<Message> messages)
    {
        // Dropped. Raft tolerates lost messages.
    }

    /// <inheritdoc/>
    public void Send(OutgoingSnapshot snapshot) => snapshot.Dispose();

    /// <inheritdoc/>
    public long? ConnectedSince(ulong memberId) => null;

    /// <inheritdoc/>
    public void Stop()
    {
        // Nothing runs.
    }
}

/// <summary>A client whose requests all fail.</summary>
internal sealed class NoPeerClient : IPeerClient
{
    public static NoPeerClient Instance { get; } = new();

    public Task<PeerMembership> GetMembersAsync(string url, CancellationToken cancellation) => Task.FromException<PeerMembership>(Unreachable(url));

    public Task<PeerVersions> GetVersionsAsync(string url, CancellationToken cancellation) => Task.FromException<PeerVersions>(Unreachable(url));

    public Task<bool> IsDowngradeEnabledAsync(string url, CancellationToken cancellation) => Task.FromException<bool>(Unreachable(url));

    public Task<PeerHash> GetHashKvAsync(string url, ulong clusterId, long revision, CancellationToken cancellation) =>
        Task.FromException<PeerHash>(Unreachable(url));

    public Task<long> RenewLeaseAsync(string url, long id, CancellationToken cancellation) => Task.FromException<long>(Unreachable(url));

    public Task<LeaseTimeToLiveResponse> GetLeaseAsync(string url, LeaseTimeToLiveRequest request, CancellationToken cancellation) =>
        Task.FromException<LeaseTimeToLiveResponse>(Unreachable(url));

    public Task<IReadOnlyList<ClusterMember>> PromoteAsync(string url, ulong id, string? token, CancellationToken cancellation) =>
        Task.FromException<IReadOnlyList<ClusterMember>>(Unreachable(url));

    private static PeerRequestException Unreachable(string url) => new($"{url}: this member has no peers");
}
