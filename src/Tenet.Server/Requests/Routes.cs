using Tenet.Foundation;
using static Tenet.Server.Requests.Right;

namespace Tenet.Server.Requests;

/// <summary>The table of routes: for each its right, its largest body and its audit class. docs/threat-model.md explains it to operators.</summary>
internal static class Routes
{
    /// <summary>For pages, which read no body or a short one.</summary>
    private const int Tiny = 64 * 1024;

    /// <summary>For requests without keys. It holds two names of the greatest length, or 10,000 revisions.</summary>
    private const int Small = 128 * 1024;

    /// <summary>Only <c>--max-request-bytes</c> limits it.</summary>
    private const int Any = int.MaxValue;

    public static readonly Route Range = new("/etcdserverpb.KV/Range", Named, Any, AuditClass.Read);
    public static readonly Route RangeStream = new("/etcdserverpb.KV/RangeStream", Named, Any, AuditClass.Read);
    public static readonly Route Put = new("/etcdserverpb.KV/Put", Named, Any, AuditClass.Write);
    public static readonly Route DeleteRange = new("/etcdserverpb.KV/DeleteRange", Named, Any, AuditClass.Write);
    public static readonly Route Txn = new("/etcdserverpb.KV/Txn", Named, Any, AuditClass.Write);
    public static readonly Route Compact = new("/etcdserverpb.KV/Compact", Root, Small, AuditClass.Admin);
    public static readonly Route Watch = new("/etcdserverpb.Watch/Watch", Named, Any, AuditClass.Read);

    public static readonly Route LeaseGrant = new("/etcdserverpb.Lease/LeaseGrant", User, Small, AuditClass.Write) { IsCheckedLate = true };
    public static readonly Route LeaseRevoke = new("/etcdserverpb.Lease/LeaseRevoke", Named, Small, AuditClass.Write);
    public static readonly Route LeaseKeepAlive = new("/etcdserverpb.Lease/LeaseKeepAlive", Named, Small, AuditClass.None);
    public static readonly Route LeaseTimeToLive = new("/etcdserverpb.Lease/LeaseTimeToLive", Named, Small, AuditClass.None);
    public static readonly Route LeaseLeases = new("/etcdserverpb.Lease/LeaseLeases", Named, Small, AuditClass.None);

    public static readonly Route MemberAdd = new("/etcdserverpb.Cluster/MemberAdd", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route MemberRemove = new("/etcdserverpb.Cluster/MemberRemove", Root, Small, AuditClass.Admin);
    public static readonly Route MemberUpdate = new("/etcdserverpb.Cluster/MemberUpdate", Root, Small, AuditClass.Admin);
    public static readonly Route MemberPromote = new("/etcdserverpb.Cluster/MemberPromote", Root, Small, AuditClass.Admin);
    public static readonly Route MemberList = new("/etcdserverpb.Cluster/MemberList", User, Small, AuditClass.None);

    public static readonly Route Status = new("/etcdserverpb.Maintenance/Status", User, Small, AuditClass.None);
    public static readonly Route Alarm = new("/etcdserverpb.Maintenance/Alarm", User, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route MoveLeader = new("/etcdserverpb.Maintenance/MoveLeader", Root, Small, AuditClass.Admin);
    public static readonly Route Downgrade = new("/etcdserverpb.Maintenance/Downgrade", Root, Small, AuditClass.Admin);
    public static readonly Route Defragment = new("/etcdserverpb.Maintenance/Defragment", Root, Small, AuditClass.Admin);
    public static readonly Route Hash = new("/etcdserverpb.Maintenance/Hash", Root, Small, AuditClass.Admin);
    public static readonly Route HashKv = new("/etcdserverpb.Maintenance/HashKV", Root, Small, AuditClass.Admin);
    public static readonly Route Snapshot = new("/etcdserverpb.Maintenance/Snapshot", Root, Small, AuditClass.Export);

    public static readonly Route Authenticate = new("/etcdserverpb.Auth/Authenticate", Anyone, Small, AuditClass.Login);
    public static readonly Route AuthStatus = new("/etcdserverpb.Auth/AuthStatus", Anyone, Small, AuditClass.None);
    public static readonly Route AuthEnable = new("/etcdserverpb.Auth/AuthEnable", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route AuthDisable = new("/etcdserverpb.Auth/AuthDisable", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route UserAdd = new("/etcdserverpb.Auth/UserAdd", Root, Any, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route UserGet = new("/etcdserverpb.Auth/UserGet", Named, Small, AuditClass.Admin);
    public static readonly Route UserList = new("/etcdserverpb.Auth/UserList", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route UserDelete = new("/etcdserverpb.Auth/UserDelete", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route UserChangePassword = new("/etcdserverpb.Auth/UserChangePassword", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route UserGrantRole = new("/etcdserverpb.Auth/UserGrantRole", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route UserRevokeRole = new("/etcdserverpb.Auth/UserRevokeRole", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route RoleAdd = new("/etcdserverpb.Auth/RoleAdd", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route RoleGet = new("/etcdserverpb.Auth/RoleGet", Named, Small, AuditClass.Admin);
    public static readonly Route RoleList = new("/etcdserverpb.Auth/RoleList", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route RoleDelete = new("/etcdserverpb.Auth/RoleDelete", Root, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route RoleGrantPermission = new("/etcdserverpb.Auth/RoleGrantPermission", Root, Any, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route RoleRevokePermission = new("/etcdserverpb.Auth/RoleRevokePermission", Root, Any, AuditClass.Admin) { IsCheckedLate = true };

    public static readonly Route Lock = new("/v3lockpb.Lock/Lock", Named, Any, AuditClass.Write) { IsEndless = true };
    public static readonly Route Unlock = new("/v3lockpb.Lock/Unlock", Named, Any, AuditClass.Write);
    public static readonly Route Campaign = new("/v3electionpb.Election/Campaign", Named, Any, AuditClass.Write) { IsEndless = true };
    public static readonly Route Proclaim = new("/v3electionpb.Election/Proclaim", Named, Any, AuditClass.Write);
    public static readonly Route Resign = new("/v3electionpb.Election/Resign", Named, Any, AuditClass.Write);
    public static readonly Route Leader = new("/v3electionpb.Election/Leader", Named, Any, AuditClass.Read);
    public static readonly Route Observe = new("/v3electionpb.Election/Observe", Named, Any, AuditClass.Read);

    public static readonly Route RevisionAt = new("/tenetpb.History/RevisionAt", User, Small, AuditClass.None);
    public static readonly Route TimesOf = new("/tenetpb.History/TimesOf", User, Small, AuditClass.None);
    public static readonly Route ArchivedRange = new("/tenetpb.History/ArchivedRange", Named, Any, AuditClass.Export);
    public static readonly Route Changes = new("/tenetpb.History/Changes", Named, Any, AuditClass.Export);
    public static readonly Route Space = new("/tenetpb.Usage/Space", Named, Small, AuditClass.Read);
    public static readonly Route Report = new("/tenetpb.Status/Report", User, Small, AuditClass.Admin) { IsCheckedLate = true };
    public static readonly Route Top = new("/tenetpb.Usage/Top", Root, Small, AuditClass.Admin);
    public static readonly Route Events = new("/tenetpb.Usage/Events", Root, Small, AuditClass.Admin);
    public static readonly Route Disconnect = new("/tenetpb.Usage/Disconnect", Root, Small, AuditClass.Admin);
    public static readonly Route BackupStatus = new("/tenetpb.Backup/Status", Root, Small, AuditClass.Admin);
    public static readonly Route BackupCopy = new("/tenetpb.Backup/Copy", Root, Small, AuditClass.Admin);
    public static readonly Route QuotaSet = new("/tenetpb.Quotas/Set", Root, Small, AuditClass.Admin);
    public static readonly Route QuotaDelete = new("/tenetpb.Quotas/Delete", Root, Small, AuditClass.Admin);
    public static readonly Route QuotaList = new("/tenetpb.Quotas/List", Root, Small, AuditClass.Admin);
    public static readonly Route PkiStatus = new("/tenetpb.Pki/Status", Root, Small, AuditClass.Admin);
    public static readonly Route PkiCreateToken = new("/tenetpb.Pki/CreateToken", Root, Small, AuditClass.Admin);
    public static readonly Route PkiRevokeToken = new("/tenetpb.Pki/RevokeToken", Root, Small, AuditClass.Admin);
    public static readonly Route PkiIssue = new("/tenetpb.Pki/Issue", Root, Small, AuditClass.Admin);
    public static readonly Route PkiRevoke = new("/tenetpb.Pki/Revoke", Root, Small, AuditClass.Admin);
    public static readonly Route PkiCheckRevoke = new("/tenetpb.Pki/CheckRevoke", Root, Small, AuditClass.Admin);
    public static readonly Route PkiRotate = new("/tenetpb.Pki/Rotate", Root, Small, AuditClass.Admin);
    public static readonly Route PkiRetire = new("/tenetpb.Pki/Retire", Root, Small, AuditClass.Admin);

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
        .. Open(Tiny, "/members", "/members/hashkv", "/members/standing", "/members/database", "/members/replace"),
        new("/members/promote/", Root, Tiny, AuditClass.None) { IsCheckedLate = true },
    ];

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
