using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Raft;
using Tenet.State.Members;

namespace Tenet.Server.Peers;

/// <summary>
/// The member's side of the peer protocol (docs/spec/consensus.md, part 4), independent of HTTP: incoming messages, reports of the transport, and
/// answers to requests. Any thread. A refusal is a <see cref="RefusalException"/> with etcd's text.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerService
{
    /// <summary>This member.</summary>
    ulong MemberId { get; }

    /// <summary>Its cluster.</summary>
    ulong ClusterId { get; }

    /// <summary>The membership as applied here.</summary>
    ClusterView Members { get; }

    /// <summary>This member's own peer URLs, as it advertises them.</summary>
    IReadOnlyList<string> AdvertisedUrls { get; }

    /// <summary>The server version that <c>/version</c> reports to other members. It is lower than the real one to hold the cluster version.</summary>
    internal string AnnouncedVersion => MemberOptions.ServerVersion;

    /// <summary>The storage version, as <c>/version</c> reports it; null if it cannot be determined.</summary>
    string? StorageVersion { get; }

    /// <summary>This member's history. A transport sends it whenever a stream opens, and with each post.</summary>
    internal History History => History.Unknown;

    /// <summary>Takes the history that a peer has sent, before any of its messages.</summary>
    /// <returns>False if the peer is a fork. The transport refuses it then.</returns>
    internal bool Admit(ulong memberId, History history) => true;

    /// <summary>True if a peer has another history. The transport ends its streams, so that both sides compare again.</summary>
    internal bool IsFork(ulong memberId) => false;

    /// <summary>Receives a peer's message. It is dropped if too many wait, if its sender was removed, or if it is addressed to another member.</summary>
    /// <returns>Null if it was accepted; otherwise the reason.</returns>
    string? Receive(Message message);

    /// <summary>A snapshot begins to arrive; its database follows.</summary>
    IncomingSnapshot Receive(InstallSnapshot message);

    /// <summary>A message to the given member was dropped, or its connection broke.</summary>
    void ReportUnreachable(ulong memberId);

    /// <summary>
    /// The process of a member has ended: it was connected, and now its address refuses every connection. A member that is merely silent is not
    /// reported. If it was the leader, the others elect a new one without waiting for their timeouts (docs/adr/0003). Must be called after all of its
    /// messages were received, because a later one would count as a sign of life.
    /// </summary>
    void ReportGone(ulong memberId);

    /// <summary>The transfer of a snapshot has ended.</summary>
    void ReportSnapshot(ulong memberId, bool delivered);

    /// <summary>A peer says that this member was removed from the cluster: it stops for good.</summary>
    void ReportRemoved();

    /// <summary>True if the cluster is being downgraded. The read is linearizable.</summary>
    ValueTask<bool> IsDowngradeEnabledAsync(CancellationToken cancellation);

    /// <summary>The hash over the history up to a revision; 0 is the newest.</summary>
    PeerHash HashKv(long revision);

    /// <summary>Computes the hash on a separate thread, because that is slow.</summary>
    ValueTask<PeerHash> HashKvAsync(long revision, CancellationToken cancellation) => new(HashKv(revision));

    /// <summary>Renews a lease, as leader.</summary>
    /// <returns>Its time to live in seconds; 0 if there is no such lease.</returns>
    ValueTask<long> RenewLeaseAsync(long id, CancellationToken cancellation);

    /// <summary>Gets a lease's time to live, as leader. Null if there is no such lease.</summary>
    ValueTask<LeaseTimeToLiveResponse?> GetLeaseAsync(LeaseTimeToLiveRequest request, CancellationToken cancellation);

    /// <summary>Promotes a learner, as leader.</summary>
    /// <returns>The members afterwards.</returns>
    ValueTask<IReadOnlyList<ClusterMember>> PromoteAsync(ulong id, string? token, CancellationToken cancellation);

    /// <summary>Replaces a member that has lost its data by a new one at the same URLs.</summary>
    ValueTask<PeerReplacement> ReplaceAsync(LostMember lost, CancellationToken cancellation) => ValueTask.FromException<PeerReplacement>(new NotSupportedException());

    /// <summary>What this member says about its data.</summary>
    /// <param name="asker">The peer that asks, if it heals.</param>
    internal PeerStanding Standing(HealingPeer? asker) => PeerStanding.Of(new PeerMembership(ClusterId, Members.Members), PeerKind.Etcd);

    /// <summary>Begins to send the database to a member, with everything up to an index at least.</summary>
    internal void SendDatabase(ulong memberId, ulong index) => throw new RefusalException(EtcdErrors.NotCapable);

    /// <summary>What this member has recorded about revisions, or about a time.</summary>
    internal Task<PeerPastResponse> GetPastAsync(PeerPastRequest request, CancellationToken cancellation) => throw new RefusalException(EtcdErrors.NotCapable);
}
