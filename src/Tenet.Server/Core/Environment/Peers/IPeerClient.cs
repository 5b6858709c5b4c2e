using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Members;

namespace Tenet.Server.Peers;

/// <summary>
/// Requests to one member at one of its peer URLs (docs/spec/consensus.md, 4.8 and 4.9). A refusal that etcd's own clients know is thrown as
/// <see cref="RefusalException"/>, a missing or unusable answer as <see cref="PeerRequestException"/>. Only the cancellation token limits the wait.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerClient
{
    /// <summary>Gets the members and the id of the peer's cluster.</summary>
    Task<PeerMembership> GetMembersAsync(string url, CancellationToken cancellation);

    /// <summary>Gets the peer's server version and cluster version.</summary>
    Task<PeerVersions> GetVersionsAsync(string url, CancellationToken cancellation);

    /// <summary>Whether the cluster is being downgraded.</summary>
    Task<bool> IsDowngradeEnabledAsync(string url, CancellationToken cancellation);

    /// <summary>The hash over the history up to a revision; 0 is the newest. Refused if that is compacted or in the future.</summary>
    Task<PeerHash> GetHashKvAsync(string url, ulong clusterId, long revision, CancellationToken cancellation);

    /// <summary>Renews a lease at the leader.</summary>
    /// <returns>Its time to live in seconds. Refused (lease not found, not a primary lessor, time-out) as the leader refuses.</returns>
    Task<long> RenewLeaseAsync(string url, long id, CancellationToken cancellation);

    /// <summary>Gets a lease's time to live from the leader.</summary>
    Task<LeaseTimeToLiveResponse> GetLeaseAsync(string url, LeaseTimeToLiveRequest request, CancellationToken cancellation);

    /// <summary>Asks the leader to promote a learner.</summary>
    /// <param name="url">The leader's peer URL.</param>
    /// <param name="id">The learner.</param>
    /// <param name="token">The caller's auth token, if any.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>The members afterwards.</returns>
    Task<IReadOnlyList<ClusterMember>> PromoteAsync(string url, ulong id, string? token, CancellationToken cancellation);

    /// <summary>
    /// Asks that a member which has lost its data is replaced by a new one at the same URLs. Refused while that could cost the cluster its quorum, and with
    /// <see cref="EtcdErrors.MemberNotFound"/> if the member was removed from the cluster.
    /// </summary>
    /// <exception cref="NotSupportedException">The peer is an etcd member, which does not support this.</exception>
    Task<PeerReplacement> ReplaceAsync(string url, LostMember lost, CancellationToken cancellation) => Task.FromException<PeerReplacement>(new NotSupportedException());

    /// <summary>Gets what the peer says about its data, and tells it what the asker does, if that heals.</summary>
    internal async Task<PeerStanding> GetStandingAsync(string url, HealingPeer? asker, CancellationToken cancellation) =>
        PeerStanding.Of(await GetMembersAsync(url, cancellation), PeerKind.Etcd);

    /// <summary>Asks the peer to send its database to a member, with everything up to an index at least. The database arrives later, as a snapshot.</summary>
    internal Task RequestDatabaseAsync(string url, ulong memberId, ulong index, CancellationToken cancellation) =>
        Task.FromException(new PeerRequestException($"{url} does not send its database on request"));

    /// <summary>Gets what the peer has recorded about revisions, or about a time.</summary>
    internal Task<PeerPastResponse> GetPastAsync(string url, PeerPastRequest request, CancellationToken cancellation) =>
        Task.FromException<PeerPastResponse>(new PeerRequestException($"{url} tells nothing about the past"));
}
