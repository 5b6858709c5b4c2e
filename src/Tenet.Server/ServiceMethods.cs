using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.V3electionpb;
using Tenet.Protocol.V3lockpb;
using Tenet.Server.Gate;
using Tenet.State.Mvcc;
using Tenet.State.Watch;

namespace Tenet.Server.Services;

/// <summary>The method table: the service of each of the <see cref="Routes"/>, behind the gate.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ServiceMethods
{
    /// <summary>The rows for one member, for the transport.</summary>
    public static IReadOnlyList<Method> Of(Member member)
    {
        CallGate gate = member.Gate;
        return
        [
            Keys<RangeRequest, RangeResult>(gate, Routes.Range, member.Kv.AnswerAsync, RangeResultCodec.Instance, WholeAnswers.WholeAsync),
            Stream<RangeRequest, RangeResult>(gate, Routes.RangeStream, member.Kv.RangeStream, RangeChunkCodec.Instance),
            Keys<PutRequest, PutResponse>(gate, Routes.Put, member.Kv.AnswerAsync),
            Keys<DeleteRangeRequest, DeleteRangeResponse>(gate, Routes.DeleteRange, member.Kv.AnswerAsync),
            Keys<TxnRequest, TxnResponse>(gate, Routes.Txn, member.Kv.AnswerAsync),
            Unary<CompactionRequest, CompactionResponse>(gate, Routes.Compact, member.Kv.CompactAsync),
            Duplex<WatchRequest, WatchReply>(gate, Routes.Watch, member.Watch.Watch, WatchReplyCodec.Instance),
            Unary<LeaseGrantRequest, LeaseGrantResponse>(gate, Routes.LeaseGrant, member.Lease.LeaseGrant) with { IsQuick = true },
            Unary<LeaseRevokeRequest, LeaseRevokeResponse>(gate, Routes.LeaseRevoke, member.Lease.LeaseRevoke) with { IsQuick = true },
            Duplex<LeaseKeepAliveRequest, LeaseKeepAliveResponse>(gate, Routes.LeaseKeepAlive, member.Lease.LeaseKeepAlive, ProtobufCodec<LeaseKeepAliveResponse>.Instance)
                with { IsQuick = true },
            Unary<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(gate, Routes.LeaseTimeToLive, member.Lease.LeaseTimeToLive) with { IsQuick = true },
            Unary<LeaseLeasesRequest, LeaseLeasesResponse>(gate, Routes.LeaseLeases, member.Lease.LeaseLeases),
            Unary<MemberAddRequest, MemberAddResponse>(gate, Routes.MemberAdd, member.Cluster.MemberAdd),
            Unary<MemberRemoveRequest, MemberRemoveResponse>(gate, Routes.MemberRemove, member.Cluster.MemberRemoveAsync),
            Unary<MemberUpdateRequest, MemberUpdateResponse>(gate, Routes.MemberUpdate, member.Cluster.MemberUpdateAsync),
            Unary<MemberPromoteRequest, MemberPromoteResponse>(gate, Routes.MemberPromote, member.Cluster.MemberPromoteAsync),
            Unary<MemberListRequest, MemberListResponse>(gate, Routes.MemberList, member.Cluster.MemberListAsync),
            Unary<AlarmRequest, AlarmResponse>(gate, Routes.Alarm, member.Maintenance.Alarm),
            Unary<StatusRequest, StatusResponse>(gate, Routes.Status, member.Maintenance.StatusAsync),
            Unary<MoveLeaderRequest, MoveLeaderResponse>(gate, Routes.MoveLeader, member.Maintenance.MoveLeaderAsync),
            Unary<DowngradeRequest, DowngradeResponse>(gate, Routes.Downgrade, member.Maintenance.DowngradeAsync),
            Unary<DefragmentRequest, DefragmentResponse>(gate, Routes.Defragment, member.Maintenance.DefragmentAsync),
            Unary<HashRequest, HashResponse>(gate, Routes.Hash, member.Maintenance.HashAsync),
            Unary<HashKVRequest, HashKVResponse>(gate, Routes.HashKv, member.Maintenance.HashKvAsync),
            Unary<RevisionAtRequest, RevisionAtResponse>(gate, Routes.RevisionAt, member.Times.RevisionAt),
            Unary<TimesOfRequest, TimesOfResponse>(gate, Routes.TimesOf, member.Times.TimesOf),
            Unary<ReportRequest, MemberReport>(gate, Routes.Report, member.Reports.Report),
            Unary<EventsRequest, EventsResponse>(gate, Routes.Events, member.Events.Events),
            Unary<TopRequest, TopResponse>(gate, Routes.Top, member.Usage.Top),
            Unary<SpaceRequest, SpaceResponse>(gate, Routes.Space, member.Space.Space),
            Unary<DisconnectRequest, DisconnectResponse>(gate, Routes.Disconnect, member.Usage.Disconnect),
            Unary<BackupStatusRequest, BackupStatusResponse>(gate, Routes.BackupStatus, member.Backup.Status),
            Unary<BackupCopyRequest, BackupCopyResponse>(gate, Routes.BackupCopy, member.Backup.Copy),
            Unary<PrefixQuota, QuotaList>(gate, Routes.QuotaSet, member.Quotas.Set),
            Unary<DeleteQuotaRequest, QuotaList>(gate, Routes.QuotaDelete, member.Quotas.Delete),
            Unary<ListQuotasRequest, QuotaList>(gate, Routes.QuotaList, member.Quotas.List),
            Unary<PkiStatusRequest, ClusterRecord>(gate, Routes.PkiStatus, member.Pki.Status),
            Unary<CreateTokenRequest, CreateTokenResponse>(gate, Routes.PkiCreateToken, member.Pki.CreateToken),
            Unary<RevokeTokenRequest, ClusterRecord>(gate, Routes.PkiRevokeToken, member.Pki.RevokeToken),
            Unary<IssueRequest, IssueResponse>(gate, Routes.PkiIssue, member.Pki.Issue),
            Unary<RevokeRequest, Enforcement>(gate, Routes.PkiRevoke, member.Pki.Revoke),
            Unary<RevokeRequest, Enforcement>(gate, Routes.PkiCheckRevoke, member.Pki.CheckRevoke),
            Unary<RotateRequest, ClusterRecord>(gate, Routes.PkiRotate, member.Pki.Rotate),
            Unary<RetireRequest, ClusterRecord>(gate, Routes.PkiRetire, member.Pki.Retire),
            Stream<ArchivedRangeRequest, ArchivedRangeResponse>(gate, Routes.ArchivedRange, member.ArchivedRanges.ArchivedRange, ProtobufCodec<ArchivedRangeResponse>.Instance),
            Stream<ChangesRequest, ChangesResponse>(gate, Routes.Changes, member.Changes.Changes, ProtobufCodec<ChangesResponse>.Instance),
            Unary<AuthEnableRequest, AuthEnableResponse>(gate, Routes.AuthEnable, member.Auth.AuthEnable),
            Unary<AuthDisableRequest, AuthDisableResponse>(gate, Routes.AuthDisable, member.Auth.AuthDisable),
            Unary<AuthStatusRequest, AuthStatusResponse>(gate, Routes.AuthStatus, member.Auth.AuthStatus),
            Unary<AuthenticateRequest, AuthenticateResponse>(gate, Routes.Authenticate, member.Auth.Authenticate),
            Unary<AuthUserAddRequest, AuthUserAddResponse>(gate, Routes.UserAdd, member.Auth.UserAdd),
            Unary<AuthUserGetRequest, AuthUserGetResponse>(gate, Routes.UserGet, member.Auth.UserGet),
            Unary<AuthUserListRequest, AuthUserListResponse>(gate, Routes.UserList, member.Auth.UserList),
            Unary<AuthUserDeleteRequest, AuthUserDeleteResponse>(gate, Routes.UserDelete, member.Auth.UserDelete),
            Unary<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>(gate, Routes.UserChangePassword, member.Auth.UserChangePassword),
            Unary<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(gate, Routes.UserGrantRole, member.Auth.UserGrantRole),
            Unary<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse>(gate, Routes.UserRevokeRole, member.Auth.UserRevokeRole),
            Unary<AuthRoleAddRequest, AuthRoleAddResponse>(gate, Routes.RoleAdd, member.Auth.RoleAdd),
            Unary<AuthRoleGetRequest, AuthRoleGetResponse>(gate, Routes.RoleGet, member.Auth.RoleGet),
            Unary<AuthRoleListRequest, AuthRoleListResponse>(gate, Routes.RoleList, member.Auth.RoleList),
            Unary<AuthRoleDeleteRequest, AuthRoleDeleteResponse>(gate, Routes.RoleDelete, member.Auth.RoleDelete),
            Unary<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(gate, Routes.RoleGrantPermission, member.Auth.RoleGrantPermission),
            Unary<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse>(gate, Routes.RoleRevokePermission, member.Auth.RoleRevokePermission),
            Stream<SnapshotRequest, SnapshotResponse>(gate, Routes.Snapshot, member.Maintenance.SnapshotAsync, ProtobufCodec<SnapshotResponse>.Instance),
            Unary<LockRequest, LockResponse>(gate, Routes.Lock, member.Lock.Lock),
            Unary<UnlockRequest, UnlockResponse>(gate, Routes.Unlock, member.Lock.Unlock),
            Unary<CampaignRequest, CampaignResponse>(gate, Routes.Campaign, member.Election.Campaign),
            Unary<ProclaimRequest, ProclaimResponse>(gate, Routes.Proclaim, member.Election.Proclaim),
            Unary<LeaderRequest, LeaderResponse>(gate, Routes.Leader, member.Election.Leader),
            Unary<ResignRequest, ResignResponse>(gate, Routes.Resign, member.Election.Resign),
            Stream<LeaderRequest, LeaderResponse>(gate, Routes.Observe, member.Election.Observe, ProtobufCodec<LeaderResponse>.Instance) with { Endless = true },
        ];
    }

    private static UnaryMethod<TRequest, TResponse> Unary<TRequest, TResponse>(CallGate gate, Route route, Func<TRequest, CallContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        new(route.Path, ProtobufCodec<TRequest>.Instance, ProtobufCodec<TResponse>.Instance, gate.Unary(route, handler))
        {
            Route = gate.LimitsOf(route),
            Endless = route.IsEndless,
        };

    private static UnaryMethod<TRequest, TResponse> Keys<TRequest, TResponse>(CallGate gate, Route route, Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Keys(gate, route, handler, ProtobufCodec<TResponse>.Instance, WholeAnswers.WholeAsync);

    /// <summary>A row whose response may be a cursor. Its <c>Handler</c> makes the same call, and drains the cursor.</summary>
    private static UnaryMethod<TRequest, TResponse> Keys<TRequest, TResponse>(
        CallGate gate,
        Route route,
        Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> handler,
        IMessageCodec<TResponse> codec,
        Func<Answer<TResponse>, CallContext, ValueTask<TResponse>> drain)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class
    {
        Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> gated = gate.WithCursor(route, handler);
        return new(route.Path, ProtobufCodec<TRequest>.Instance, codec, async (request, context) => await drain(await gated(request, context), context))
        {
            Route = gate.LimitsOf(route),
            IsQuick = true,
            CursorHandler = gated,
        };
    }

    private static ServerStreamMethod<TRequest, TResponse> Stream<TRequest, TResponse>(
        CallGate gate, Route route, Func<TRequest, IResponseWriter<TResponse>, CallContext, Task> handler, IMessageCodec<TResponse> codec)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class =>
        new(route.Path, ProtobufCodec<TRequest>.Instance, codec, (request, responses, context) => gate.Stream(route, request, context, call => handler(request, responses, call)))
        {
            Route = gate.LimitsOf(route),
        };

    private static DuplexMethod<TRequest, TResponse> Duplex<TRequest, TResponse>(
        CallGate gate, Route route, Func<IRequestReader<TRequest>, IResponseWriter<TResponse>, CallContext, Task> handler, IMessageCodec<TResponse> codec)
        where TRequest : class, IMessage<TRequest>, new() =>
        new(route.Path, ProtobufCodec<TRequest>.Instance, codec, (requests, responses, context) => gate.Stream(route, null, context, call => handler(requests, responses, call)))
        {
            Route = gate.LimitsOf(route),
        };
}
