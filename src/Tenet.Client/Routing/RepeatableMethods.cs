using Tenet.Client.Calls.Methods;

namespace Tenet.Client.Routing;

/// <summary>The methods that are safe to execute twice, by the rules of etcd's own client (docs/spec/api.md, 11.1).</summary>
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

    public static bool Contains(string path) => Paths.Contains(path);
}
