using System.Globalization;

namespace Tenet.Protocol.Errors;

/// <summary>etcd's errors, in the order of docs/spec/api.md, 3.1.</summary>
public static class EtcdErrors
{
    /// <summary>The request has an empty key. To name all keys, use the range from the byte 0 to the byte 0.</summary>
    public static EtcdError EmptyKey { get; } = new(StatusCode.InvalidArgument, "etcdserver: key is not provided");

    /// <summary>A put that keeps the value or the lease needs a key that exists.</summary>
    public static EtcdError KeyNotFound { get; } = new(StatusCode.InvalidArgument, "etcdserver: key not found");

    /// <summary>A put that keeps the value must not bring one.</summary>
    public static EtcdError ValueIsProvided { get; } = new(StatusCode.InvalidArgument, "etcdserver: value is provided");

    /// <summary>A put that keeps the lease must not name one.</summary>
    public static EtcdError LeaseIsProvided { get; } = new(StatusCode.InvalidArgument, "etcdserver: lease is provided");

    /// <summary>The transaction has more operations than <c>--max-txn-ops</c>. Split it.</summary>
    public static EtcdError TooManyOps { get; } = new(StatusCode.InvalidArgument, "etcdserver: too many operations in txn request");

    /// <summary>One branch of the transaction writes a key twice, or puts and deletes it.</summary>
    public static EtcdError DuplicateKey { get; } = new(StatusCode.InvalidArgument, "etcdserver: duplicate key given in txn request");

    /// <summary>The metadata <c>client-api-version</c> is not UTF-8.</summary>
    public static EtcdError InvalidClientApiVersion { get; } = new(StatusCode.InvalidArgument, "etcdserver: invalid client api version");

    /// <summary>The range names an unknown sort order or target.</summary>
    public static EtcdError InvalidSortOption { get; } = new(StatusCode.InvalidArgument, "etcdserver: invalid sort option");

    /// <summary>The revision is older than the history that is kept. Read the current state, and watch from there.</summary>
    public static EtcdError Compacted { get; } = new(StatusCode.OutOfRange, "etcdserver: mvcc: required revision has been compacted");

    /// <summary>The revision is above the member's current one.</summary>
    public static EtcdError FutureRevision { get; } = new(StatusCode.OutOfRange, "etcdserver: mvcc: required revision is a future revision");

    /// <summary>The database has reached its quota. <c>tenetctl usage</c> shows what to delete or compact.</summary>
    public static EtcdError NoSpace { get; } = new(StatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded");

    /// <summary>The lease has expired, was revoked, or never existed. Grant a new one.</summary>
    public static EtcdError LeaseNotFound { get; } = new(StatusCode.NotFound, "etcdserver: requested lease not found");

    /// <summary>The ID is taken. Ask for the ID 0, and the cluster chooses one.</summary>
    public static EtcdError LeaseExists { get; } = new(StatusCode.FailedPrecondition, "etcdserver: lease already exists");

    /// <summary>The TTL is above 9,000,000,000 seconds.</summary>
    public static EtcdError LeaseTtlTooLarge { get; } = new(StatusCode.OutOfRange, "etcdserver: too large lease TTL");

    /// <summary>The client has ended the watch stream.</summary>
    public static EtcdError WatchCanceled { get; } = new(StatusCode.Cancelled, "etcdserver: watch canceled");

    /// <summary>A member has this ID already.</summary>
    public static EtcdError MemberExists { get; } = new(StatusCode.FailedPrecondition, "etcdserver: member ID already exist");

    /// <summary>Another member has one of these peer URLs.</summary>
    public static EtcdError PeerUrlExists { get; } = new(StatusCode.FailedPrecondition, "etcdserver: Peer URLs already exists");

    /// <summary>The change would leave too few started members for a quorum. Start or remove the missing ones first.</summary>
    public static EtcdError MemberNotEnoughStarted { get; } = new(StatusCode.Unknown, "etcdserver: re-configuration failed due to not enough started members");

    /// <summary>A peer URL is malformed. It needs a scheme, a host and a port.</summary>
    public static EtcdError MemberBadUrls { get; } = new(StatusCode.InvalidArgument, "etcdserver: given member URLs are invalid");

    /// <summary>No member has this ID. <c>tenetctl member list</c> shows the IDs, in hexadecimal.</summary>
    public static EtcdError MemberNotFound { get; } = new(StatusCode.NotFound, "etcdserver: member not found");

    /// <summary>The member is a voter already.</summary>
    public static EtcdError MemberNotLearner { get; } = new(StatusCode.FailedPrecondition, "etcdserver: can only promote a learner member");

    /// <summary>The learner has not caught up with the leader. Try again.</summary>
    public static EtcdError LearnerNotReady { get; } = new(StatusCode.FailedPrecondition, "etcdserver: can only promote a learner member which is in sync with leader");

    /// <summary>The cluster has <c>--max-learners</c> learners. Promote or remove one.</summary>
    public static EtcdError TooManyLearners { get; } = new(StatusCode.FailedPrecondition, "etcdserver: too many learner members in cluster");

    /// <summary>The request is larger than <c>--max-request-bytes</c>. Send less at once, or raise that on all members.</summary>
    public static EtcdError RequestTooLarge { get; } = new(StatusCode.InvalidArgument, "etcdserver: request is too large");

    /// <summary>Requests arrive faster than the member applies them, or too many logins wait. Slow down and try again.</summary>
    public static EtcdError TooManyRequests { get; } = new(StatusCode.Unknown, "etcdserver: too many requests");

    /// <summary>Add the user root before you enable authentication.</summary>
    public static EtcdError RootUserDoesNotExist { get; } = new(StatusCode.FailedPrecondition, "etcdserver: root user does not exist");

    /// <summary>Grant the role root to the user root before you enable authentication.</summary>
    public static EtcdError RootUserDoesNotHaveRootRole { get; } = new(StatusCode.FailedPrecondition, "etcdserver: root user does not have root role");

    /// <summary>A user has this name already. Choose another.</summary>
    public static EtcdError UserNameAlreadyExists { get; } = new(StatusCode.FailedPrecondition, "etcdserver: user name already exists");

    /// <summary>No user has this name. <c>tenetctl user list</c> shows the users.</summary>
    public static EtcdError UserNameNotFound { get; } = new(StatusCode.FailedPrecondition, "etcdserver: user name not found");

    /// <summary>Authentication is on, and the call has neither a token nor a certificate that names a user. Also: a new user needs a name.</summary>
    public static EtcdError UserNameIsEmpty { get; } = new(StatusCode.InvalidArgument, "etcdserver: user name is empty");

    /// <summary>A role has this name already. Choose another.</summary>
    public static EtcdError RoleNameAlreadyExists { get; } = new(StatusCode.FailedPrecondition, "etcdserver: role name already exists");

    /// <summary>No role has this name. <c>tenetctl role list</c> shows the roles.</summary>
    public static EtcdError RoleNameNotFound { get; } = new(StatusCode.FailedPrecondition, "etcdserver: role name not found");

    /// <summary>A new role needs a name.</summary>
    public static EtcdError RoleNameIsEmpty { get; } = new(StatusCode.InvalidArgument, "etcdserver: role name is empty");

    /// <summary>The name of a user or role does not fit into the database. Choose a shorter one. etcd accepts such a name and then crashes when it stores it.</summary>
    /// <param name="what">The kind of the name: a user or a role.</param>
    /// <param name="length">Its length in bytes.</param>
    /// <param name="longest">The maximum length.</param>
    public static EtcdError NameTooLong(string what, int length, int longest) =>
        new(StatusCode.InvalidArgument, string.Create(CultureInfo.InvariantCulture, $"etcdserver: {what} name is too long: {length} bytes, and the limit is {longest}"));

    /// <summary>The user does not exist, or the password is wrong.</summary>
    public static EtcdError AuthFailed { get; } = new(StatusCode.InvalidArgument, "etcdserver: authentication failed, invalid user ID or password");

    /// <summary>The request to grant a permission has none in it.</summary>
    public static EtcdError PermissionNotGiven { get; } = new(StatusCode.InvalidArgument, "etcdserver: permission not given");

    /// <summary>The user's roles do not cover the keys, or the call needs the role root.</summary>
    public static EtcdError PermissionDenied { get; } = new(StatusCode.PermissionDenied, "etcdserver: permission denied");

    /// <summary>The user does not have the role that is to be revoked.</summary>
    public static EtcdError RoleIsNotGrantedToTheUser { get; } = new(StatusCode.FailedPrecondition, "etcdserver: role is not granted to the user");

    /// <summary>The role has no permission with exactly this range.</summary>
    public static EtcdError PermissionIsNotGrantedToTheRole { get; } = new(StatusCode.FailedPrecondition, "etcdserver: permission is not granted to the role");

    /// <summary>A client tried to log in while authentication is off. Call without a user.</summary>
    public static EtcdError AuthNotEnabled { get; } = new(StatusCode.FailedPrecondition, "etcdserver: authentication is not enabled");

    /// <summary>The token has expired, or this member does not know it. Log in again.</summary>
    public static EtcdError InvalidAuthToken { get; } = new(StatusCode.Unauthenticated, "etcdserver: invalid auth token");

    /// <summary>The change would delete root or take its role while authentication is on, or a permission's range is invalid.</summary>
    public static EtcdError InvalidAuthManagement { get; } = new(StatusCode.InvalidArgument, "etcdserver: invalid auth management");

    /// <summary>Users or roles changed after the call was authenticated. Log in again, and repeat the call.</summary>
    public static EtcdError AuthOldRevision { get; } = new(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old");

    /// <summary>The member knows no leader. Try another member, or bring back a majority.</summary>
    public static EtcdError NoLeader { get; } = new(StatusCode.Unavailable, "etcdserver: no leader");

    /// <summary>The call must go to the leader. <c>tenetctl endpoint status</c> shows it.</summary>
    public static EtcdError NotLeader { get; } = new(StatusCode.FailedPrecondition, "etcdserver: not leader");

    /// <summary>The leader changed during a linearizable read. Repeat it.</summary>
    public static EtcdError LeaderChanged { get; } = new(StatusCode.Unavailable, "etcdserver: leader changed");

    /// <summary>The cluster has not agreed on its version yet. Try again.</summary>
    public static EtcdError NotCapable { get; } = new(StatusCode.FailedPrecondition, "etcdserver: not capable");

    /// <summary>The member is stopping. Call another one.</summary>
    public static EtcdError Stopped { get; } = new(StatusCode.Unavailable, "etcdserver: server stopped");

    /// <summary>No majority answered in time, or the disk is slow. A write may still be applied.</summary>
    public static EtcdError Timeout { get; } = new(StatusCode.Unavailable, "etcdserver: request timed out");

    /// <summary>The leader changed while the request waited. A write may still be applied.</summary>
    public static EtcdError TimeoutDueToLeaderFail { get; } = new(StatusCode.Unavailable, "etcdserver: request timed out, possibly due to previous leader failure");

    /// <summary>The member lost its connection to the leader or the majority. A write may still be applied.</summary>
    public static EtcdError TimeoutDueToConnectionLost { get; } = new(StatusCode.Unavailable, "etcdserver: request timed out, possibly due to connection lost");

    /// <summary>The member is behind with applying entries. Try again, or call another one.</summary>
    public static EtcdError TimeoutWaitAppliedIndex { get; } = new(StatusCode.Unavailable, "etcdserver: request timed out, waiting for the applied index took too long");

    /// <summary>Members are down, or connected less than five seconds ago, so the membership change could cost the quorum.</summary>
    public static EtcdError UnhealthyCluster { get; } = new(StatusCode.Unavailable, "etcdserver: unhealthy cluster");

    /// <summary>A CORRUPT alarm is active. <c>tenetctl status</c> says whether a member heals or needs you.</summary>
    public static EtcdError Corrupt { get; } = new(StatusCode.DataLoss, "etcdserver: corrupt cluster");

    /// <summary>A learner serves only its status and serializable reads. Call a voter.</summary>
    public static EtcdError NotSupportedForLearner { get; } = new(StatusCode.FailedPrecondition, "etcdserver: rpc not supported for learner");

    /// <summary>The new leader must be a voting member.</summary>
    public static EtcdError BadLeaderTransferee { get; } = new(StatusCode.FailedPrecondition, "etcdserver: bad leader transferee");

    /// <summary>Write the version as 3.6 or 3.6.0.</summary>
    public static EtcdError WrongDowngradeVersionFormat { get; } = new(StatusCode.InvalidArgument, "etcdserver: wrong downgrade target version format");

    /// <summary>A downgrade goes one minor version below the cluster version.</summary>
    public static EtcdError InvalidDowngradeTargetVersion { get; } = new(StatusCode.InvalidArgument, "etcdserver: invalid downgrade target version");

    /// <summary>The cluster has not agreed on its version yet. Try again.</summary>
    public static EtcdError ClusterVersionUnavailable { get; } = new(StatusCode.FailedPrecondition, "etcdserver: cluster version not found during downgrade");

    /// <summary>Finish the downgrade, or run <c>tenetctl downgrade cancel</c>.</summary>
    public static EtcdError DowngradeInProcess { get; } = new(StatusCode.FailedPrecondition, "etcdserver: cluster has a downgrade job in progress");

    /// <summary>There is no downgrade to cancel.</summary>
    public static EtcdError NoInflightDowngrade { get; } = new(StatusCode.FailedPrecondition, "etcdserver: no inflight downgrade job");

    /// <summary>The client cancelled the call. A write may still be applied.</summary>
    public static EtcdError RequestCanceled { get; } = new(StatusCode.Cancelled, "etcdserver: request canceled");

    /// <summary>The call's deadline has passed. A write may still be applied.</summary>
    public static EtcdError ContextDeadlineExceeded { get; } = new(StatusCode.DeadlineExceeded, "context deadline exceeded");

    /// <summary>The chosen member did not become the leader in time. Check that it runs and has caught up.</summary>
    public static EtcdError TimeoutLeaderTransfer { get; } = new(StatusCode.Unknown, "etcdserver: request timed out, leader transfer took too long");

    /// <summary>The entry asks for an action that this member does not know. Check the versions of client and members.</summary>
    public static EtcdError UnknownMethod { get; } = new(StatusCode.Unknown, "etcdserver: unknown method");

    /// <summary>The user has no password, and can only be named by a client certificate.</summary>
    public static EtcdError NoPasswordUser { get; } = new(StatusCode.Unknown, "auth: authentication failed, password was given for no password user");

    /// <summary>A streamed range comes in the order of its keys. Use Range for another order.</summary>
    public static EtcdError RangeStreamSort { get; } = new(StatusCode.Unimplemented, "RangeStream does not support custom sort orders");

    /// <summary>A streamed range has no filters by revision. Use Range.</summary>
    public static EtcdError RangeStreamFilters { get; } = new(StatusCode.Unimplemented, "RangeStream does not support revision filters");

    /// <summary>Ask the gRPC health service about the empty name.</summary>
    public static EtcdError UnknownHealthService { get; } = new(StatusCode.NotFound, "unknown service");

    /// <summary>The end of the watched range is not above its key.</summary>
    public static EtcdError WatcherRangeEmpty { get; } = new(StatusCode.Unknown, "mvcc: watcher range is empty");

    /// <summary>A watcher of this stream has the ID already.</summary>
    public static EtcdError WatcherDuplicateId { get; } = new(StatusCode.Unknown, "mvcc: duplicate watch ID provided on the WatchStream");
}
