using Tenet.Foundation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.V3electionpb;
using Tenet.Protocol.V3lockpb;
using static Tenet.Protocol.Calls.AtLearner;
using static Tenet.Protocol.Calls.Right;

namespace Tenet.Protocol.Calls;

/// <summary>
/// The table of routes: one row for each method and page. The member's gate, the JSON gateway, reflection, the console, the proxy and the tools all read it,
/// so a new call needs its proto, a row and a handler. docs/threat-model.md explains the rights to operators.
/// </summary>
internal static class Routes
{
    /// <summary>For pages, which read no body or a short one.</summary>
    private const int Tiny = 64 * 1024;

    /// <summary>For requests without keys. It holds two names of the greatest length, or 10,000 revisions.</summary>
    private const int Small = 128 * 1024;

    /// <summary>Only <c>--max-request-bytes</c> limits it.</summary>
    private const int Any = int.MaxValue;

    /// <summary>Each row adds itself, so this must stand before them. Their order is that of the OpenAPI document.</summary>
    private static readonly List<MethodRoute> Rows = [];

    public static readonly Route<RangeRequest, RangeResponse> Range = new(Rows, "/etcdserverpb.KV/Range", Named, Any, AuditClass.Read)
    { Json = "/v3/kv/range", IsRead = true, IsQuick = true, AtLearner = IfSerializable };

    public static readonly Route<RangeRequest, RangeStreamResponse> RangeStream = new(Rows, "/etcdserverpb.KV/RangeStream", Named, Any, AuditClass.Read);

    public static readonly Route<PutRequest, PutResponse> Put = new(Rows, "/etcdserverpb.KV/Put", Named, Any, AuditClass.Write)
    { Json = "/v3/kv/put", IsQuick = true };

    public static readonly Route<DeleteRangeRequest, DeleteRangeResponse> DeleteRange = new(Rows, "/etcdserverpb.KV/DeleteRange", Named, Any, AuditClass.Write)
    { Json = "/v3/kv/deleterange", IsQuick = true };

    public static readonly Route<TxnRequest, TxnResponse> Txn = new(Rows, "/etcdserverpb.KV/Txn", Named, Any, AuditClass.Write)
    { Json = "/v3/kv/txn", IsQuick = true, Nesting = Nesting.Transaction };

    public static readonly Route<CompactionRequest, CompactionResponse> Compact = new(Rows, "/etcdserverpb.KV/Compact", Root, Small, AuditClass.Admin)
    { Json = "/v3/kv/compaction" };

    public static readonly Route<WatchRequest, WatchResponse> Watch = new(Rows, "/etcdserverpb.Watch/Watch", Named, Any, AuditClass.Read)
    { Json = "/v3/watch", IsRead = true, KeepsConnection = true, Nesting = Nesting.In(1, 2, 3) };

    public static readonly Route<LeaseGrantRequest, LeaseGrantResponse> LeaseGrant = new(Rows, "/etcdserverpb.Lease/LeaseGrant", User, Small, AuditClass.Write)
    { Json = "/v3/lease/grant", IsCheckedLate = true, IsQuick = true, KeepsConnection = true };

    public static readonly Route<LeaseKeepAliveRequest, LeaseKeepAliveResponse> LeaseKeepAlive = new(Rows, "/etcdserverpb.Lease/LeaseKeepAlive", Named, Small, AuditClass.None)
    { Json = "/v3/lease/keepalive", IsQuick = true, KeepsConnection = true };

    public static readonly Route<LeaseRevokeRequest, LeaseRevokeResponse> LeaseRevoke = new(Rows, "/etcdserverpb.Lease/LeaseRevoke", Named, Small, AuditClass.Write)
    { Json = "/v3/lease/revoke", SecondJson = "/v3/kv/lease/revoke", IsQuick = true };

    public static readonly Route<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> LeaseTimeToLive = new(Rows, "/etcdserverpb.Lease/LeaseTimeToLive", Named, Small, AuditClass.None)
    { Json = "/v3/lease/timetolive", SecondJson = "/v3/kv/lease/timetolive", IsRead = true, IsQuick = true };

    public static readonly Route<LeaseLeasesRequest, LeaseLeasesResponse> LeaseLeases = new(Rows, "/etcdserverpb.Lease/LeaseLeases", Named, Small, AuditClass.None)
    { Json = "/v3/lease/leases", SecondJson = "/v3/kv/lease/leases", IsRead = true };

    public static readonly Route<MemberAddRequest, MemberAddResponse> MemberAdd = new(Rows, "/etcdserverpb.Cluster/MemberAdd", Root, Small, AuditClass.Admin)
    { Json = "/v3/cluster/member/add", IsCheckedLate = true };

    public static readonly Route<MemberRemoveRequest, MemberRemoveResponse> MemberRemove = new(Rows, "/etcdserverpb.Cluster/MemberRemove", Root, Small, AuditClass.Admin)
    { Json = "/v3/cluster/member/remove" };

    public static readonly Route<MemberUpdateRequest, MemberUpdateResponse> MemberUpdate = new(Rows, "/etcdserverpb.Cluster/MemberUpdate", Root, Small, AuditClass.Admin)
    { Json = "/v3/cluster/member/update" };

    public static readonly Route<MemberListRequest, MemberListResponse> MemberList = new(Rows, "/etcdserverpb.Cluster/MemberList", User, Small, AuditClass.None)
    { Json = "/v3/cluster/member/list", IsRead = true };

    public static readonly Route<MemberPromoteRequest, MemberPromoteResponse> MemberPromote = new(Rows, "/etcdserverpb.Cluster/MemberPromote", Root, Small, AuditClass.Admin)
    { Json = "/v3/cluster/member/promote" };

    public static readonly Route<AlarmRequest, AlarmResponse> Alarm = new(Rows, "/etcdserverpb.Maintenance/Alarm", User, Small, AuditClass.Admin)
    { Json = "/v3/maintenance/alarm", IsForwarded = true, IsCheckedLate = true };

    public static readonly Route<StatusRequest, StatusResponse> Status = new(Rows, "/etcdserverpb.Maintenance/Status", User, Small, AuditClass.None)
    { Json = "/v3/maintenance/status", IsRead = true, IsForwarded = true, AtLearner = Served };

    public static readonly Route<DefragmentRequest, DefragmentResponse> Defragment = new(Rows, "/etcdserverpb.Maintenance/Defragment", Root, Small, AuditClass.Admin)
    { Json = "/v3/maintenance/defragment", IsForwarded = true, AtLearner = IfStandby };

    public static readonly Route<HashRequest, HashResponse> Hash = new(Rows, "/etcdserverpb.Maintenance/Hash", Root, Small, AuditClass.Admin)
    { Json = "/v3/maintenance/hash", IsForwarded = true };

    public static readonly Route<HashKVRequest, HashKVResponse> HashKv = new(Rows, "/etcdserverpb.Maintenance/HashKV", Root, Small, AuditClass.Admin)
    { Json = "/v3/maintenance/hashkv", IsRead = true, IsForwarded = true, AtLearner = IfStandby };

    public static readonly Route<SnapshotRequest, SnapshotResponse> Snapshot = new(Rows, "/etcdserverpb.Maintenance/Snapshot", Root, Small, AuditClass.Export)
    { Json = "/v3/maintenance/snapshot", IsRead = true, AtLearner = Served };

    public static readonly Route<MoveLeaderRequest, MoveLeaderResponse> MoveLeader = new(Rows, "/etcdserverpb.Maintenance/MoveLeader", Root, Small, AuditClass.Admin)
    { Json = "/v3/maintenance/transfer-leadership", IsForwarded = true };

    public static readonly Route<DowngradeRequest, DowngradeResponse> Downgrade = new(Rows, "/etcdserverpb.Maintenance/Downgrade", Root, Small, AuditClass.Admin)
    { Json = "/v3/maintenance/downgrade", IsForwarded = true };

    public static readonly Route<AuthEnableRequest, AuthEnableResponse> AuthEnable = new(Rows, "/etcdserverpb.Auth/AuthEnable", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/enable", IsCheckedLate = true };

    public static readonly Route<AuthDisableRequest, AuthDisableResponse> AuthDisable = new(Rows, "/etcdserverpb.Auth/AuthDisable", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/disable", IsCheckedLate = true };

    public static readonly Route<AuthStatusRequest, AuthStatusResponse> AuthStatus = new(Rows, "/etcdserverpb.Auth/AuthStatus", Anyone, Small, AuditClass.None)
    { Json = "/v3/auth/status", IsRead = true };

    public static readonly Route<AuthenticateRequest, AuthenticateResponse> Authenticate = new(Rows, "/etcdserverpb.Auth/Authenticate", Anyone, Small, AuditClass.Login)
    { Json = "/v3/auth/authenticate", IsRead = true };

    public static readonly Route<AuthUserAddRequest, AuthUserAddResponse> UserAdd = new(Rows, "/etcdserverpb.Auth/UserAdd", Root, Any, AuditClass.Admin)
    { Json = "/v3/auth/user/add", IsCheckedLate = true, Nesting = Nesting.In(3) };

    public static readonly Route<AuthUserGetRequest, AuthUserGetResponse> UserGet = new(Rows, "/etcdserverpb.Auth/UserGet", Named, Small, AuditClass.Admin)
    { Json = "/v3/auth/user/get", IsRead = true };

    public static readonly Route<AuthUserListRequest, AuthUserListResponse> UserList = new(Rows, "/etcdserverpb.Auth/UserList", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/user/list", IsRead = true, IsCheckedLate = true };

    public static readonly Route<AuthUserDeleteRequest, AuthUserDeleteResponse> UserDelete = new(Rows, "/etcdserverpb.Auth/UserDelete", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/user/delete", IsCheckedLate = true };

    public static readonly Route<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse> UserChangePassword = new(Rows, "/etcdserverpb.Auth/UserChangePassword", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/user/changepw", IsCheckedLate = true };

    public static readonly Route<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse> UserGrantRole = new(Rows, "/etcdserverpb.Auth/UserGrantRole", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/user/grant", IsCheckedLate = true };

    public static readonly Route<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse> UserRevokeRole = new(Rows, "/etcdserverpb.Auth/UserRevokeRole", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/user/revoke", IsCheckedLate = true };

    public static readonly Route<AuthRoleAddRequest, AuthRoleAddResponse> RoleAdd = new(Rows, "/etcdserverpb.Auth/RoleAdd", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/role/add", IsCheckedLate = true };

    public static readonly Route<AuthRoleGetRequest, AuthRoleGetResponse> RoleGet = new(Rows, "/etcdserverpb.Auth/RoleGet", Named, Small, AuditClass.Admin)
    { Json = "/v3/auth/role/get", IsRead = true };

    public static readonly Route<AuthRoleListRequest, AuthRoleListResponse> RoleList = new(Rows, "/etcdserverpb.Auth/RoleList", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/role/list", IsRead = true, IsCheckedLate = true };

    public static readonly Route<AuthRoleDeleteRequest, AuthRoleDeleteResponse> RoleDelete = new(Rows, "/etcdserverpb.Auth/RoleDelete", Root, Small, AuditClass.Admin)
    { Json = "/v3/auth/role/delete", IsCheckedLate = true };

    public static readonly Route<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse> RoleGrantPermission = new(Rows, "/etcdserverpb.Auth/RoleGrantPermission", Root, Any, AuditClass.Admin)
    { Json = "/v3/auth/role/grant", IsCheckedLate = true, Nesting = Nesting.In(2) };

    public static readonly Route<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse> RoleRevokePermission = new(Rows, "/etcdserverpb.Auth/RoleRevokePermission", Root, Any, AuditClass.Admin)
    { Json = "/v3/auth/role/revoke", IsCheckedLate = true };

    public static readonly Route<LockRequest, LockResponse> Lock = new(Rows, "/v3lockpb.Lock/Lock", Named, Any, AuditClass.Write)
    { Json = "/v3/lock/lock", IsEndless = true, KeepsConnection = true };

    public static readonly Route<UnlockRequest, UnlockResponse> Unlock = new(Rows, "/v3lockpb.Lock/Unlock", Named, Any, AuditClass.Write)
    { Json = "/v3/lock/unlock" };

    public static readonly Route<CampaignRequest, CampaignResponse> Campaign = new(Rows, "/v3electionpb.Election/Campaign", Named, Any, AuditClass.Write)
    { Json = "/v3/election/campaign", IsEndless = true, KeepsConnection = true };

    public static readonly Route<ProclaimRequest, ProclaimResponse> Proclaim = new(Rows, "/v3electionpb.Election/Proclaim", Named, Any, AuditClass.Write)
    { Json = "/v3/election/proclaim", Nesting = Nesting.In(1) };

    public static readonly Route<LeaderRequest, LeaderResponse> Leader = new(Rows, "/v3electionpb.Election/Leader", Named, Any, AuditClass.Read)
    { Json = "/v3/election/leader", AuditedPrefix = static request => request.Name };

    public static readonly Route<LeaderRequest, LeaderResponse> Observe = new(Rows, "/v3electionpb.Election/Observe", Named, Any, AuditClass.Read)
    { Json = "/v3/election/observe", IsEndless = true, KeepsConnection = true, AuditedPrefix = static request => request.Name };

    public static readonly Route<ResignRequest, ResignResponse> Resign = new(Rows, "/v3electionpb.Election/Resign", Named, Any, AuditClass.Write)
    { Json = "/v3/election/resign", Nesting = Nesting.In(1) };

    public static readonly Route<TicketRequest, TicketResponse> Ticket = new(Rows, "/tenetpb.Once/Ticket", User, Small, AuditClass.None) { IsQuick = true };

    public static readonly Route<PutRequest, PutResponse> PutOnce = Put.Once(Rows);

    public static readonly Route<DeleteRangeRequest, DeleteRangeResponse> DeleteRangeOnce = DeleteRange.Once(Rows);

    public static readonly Route<TxnRequest, TxnResponse> TxnOnce = Txn.Once(Rows);

    public static readonly Route<CompactionRequest, CompactionResponse> CompactOnce = Compact.Once(Rows);

    public static readonly Route<LeaseGrantRequest, LeaseGrantResponse> LeaseGrantOnce = LeaseGrant.Once(Rows);

    public static readonly Route<LeaseRevokeRequest, LeaseRevokeResponse> LeaseRevokeOnce = LeaseRevoke.Once(Rows);

    public static readonly Route<RevisionAtRequest, RevisionAtResponse> RevisionAt = new(Rows, "/tenetpb.History/RevisionAt", User, Small, AuditClass.None)
    { Json = "/v3/tenet/history/revision-at", IsRead = true, Nesting = Nesting.In(1) };

    public static readonly Route<TimesOfRequest, TimesOfResponse> TimesOf = new(Rows, "/tenetpb.History/TimesOf", User, Small, AuditClass.None)
    { Json = "/v3/tenet/history/times", IsRead = true };

    public static readonly Route<ArchivedRangeRequest, ArchivedRangeResponse> ArchivedRange = new(Rows, "/tenetpb.History/ArchivedRange", Named, Any, AuditClass.Export)
    { Json = "/v3/tenet/history/archived-range", IsRead = true, Nesting = Nesting.In(4) };

    public static readonly Route<ChangesRequest, ChangesResponse> Changes = new(Rows, "/tenetpb.History/Changes", Named, Any, AuditClass.Export)
    { Json = "/v3/tenet/history/changes", IsRead = true };

    public static readonly Route<TopRequest, TopResponse> Top = new(Rows, "/tenetpb.Usage/Top", Root, Small, AuditClass.Admin)
    { Json = "/v3/tenet/usage/top", IsRead = true, IsForwarded = true, AtLearner = Served };

    public static readonly Route<SpaceRequest, SpaceResponse> Space = new(Rows, "/tenetpb.Usage/Space", Named, Small, AuditClass.Read)
    { Json = "/v3/tenet/usage/space", IsRead = true, AtLearner = Served, AuditedPrefix = static request => request.Prefix };

    public static readonly Route<EventsRequest, EventsResponse> Events = new(Rows, "/tenetpb.Usage/Events", Root, Small, AuditClass.Admin)
    { Json = "/v3/tenet/usage/events", IsRead = true, IsForwarded = true, AtLearner = Served };

    public static readonly Route<DisconnectRequest, DisconnectResponse> Disconnect = new(Rows, "/tenetpb.Usage/Disconnect", Root, Small, AuditClass.Admin)
    { AtLearner = Served, AuditedDetail = static request => request.Caller.ToStringUtf8() };

    public static readonly Route<ReportRequest, MemberReport> Report = new(Rows, "/tenetpb.Status/Report", User, Small, AuditClass.Admin)
    { Json = "/v3/tenet/status/report", IsRead = true, IsForwarded = true, IsCheckedLate = true, IsAlwaysAnswered = true };

    public static readonly Route<BackupStatusRequest, BackupStatusResponse> BackupStatus = new(Rows, "/tenetpb.Backup/Status", Root, Small, AuditClass.Admin)
    { Json = "/v3/tenet/backup/status", IsRead = true, IsForwarded = true, AtLearner = Served, Nesting = Nesting.In(1) };

    public static readonly Route<BackupCopyRequest, BackupCopyResponse> BackupCopy = new(Rows, "/tenetpb.Backup/Copy", Root, Small, AuditClass.Admin);

    public static readonly Route<PrefixQuota, QuotaList> QuotaSet = new(Rows, "/tenetpb.Quotas/Set", Root, Small, AuditClass.Admin)
    { AuditedPrefix = static quota => quota.Prefix, AuditedDetail = static quota => $"{quota.Bytes} bytes, {quota.Keys} keys" };

    public static readonly Route<DeleteQuotaRequest, QuotaList> QuotaDelete = new(Rows, "/tenetpb.Quotas/Delete", Root, Small, AuditClass.Admin)
    { AuditedPrefix = static request => request.Prefix };

    public static readonly Route<ListQuotasRequest, QuotaList> QuotaList = new(Rows, "/tenetpb.Quotas/List", Root, Small, AuditClass.Admin);

    public static readonly Route<PkiStatusRequest, ClusterRecord> PkiStatus = new(Rows, "/tenetpb.Pki/Status", Root, Small, AuditClass.Admin);

    public static readonly Route<CreateTokenRequest, CreateTokenResponse> PkiCreateToken = new(Rows, "/tenetpb.Pki/CreateToken", Root, Small, AuditClass.Admin);

    public static readonly Route<RevokeTokenRequest, ClusterRecord> PkiRevokeToken = new(Rows, "/tenetpb.Pki/RevokeToken", Root, Small, AuditClass.Admin)
    { AuditedDetail = static request => request.Id };

    public static readonly Route<IssueRequest, IssueResponse> PkiIssue = new(Rows, "/tenetpb.Pki/Issue", Root, Small, AuditClass.Admin)
    { AuditedDetail = static request => request.User };

    public static readonly Route<RevokeRequest, Enforcement> PkiRevoke = new(Rows, "/tenetpb.Pki/Revoke", Root, Small, AuditClass.Admin)
    { AuditedDetail = static request => request.User };

    public static readonly Route<RevokeRequest, Enforcement> PkiCheckRevoke = new(Rows, "/tenetpb.Pki/CheckRevoke", Root, Small, AuditClass.Admin)
    { AuditedDetail = static request => request.User };

    public static readonly Route<RotateRequest, ClusterRecord> PkiRotate = new(Rows, "/tenetpb.Pki/Rotate", Root, Small, AuditClass.Admin);

    public static readonly Route<RetireRequest, ClusterRecord> PkiRetire = new(Rows, "/tenetpb.Pki/Retire", Root, Small, AuditClass.Admin);

    /// <summary>The other routes of client and metrics addresses: gRPC's own services, pages, and the console.</summary>
    public static readonly IReadOnlyList<Route> Others =
    [
        .. Open(Small, "/grpc.health.v1.Health/", "/grpc.reflection.v1.ServerReflection/", "/grpc.reflection.v1alpha.ServerReflection/"),
        .. Open(Tiny, "/health", "/livez", "/livez/", "/readyz", "/readyz/", "/version", "/metrics", "/debug/vars", "/debug/pprof/", "/openapi.json"),

        // The member's memory limits a file.
        new("/console/files/", User, Any, AuditClass.None),

        // Each call that these make passes the gate by its own row. --max-request-bytes limits the body.
        new("/console/undo/", User, Any, AuditClass.None),

        // It judges only what the page sends.
        new("/console/verdict", User, 2 * Small, AuditClass.None),

        // The other member checks the right to the call that is passed on.
        new("/console/at/", Anyone, Tiny, AuditClass.Admin),
        .. Open(Tiny, "/console/"),
    ];

    /// <summary>The routes of peer addresses. Only the port's certificates guard them. Raft's messages and snapshots have the limits of their framing.</summary>
    public static readonly IReadOnlyList<Route> Peers =
    [
        .. Open(Any, "/raft", "/raft/snapshot", "/raft/stream/"),
        .. Open(Tiny, "/raft/probing", "/version", "/downgrade/enabled", "/leases", "/leases/internal"),
        .. Open(Tiny, "/members", "/members/hashkv", "/members/standing", "/members/database", "/members/replace", "/members/past"),
        new("/members/promote/", Root, Tiny, AuditClass.None) { IsCheckedLate = true },
    ];

    /// <summary>The rows of all methods, etcd's and Tenet's own.</summary>
    public static IReadOnlyList<MethodRoute> Methods => Rows;

    /// <summary>The first of the rows that has this path; null if none has.</summary>
    public static Route? Find(this IReadOnlyList<Route> rows, string path)
    {
        for (int i = 0; i < rows.Count; i++)
        {
            if (rows[i].Path.EndsWith('/') ? path.StartsWith(rows[i].Path, StringComparison.Ordinal) : path == rows[i].Path)
                return rows[i];
        }

        return null;
    }

    /// <summary>The row of something that is about to be served. Nothing is served without one.</summary>
    public static Route Require(this IReadOnlyList<Route> rows, string path) =>
        rows.Find(path) ?? throw new InvariantException($"{path} has no row in the table of routes");

    private static IEnumerable<Route> Open(int bodyBytesMax, params string[] paths) => paths.Select(path => new Route(path, Anyone, bodyBytesMax, AuditClass.None));
}
