using Tenet.Protocol.Errors;

namespace Tenet.Server.Errors;

/// <summary>A member's refusals of requests, besides those of <see cref="EtcdErrors"/>.</summary>
internal static class MemberErrors
{
    /// <summary>The member runs with <c>--read-only</c>. Send changes to the live cluster, or restart the member without that flag.</summary>
    public static EtcdError ReadOnly { get; } = new(StatusCode.FailedPrecondition, "tenet: this member is read-only");

    /// <summary>
    /// Authentication was enabled while a stream without a user was open. etcd's clients open it again after this code, and Tenet's log in after this
    /// text. Give the client a user.
    /// </summary>
    public static EtcdError LoginNeeded { get; } = new(StatusCode.Unavailable, EtcdErrors.UserNameIsEmpty.Message);

    /// <summary>
    /// The password of a stream's user was set, or the user was deleted. etcd's Go client and Tenet's log in again after this code, and resume if their
    /// password is still right.
    /// </summary>
    public static EtcdError LoginEnded { get; } = new(StatusCode.Unavailable, EtcdErrors.InvalidAuthToken.Message);

    /// <summary>
    /// The role has several permissions that start at this key, and a grant can replace only the first. etcd reports success here, and takes nothing
    /// away. The revocation cancels the role's watchers of the range, unless their users may read it through another role.
    /// </summary>
    public static EtcdError GrantCannotNarrow { get; } = new(
        StatusCode.FailedPrecondition,
        "etcdserver: the role would keep its present permission for this range: run 'role revoke-permission' for the range first, and then grant again");

    /// <summary>bcrypt hashes at most 72 bytes. Choose a shorter password.</summary>
    public static EtcdError PasswordTooLong { get; } = new(StatusCode.Unknown, "bcrypt: password length exceeds 72 bytes");

    /// <summary>The action of an alarm request must be GET, ACTIVATE or DEACTIVATE.</summary>
    public static EtcdError UnknownAlarmAction { get; } = new(StatusCode.InvalidArgument, "etcdserver: unknown alarm action");

    /// <summary>Members use this alarm type to ask for permission to restart. Clients use NOSPACE or CORRUPT.</summary>
    public static EtcdError ReservedAlarmType { get; } = new(StatusCode.InvalidArgument, "etcdserver: this alarm type is reserved for self-healing");

    /// <summary>
    /// The call needs data that is damaged here. Clients try another member after this code. <c>tenetctl status</c> says whether the member
    /// heals or needs you.
    /// </summary>
    public static EtcdError Damaged { get; } = new(StatusCode.Unavailable, "etcdserver: the database of this member is damaged; use another member");

    /// <summary>The call needs data that is damaged here, and the member is alone or runs with <c>--self-heal=false</c>. Its log names the damage. Restore a backup, or replace the member.</summary>
    public static EtcdError DamagedUnhealed { get; } = new(StatusCode.Unknown, "etcdserver: the database of this member is damaged and does not heal; see the member's log");

    /// <summary>
    /// The member has found damage in its database, so its snapshot would be wrong. Save one from another member, or wait until this one has healed. If
    /// there is no other, <c>tenetutl snapshot salvage</c> saves what can be read.
    /// </summary>
    public static EtcdError SnapshotDamaged { get; } = new(
        StatusCode.DataLoss, "etcdserver: the database of this member is damaged, so it gives no snapshot; use another member, or see `tenetctl status`");

    /// <summary>This member's disk was rolled back, and it does not know yet what it has lost. Clients try another member after this code. Its log says what it waits for.</summary>
    public static EtcdError RolledBack { get; } = new(StatusCode.Unavailable, "etcdserver: this member has lost entries of its log, and waits for its peers; use another member");

    /// <summary>
    /// The cluster was founded, restored or rolled back without this member's data. Clients try another member after this code. Restore this member from
    /// the same snapshot as the others, or start it with an empty data directory.
    /// </summary>
    public static EtcdError Forked { get; } =
        new(StatusCode.Unavailable, "etcdserver: this member has another history than its peers; use another member, and see this one's log for what to run");

    /// <summary>This member's <c>--auth-token</c> has only a public key, so it cannot issue tokens. Log in at another member, or add <c>priv-key</c>.</summary>
    public static EtcdError VerifyOnlyKey { get; } = new(StatusCode.Unknown, "auth: token signing attempted with verify-only key");

    /// <summary>Raft could not pass the request to a leader. Nothing was written. Try again, or call another member.</summary>
    public static EtcdError ProposalDropped { get; } = new(StatusCode.Unknown, "raft proposal dropped");

    /// <summary>A follower can pass a token on to the leader, but not a client certificate. <c>tenetctl endpoint status</c> shows the leader.</summary>
    public static EtcdError PromoteAtLeader { get; } =
        new(StatusCode.FailedPrecondition, "etcdserver: a user that is named by a certificate can promote only at the leader: call the leader, or use a password");

    /// <summary>A standby stays a learner. To give it a vote, restart it without <c>--standby</c>.</summary>
    public static EtcdError IsStandby { get; } = new(StatusCode.FailedPrecondition, "etcdserver: this learner is a standby: restart it without --standby to promote it");

    /// <summary>A learner's refusal with the code of etcd 3.5, which the clients of that version expect. Nothing was executed. Call a voter.</summary>
    public static EtcdError LearnerIsUnavailable { get; } = new(StatusCode.Unavailable, EtcdErrors.NotSupportedForLearner.Message);

    /// <summary>A learner serves no watch and no keep-alive. Clients open the stream again at their next endpoint, so give them a voter.</summary>
    public static EtcdError StreamNeedsVoter { get; } = new(StatusCode.Unavailable, $"{EtcdErrors.NotSupportedForLearner.Message}: call a voter");

    /// <summary>That member would refuse a change that the others apply. Add learners one at a time.</summary>
    public static EtcdError OneLearnerOnly(string id, string version) => new(
        EtcdErrors.TooManyLearners.Code,
        $"{EtcdErrors.TooManyLearners.Message}: member {id} runs etcd {version}, which allows only one; upgrade that member or promote the learner first");

    /// <summary>A defragmentation failed on the disk. It needs free space for a second copy of the data. Mend the cause, and run it again.</summary>
    public static EtcdError DefragmentationFailed(string diskError) => new(StatusCode.Unknown, diskError);

    /// <summary>The depth, limit, prefix or separator of a <c>Usage/Space</c> request is out of bounds. Correct the one that the text names.</summary>
    public static EtcdError InvalidSpaceRequest(string problem) => new(StatusCode.InvalidArgument, $"tenet: {problem}");
}
