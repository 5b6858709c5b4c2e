using Tenet.Raft;
using Tenet.State.Members;

namespace Tenet.Server.Peers;

/// <summary>
/// The transport to the other members. A member that is alone uses <see cref="NoPeers"/>. Every method may be called from any thread and returns at once.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerTransport
{
    /// <summary>The client for requests to members by URL. Usable before the local member exists.</summary>
    IPeerClient Client { get; }

    /// <summary>Sets the local member. Called once, before anything is sent; messages may be delivered to it from then on.</summary>
    void Start(IPeerService local);

    /// <summary>
    /// Sets the current membership, this member included. Called after recovery, after each applied configuration change, and after a snapshot.
    /// Connections to removed members are closed, those to new members are opened, and changed URLs are used from now on.
    /// </summary>
    void Update(ClusterView members);

    /// <summary>
    /// Members of a cluster that is being joined, before this member has applied its configuration: they can be sent messages, nothing else
    /// (docs/spec/consensus.md, 4.10).
    /// </summary>
    void AddRemotes(IReadOnlyList<ClusterMember> members);

    /// <summary>
    /// Sends messages in this order. Never waits and never fails: what cannot be sent now is dropped, as Raft tolerates, and reported
    /// to the member as unreachable. Snapshots do not go this way.
    /// </summary>
    void Send(IReadOnlyList<Message> messages);

    /// <summary>Sends a snapshot in the background and reports to the member how that ended. The transport disposes of it, whatever happens.</summary>
    void Send(OutgoingSnapshot snapshot);

    /// <summary>Since when a member has been connected, as a timestamp of the member's clock; null if it is not.</summary>
    long? ConnectedSince(ulong memberId);

    /// <summary>True if only one of the two members has dialled the other. A stale DNS answer does that.</summary>
    internal bool IsOneWay(ulong memberId) => false;

    /// <summary>True if the other member has dialled this one.</summary>
    internal bool IsDialledBy(ulong memberId) => true;

    /// <summary>The server version that a member had when it was last connected; null if it has not been since this member started.</summary>
    internal Version? VersionOf(ulong memberId) => null;

    /// <summary>True if a member said, when it was last connected, that as leader it renews leases only while a majority confirms it.</summary>
    internal bool ConfirmsRenewals(ulong memberId) => false;

    /// <summary>True if a member said, when it was last connected, that it knows bound proposals. If that is out of date, it only ignores them.</summary>
    internal bool TakesBoundProposals(ulong memberId) => false;

    /// <summary>A member's clock at the last probe; null if that has failed.</summary>
    internal ClockOffset? ClockOf(ulong memberId) => null;

    /// <summary>The URLs of peers that have sent messages although they are not in the membership.</summary>
    internal IReadOnlyList<string> RemoteUrls => [];

    /// <summary>Sets what the peer URLs answer before <see cref="Start"/>, while the start waits for its peers.</summary>
    internal void Announce(PeerStanding standing)
    {
        // A transport that cannot be asked has nothing to show.
    }

    /// <summary>Lets the peer URLs answer <c>/version</c> before <see cref="Start"/>, for peers that wait to hear that this member is no old etcd.</summary>
    internal void AnnounceVersion()
    {
        // A transport that cannot be asked has nothing to show.
    }

    /// <summary>Dials a member at this URL for as long as the membership lacks it.</summary>
    internal void Redirect(ulong memberId, string url)
    {
        // A transport without addresses finds members by their IDs.
    }

    /// <summary>Ends every connection. Nothing is reported any more.</summary>
    void Stop();
}
