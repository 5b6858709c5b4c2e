using Tenet.Protocol.Errors;

namespace Tenet.Server.Errors;

/// <summary>What a member refuses to another member. Operators see these texts in log lines and in the status of a healing.</summary>
internal static class PeerErrors
{
    /// <summary>The sender was removed from the cluster. Stop it. To bring it back, add it again with an empty data directory.</summary>
    public static EtcdError SenderRemoved { get; } = new(StatusCode.Unknown, "cannot process message from removed member");

    /// <summary>The member at this peer URL has another ID. That passes after a replacement. If it lasts, check the URLs in <c>tenetctl member list</c>.</summary>
    public static EtcdError WrongReceiver { get; } = new(StatusCode.Unknown, "cannot process message to mismatch member");

    /// <summary>The two members have the same cluster ID, but different data. <c>tenetctl status</c> names the odd one.</summary>
    public static EtcdError SenderForked { get; } = new(StatusCode.FailedPrecondition, "the members have different histories");

    /// <summary>A Raft snapshot arrived as an ordinary message. No member sends that: find out what calls the peer port.</summary>
    public static EtcdError SnapshotWithoutDatabase { get; } = new(StatusCode.Unknown, "a snapshot comes with its database");

    /// <summary>Messages arrive faster than the member handles them. Raft sends again what it needs. If it lasts, check the receiver's disk and CPU.</summary>
    public static EtcdError InboxFull { get; } = new(StatusCode.Unknown, "too many messages wait");

    /// <summary>A Raft snapshot has no index. No member sends that: find out what calls the peer port.</summary>
    public static EtcdError EmptySnapshot { get; } = new(StatusCode.Unknown, "the snapshot is empty");

    /// <summary>The leader's snapshot has keys of etcd's API version 2, so the member stops. Delete them, or give them up with <c>--v2-deprecation=write-only-drop-data</c>.</summary>
    public static EtcdError SnapshotHasV2Keys { get; } = new(StatusCode.FailedPrecondition, "the snapshot has keys of API version 2, which this member would drop");

    /// <summary>A database for a healing arrived when the member did not wait for one. It asks again if it needs one.</summary>
    public static EtcdError DatabaseNotRequested { get; } = new(StatusCode.Unknown, "this member has not asked for a database");

    /// <summary>Earlier snapshots are still being received. The leader tries again.</summary>
    public static EtcdError TooManySnapshots { get; } = new(StatusCode.Unknown, "too many snapshots arrive");

    /// <summary>A database is sent only to another listed member. Look for the healing member in <c>tenetctl member list</c>.</summary>
    public static EtcdError UnknownPeer { get; } = new(StatusCode.FailedPrecondition, "there is no such peer");

    /// <summary>The member that was asked for its database is damaged, is healing, or has a CORRUPT alarm. The healing needs another peer.</summary>
    public static EtcdError DonorInDoubt { get; } = new(StatusCode.FailedPrecondition, "the database of this member is in doubt");

    /// <summary>The member that was asked for its database has not applied enough entries yet. The healing member asks again.</summary>
    public static EtcdError DonorBehind { get; } = new(StatusCode.FailedPrecondition, "this member is behind");

    /// <summary>A member starts no copy for a healing while it sends another. The healing member asks again.</summary>
    public static EtcdError DonorBusy { get; } = new(StatusCode.FailedPrecondition, "this member is sending its database already");

    /// <summary>Replacing the member now could cost the quorum. It asks again. Start the other members if they are down.</summary>
    public static EtcdError NoMajorityWithout { get; } =
        new(StatusCode.FailedPrecondition, "no majority of the voters has been connected for five seconds without it");

    /// <summary>A process asks to replace a member that still runs. If it lasts, look for a second process with the same flags, and stop it.</summary>
    public static EtcdError StillRuns { get; } = new(StatusCode.FailedPrecondition, "the member is connected: it runs with its data");

    /// <summary>The member that asks to be replaced belongs to another cluster. Check its data directory and <c>--initial-cluster</c>.</summary>
    public static EtcdError OtherCluster { get; } = new(StatusCode.FailedPrecondition, "cluster ID mismatch");

    /// <summary>The old ID of a lost member is still listed. The member asks again.</summary>
    public static EtcdError NotRemovedYet { get; } = new(StatusCode.FailedPrecondition, "the member has not been removed yet");

    /// <summary>A replacement needs a majority without the lost member. Start the other members. If their data is lost too, restore a backup.</summary>
    public static EtcdError NoQuorumWithout(string cause) => new(StatusCode.FailedPrecondition, $"the others have no quorum without it ({cause})");

    /// <summary>One member at a time has permission to restart for a healing. This one asks again. <c>tenetctl status</c> shows the other.</summary>
    public static EtcdError OtherMemberHeals { get; } = new(StatusCode.FailedPrecondition, "another member has leave to heal");

    /// <summary>Lost members are replaced one at a time. This one asks again.</summary>
    public static EtcdError OtherReplacementRuns { get; } = new(StatusCode.FailedPrecondition, "the replacement of another member is not finished");

    /// <summary>A peer calls the lost member back before it replaces it, and that failed. Check its peer URLs, DNS, firewall and certificates.</summary>
    public static EtcdError AskerUnreachable(string? cause) =>
        new(StatusCode.FailedPrecondition, $"the process that asks cannot be reached at the member's peer URLs ({cause})");

    /// <summary>Two processes claim to be one member. Stop the one that got this refusal, or give it its own name and peer URLs.</summary>
    public static EtcdError PlaceTaken(string urls) => new(StatusCode.AlreadyExists, $"another process answers at {urls}: the member is connected there");

    /// <summary>The remaining members have different data, so none is copied to a replacement. Decide which is right, as the text says.</summary>
    public static EtcdError DataDisputed(string adviceOnDifferingData) => new(StatusCode.FailedPrecondition, adviceOnDifferingData);

    /// <summary>The remaining members must compare their data before one is copied. The lost member asks again. Start any member that is down.</summary>
    public static EtcdError DataUnconfirmed { get; } = new(StatusCode.FailedPrecondition, "no third member could compare its database yet");

    /// <summary>A damaged member replaces no other. The lost member asks again. <c>tenetctl status</c> says whether the damaged one needs you.</summary>
    public static EtcdError SponsorDamaged { get; } = new(StatusCode.FailedPrecondition, "the database of the member that was asked is damaged");

    /// <summary>
    /// The member that was asked for a replacement found damage in its own database. <c>tenetctl status</c> says whether it heals or needs you.
    /// </summary>
    public static EtcdError SponsorFoundDamage(string damage) => new(StatusCode.FailedPrecondition, damage);

    /// <summary>A peer cannot replace this member now (HTTP 412). Look up its text. The member asks again.</summary>
    public static EtcdError ReplacementPostponed(string textOfThePeer) => new(StatusCode.FailedPrecondition, textOfThePeer);

    /// <summary>A peer found another process at this member's peer URLs (HTTP 409). Stop one of the two.</summary>
    public static EtcdError ReplacementConflicts(string textOfThePeer) => new(StatusCode.AlreadyExists, textOfThePeer);
}
