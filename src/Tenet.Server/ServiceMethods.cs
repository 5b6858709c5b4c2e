using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.V3electionpb;
using Tenet.Protocol.V3lockpb;
using Tenet.State.Mvcc;
using Tenet.State.Watch;

namespace Tenet.Server.Services;

/// <summary>The method table: every call that a member answers, behind the checks that all calls share.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ServiceMethods
{
    /// <summary>The rows for one member, for the transport.</summary>
    public static IReadOnlyList<Method> Of(Member member)
    {
        CallGate gate = member.Gate;
        return
        [
            Keys<RangeRequest, RangeResult>(gate, "KV/Range", member.Kv.AnswerAsync, RangeResultCodec.Instance, WholeAnswers.WholeAsync),
            new ServerStreamMethod<RangeRequest, RangeResult>(
                "/etcdserverpb.KV/RangeStream",
                ProtobufCodec<RangeRequest>.Instance,
                RangeChunkCodec.Instance,
                (request, responses, context) => gate.Stream(context, false, call => member.Kv.RangeStream(request, responses, call))),
            Keys<PutRequest, PutResponse>(gate, "KV/Put", member.Kv.AnswerAsync),
            Keys<DeleteRangeRequest, DeleteRangeResponse>(gate, "KV/DeleteRange", member.Kv.AnswerAsync),
            Keys<TxnRequest, TxnResponse>(gate, "KV/Txn", member.Kv.AnswerAsync),
            Unary<CompactionRequest, CompactionResponse>(gate, "KV/Compact", member.Kv.Compact),
            new DuplexMethod<WatchRequest, WatchReply>(
                "/etcdserverpb.Watch/Watch",
                ProtobufCodec<WatchRequest>.Instance,
                WatchReplyCodec.Instance,
                (requests, responses, context) => gate.Stream(context, false, call => member.Watch.Watch(requests, responses, call))),
            Unary<LeaseGrantRequest, LeaseGrantResponse>(gate, "Lease/LeaseGrant", member.Lease.LeaseGrant) with { IsQuick = true },
            Unary<LeaseRevokeRequest, LeaseRevokeResponse>(gate, "Lease/LeaseRevoke", member.Lease.LeaseRevoke) with { IsQuick = true },
            new DuplexMethod<LeaseKeepAliveRequest, LeaseKeepAliveResponse>(
                "/etcdserverpb.Lease/LeaseKeepAlive",
                ProtobufCodec<LeaseKeepAliveRequest>.Instance,
                ProtobufCodec<LeaseKeepAliveResponse>.Instance,
                (requests, responses, context) => gate.Stream(context, false, call => member.Lease.LeaseKeepAlive(requests, responses, call))) { IsQuick = true },
            Unary<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(gate, "Lease/LeaseTimeToLive", member.Lease.LeaseTimeToLive) with { IsQuick = true },
            Unary<LeaseLeasesRequest, LeaseLeasesResponse>(gate, "Lease/LeaseLeases", member.Lease.LeaseLeases),
            Unary<MemberAddRequest, MemberAddResponse>(gate, "Cluster/MemberAdd", member.Cluster.MemberAdd),
            Unary<MemberRemoveRequest, MemberRemoveResponse>(gate, "Cluster/MemberRemove", member.Cluster.MemberRemove),
            Unary<MemberUpdateRequest, MemberUpdateResponse>(gate, "Cluster/MemberUpdate", member.Cluster.MemberUpdate),
            Unary<MemberPromoteRequest, MemberPromoteResponse>(gate, "Cluster/MemberPromote", member.Cluster.MemberPromote),
            Unary<MemberListRequest, MemberListResponse>(gate, "Cluster/MemberList", member.Cluster.MemberList),
            Unary<AlarmRequest, AlarmResponse>(gate, "Maintenance/Alarm", member.Maintenance.Alarm),
            Unary<StatusRequest, StatusResponse>(gate, "Maintenance/Status", member.Maintenance.Status),
            Unary<MoveLeaderRequest, MoveLeaderResponse>(gate, "Maintenance/MoveLeader", member.Maintenance.MoveLeader),
            Unary<DowngradeRequest, DowngradeResponse>(gate, "Maintenance/Downgrade", member.Maintenance.Downgrade),
            Unary<DefragmentRequest, DefragmentResponse>(gate, "Maintenance/Defragment", member.Maintenance.Defragment),
            Unary<HashRequest, HashResponse>(gate, "Maintenance/Hash", member.Maintenance.Hash),
            Unary<HashKVRequest, HashKVResponse>(gate, "Maintenance/HashKV", member.Maintenance.HashKv),
            UnaryAt<RevisionAtRequest, RevisionAtResponse>(gate, "tenetpb.History/RevisionAt", member.Times.RevisionAt),
            UnaryAt<TimesOfRequest, TimesOfResponse>(gate, "tenetpb.History/TimesOf", member.Times.TimesOf),
            UnaryAt<EventsRequest, EventsResponse>(gate, "tenetpb.Usage/Events", member.Events.Events),
            UnaryAt<TopRequest, TopResponse>(gate, "tenetpb.Usage/Top", member.Usage.Top),
            UnaryAt<SpaceRequest, SpaceResponse>(gate, "tenetpb.Usage/Space", member.Space.Space),
            UnaryAt<DisconnectRequest, DisconnectResponse>(gate, "tenetpb.Usage/Disconnect", member.Usage.Disconnect),
            UnaryAt<BackupStatusRequest, BackupStatusResponse>(gate, "tenetpb.Backup/Status", member.Backup.Status),
            UnaryAt<BackupCopyRequest, BackupCopyResponse>(gate, "tenetpb.Backup/Copy", member.Backup.Copy),
            new ServerStreamMethod<ArchivedRangeRequest, ArchivedRangeResponse>(
                "/tenetpb.History/ArchivedRange",
                ProtobufCodec<ArchivedRangeRequest>.Instance,
                ProtobufCodec<ArchivedRangeResponse>.Instance,
                (request, responses, context) => gate.Stream(context, false, call => member.ArchivedRanges.ArchivedRange(request, responses, call))),
            .. AuthMethods(gate, member.Auth),
            new ServerStreamMethod<SnapshotRequest, SnapshotResponse>(
                "/etcdserverpb.Maintenance/Snapshot",
                ProtobufCodec<SnapshotRequest>.Instance,
                ProtobufCodec<SnapshotResponse>.Instance,
                (request, responses, context) => gate.Stream(context, true, call => member.Maintenance.Snapshot(request, responses, call))),

            // Lock and Campaign can wait indefinitely, so a stopping member does not wait for them.
            UnaryAt<LockRequest, LockResponse>(gate, "v3lockpb.Lock/Lock", member.Lock.Lock) with { Endless = true },
            UnaryAt<UnlockRequest, UnlockResponse>(gate, "v3lockpb.Lock/Unlock", member.Lock.Unlock),
            UnaryAt<CampaignRequest, CampaignResponse>(gate, "v3electionpb.Election/Campaign", member.Election.Campaign) with { Endless = true },
            UnaryAt<ProclaimRequest, ProclaimResponse>(gate, "v3electionpb.Election/Proclaim", member.Election.Proclaim),
            UnaryAt<LeaderRequest, LeaderResponse>(gate, "v3electionpb.Election/Leader", member.Election.Leader),
            UnaryAt<ResignRequest, ResignResponse>(gate, "v3electionpb.Election/Resign", member.Election.Resign),
            new ServerStreamMethod<LeaderRequest, LeaderResponse>(
                "/v3electionpb.Election/Observe",
                ProtobufCodec<LeaderRequest>.Instance,
                ProtobufCodec<LeaderResponse>.Instance,
                (request, responses, context) => gate.Stream(context, false, call => member.Election.Observe(request, responses, call))) { Endless = true },
        ];
    }

    private static Method[] AuthMethods(CallGate gate, AuthService auth) =>
    [
        Unary<AuthEnableRequest, AuthEnableResponse>(gate, "Auth/AuthEnable", auth.AuthEnable),
        Unary<AuthDisableRequest, AuthDisableResponse>(gate, "Auth/AuthDisable", auth.AuthDisable),
        Unary<AuthStatusRequest, AuthStatusResponse>(gate, "Auth/AuthStatus", auth.AuthStatus),
        Unary<AuthenticateRequest, AuthenticateResponse>(gate, "Auth/Authenticate", auth.Authenticate),
        Unary<AuthUserAddRequest, AuthUserAddResponse>(gate, "Auth/UserAdd", auth.UserAdd),
        Unary<AuthUserGetRequest, AuthUserGetResponse>(gate, "Auth/UserGet", auth.UserGet),
        Unary<AuthUserListRequest, AuthUserListResponse>(gate, "Auth/UserList", auth.UserList),
        Unary<AuthUserDeleteRequest, AuthUserDeleteResponse>(gate, "Auth/UserDelete", auth.UserDelete),
        Unary<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>(gate, "Auth/UserChangePassword", auth.UserChangePassword),
        Unary<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(gate, "Auth/UserGrantRole", auth.UserGrantRole),
        Unary<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse>(gate, "Auth/UserRevokeRole", auth.UserRevokeRole),
        Unary<AuthRoleAddRequest, AuthRoleAddResponse>(gate, "Auth/RoleAdd", auth.RoleAdd),
        Unary<AuthRoleGetRequest, AuthRoleGetResponse>(gate, "Auth/RoleGet", auth.RoleGet),
        Unary<AuthRoleListRequest, AuthRoleListResponse>(gate, "Auth/RoleList", auth.RoleList),
        Unary<AuthRoleDeleteRequest, AuthRoleDeleteResponse>(gate, "Auth/RoleDelete", auth.RoleDelete),
        Unary<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(gate, "Auth/RoleGrantPermission", auth.RoleGrantPermission),
        Unary<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse>(gate, "Auth/RoleRevokePermission", auth.RoleRevokePermission),
    ];

    private static UnaryMethod<TRequest, TResponse> Unary<TRequest, TResponse>(
        CallGate gate, string name, Func<TRequest, CallContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        UnaryAt(gate, "etcdserverpb." + name, handler);

    private static UnaryMethod<TRequest, TResponse> Keys<TRequest, TResponse>(CallGate gate, string name, Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Keys(gate, name, handler, ProtobufCodec<TResponse>.Instance, WholeAnswers.WholeAsync);

    /// <summary>A row whose response may be a cursor. Its <c>Handler</c> makes the same call, and drains the cursor.</summary>
    private static UnaryMethod<TRequest, TResponse> Keys<TRequest, TResponse>(
        CallGate gate,
        string name,
        Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> handler,
        IMessageCodec<TResponse> codec,
        Func<Answer<TResponse>, CallContext, ValueTask<TResponse>> drain)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class
    {
        Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> gated = gate.WithCursor(handler);
        return new("/etcdserverpb." + name, ProtobufCodec<TRequest>.Instance, codec, async (request, context) => await drain(await gated(request, context), context))
        {
            IsQuick = true,
            CursorHandler = gated,
        };
    }

    private static UnaryMethod<TRequest, TResponse> UnaryAt<TRequest, TResponse>(
        CallGate gate, string path, Func<TRequest, CallContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        new("/" + path, ProtobufCodec<TRequest>.Instance, ProtobufCodec<TResponse>.Instance, gate.Unary(handler));
}
