using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.V3electionpb;

namespace Tenet.Client.Calls;

/// <summary>The methods that are safe to execute twice, by the rules of etcd's own client (docs/spec/api.md, 11.1), and transactions and calls of Tenet's own that only read.</summary>
internal static class RepeatableMethods
{
    private static readonly HashSet<string> Paths =
    [
        KvMethods.Range.Path,
        ClusterMethods.MemberList.Path,
        LeaseMethods.LeaseGrant.Path,
        LeaseMethods.LeaseRevoke.Path,
        LeaseMethods.LeaseTimeToLive.Path,
        LeaseMethods.LeaseLeases.Path,
        MaintenanceMethods.Alarm.Path,
        MaintenanceMethods.Status.Path,
        MaintenanceMethods.Hash.Path,
        MaintenanceMethods.HashKV.Path,
        MaintenanceMethods.Snapshot.Path,
        MaintenanceMethods.MoveLeader.Path,
        AuthMethods.Authenticate.Path,
        AuthMethods.AuthStatus.Path,
        AuthMethods.UserGet.Path,
        AuthMethods.UserList.Path,
        AuthMethods.RoleGet.Path,
        AuthMethods.RoleList.Path,
        HealthMethods.Check.Path,
    ];

    public static bool Contains(string path, object? request) => Paths.Contains(path) || request is SpaceRequest or ListQuotasRequest || RequestKinds.IsReadingTxn(request);

    /// <summary>True if it matters to the caller whether the request was executed. A lease whose ID nobody has learned just expires.</summary>
    public static bool Writes(string path, object? request) => request switch
    {
        null or RangeRequest or LeaderRequest or BackupStatusRequest or TicketRequest => false,
        LeaseGrantRequest { ID: not 0 } or LeaseRevokeRequest or MoveLeaderRequest or AlarmRequest { Action: not AlarmRequest.Types.AlarmAction.Get } => true,
        _ => !Contains(path, request),
    };

    /// <summary>The path at which a write takes an ID, so that it can be repeated (docs/spec/writes.md); null for any other call.</summary>
    public static string? PathWithId(string path, object? request)
    {
        MethodRoute? route = request switch
        {
            PutRequest => Routes.PutOnce,
            DeleteRangeRequest => Routes.DeleteRangeOnce,
            TxnRequest txn when RequestKinds.ChangesKeys(txn) => Routes.TxnOnce,
            CompactionRequest => Routes.CompactOnce,
            LeaseGrantRequest { ID: not 0 } => Routes.LeaseGrantOnce,
            LeaseRevokeRequest => Routes.LeaseRevokeOnce,
            _ => null,
        };
        return route?.StandsFor?.Path == path ? route.Path : null;
    }
}
