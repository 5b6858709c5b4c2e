using Tenet.Protocol.Calls;
using Tenet.Server.Services;
using Tenet.State.Apply;
using Tenet.State.Mvcc;
using Tenet.State.Watch;

namespace Tenet.Server;

/// <summary>The handlers of etcd's API, of its writes with an ID, and of the two calls with which any member says how it is.</summary>
internal static class CoreMethods
{
    public static void AddTo(MethodTable methods, MemberCore core)
    {
        methods.Keys(Routes.Range, core.Kv.AnswerAsync, RangeResultCodec.Instance, WholeAnswers.WholeAsync);
        methods.Stream(Routes.RangeStream, core.Kv.RangeStream, RangeChunkCodec.Instance);
        methods.Keys(Routes.Put, core.Kv.AnswerAsync, ReceivedWrites.Puts);
        methods.Keys(Routes.DeleteRange, core.Kv.AnswerAsync);
        methods.Keys(Routes.Txn, core.Kv.AnswerAsync, ReceivedWrites.Transactions);
        methods.Unary(Routes.Compact, core.Kv.CompactAsync);

        methods.Duplex(Routes.Watch, core.Watch.Watch, WatchReplyCodec.Instance);

        methods.Unary(Routes.LeaseGrant, core.Lease.LeaseGrant);
        methods.Unary(Routes.LeaseRevoke, core.Lease.LeaseRevoke);
        methods.Duplex(Routes.LeaseKeepAlive, core.Lease.LeaseKeepAlive);
        methods.Unary(Routes.LeaseTimeToLive, core.Lease.LeaseTimeToLive);
        methods.Unary(Routes.LeaseLeases, core.Lease.LeaseLeases);

        methods.Unary(Routes.MemberAdd, core.Cluster.MemberAdd);
        methods.Unary(Routes.MemberRemove, core.Cluster.MemberRemoveAsync);
        methods.Unary(Routes.MemberUpdate, core.Cluster.MemberUpdateAsync);
        methods.Unary(Routes.MemberPromote, core.Cluster.MemberPromoteAsync);
        methods.Unary(Routes.MemberList, core.Cluster.MemberListAsync);

        methods.Unary(Routes.Alarm, core.Maintenance.Alarm);
        methods.Unary(Routes.Status, core.Maintenance.StatusAsync);
        methods.Unary(Routes.MoveLeader, core.Maintenance.MoveLeaderAsync);
        methods.Unary(Routes.Downgrade, core.Maintenance.DowngradeAsync);
        methods.Unary(Routes.Defragment, core.Maintenance.DefragmentAsync);
        methods.Unary(Routes.Hash, core.Maintenance.HashAsync);
        methods.Unary(Routes.HashKv, core.Maintenance.HashKvAsync);
        methods.Stream(Routes.Snapshot, core.Maintenance.SnapshotAsync);

        methods.Unary(Routes.AuthEnable, core.Auth.AuthEnable);
        methods.Unary(Routes.AuthDisable, core.Auth.AuthDisable);
        methods.Unary(Routes.AuthStatus, core.Auth.AuthStatus);
        methods.Unary(Routes.Authenticate, core.Auth.Authenticate);
        methods.Unary(Routes.UserAdd, core.Auth.UserAdd);
        methods.Unary(Routes.UserGet, core.Auth.UserGet);
        methods.Unary(Routes.UserList, core.Auth.UserList);
        methods.Unary(Routes.UserDelete, core.Auth.UserDelete);
        methods.Unary(Routes.UserChangePassword, core.Auth.UserChangePassword);
        methods.Unary(Routes.UserGrantRole, core.Auth.UserGrantRole);
        methods.Unary(Routes.UserRevokeRole, core.Auth.UserRevokeRole);
        methods.Unary(Routes.RoleAdd, core.Auth.RoleAdd);
        methods.Unary(Routes.RoleGet, core.Auth.RoleGet);
        methods.Unary(Routes.RoleList, core.Auth.RoleList);
        methods.Unary(Routes.RoleDelete, core.Auth.RoleDelete);
        methods.Unary(Routes.RoleGrantPermission, core.Auth.RoleGrantPermission);
        methods.Unary(Routes.RoleRevokePermission, core.Auth.RoleRevokePermission);

        methods.Unary(Routes.Lock, core.Lock.Lock);
        methods.Unary(Routes.Unlock, core.Lock.Unlock);

        methods.Unary(Routes.Campaign, core.Election.Campaign);
        methods.Unary(Routes.Proclaim, core.Election.Proclaim);
        methods.Unary(Routes.Leader, core.Election.Leader);
        methods.Unary(Routes.Resign, core.Election.Resign);
        methods.Stream(Routes.Observe, core.Election.Observe);

        methods.Unary(Routes.Ticket, core.Once.Ticket);
        methods.Once(Routes.PutOnce, core.Once.Put, ReceivedWrites.Puts);
        methods.Once(Routes.DeleteRangeOnce, core.Once.DeleteRange);
        methods.Once(Routes.TxnOnce, core.Once.Txn, ReceivedWrites.Transactions);
        methods.Once(Routes.CompactOnce, core.Once.Compact);
        methods.Once(Routes.LeaseGrantOnce, core.Once.LeaseGrant);
        methods.Once(Routes.LeaseRevokeOnce, core.Once.LeaseRevoke);

        methods.Unary(Routes.Report, core.Reports.Report);
        methods.Unary(Routes.Events, core.Events.Events);
    }
}
