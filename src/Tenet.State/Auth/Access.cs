using Google.Protobuf.Collections;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Leases;

namespace Tenet.State.Auth;

/// <summary>
/// Checks whether a user may execute a request. This is the only place that examines requests for permissions, including nested ones; it is
/// used before a request is proposed and when its entry is applied (docs/spec/api.md, 2.7). The result is null if it is allowed, otherwise
/// the error. Everything is allowed while authentication is disabled.
/// </summary>
/// <param name="view">The users and permissions.</param>
/// <param name="leases">The leases with their keys.</param>
/// <param name="who">The user.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly struct Access(AuthView view, Lessor leases, AuthIdentity who)
{
    /// <summary>
    /// Checks an entry by the rules that every member uses when it applies it. Compactions and alarms are allowed here for all users: etcd
    /// checks only before they are proposed that the user is root.
    /// </summary>
    public EtcdError? Check(InternalRaftRequest request)
    {
        if (!view.Enabled)
            return null;
        if (request.Put is { } put)
            return Check(put);
        if (request.Txn is { } txn)
            return Check(txn);
        if (request.DeleteRange is { } delete)
            return Check(delete);
        if (request.Range is { } range)
            return Check(range);
        if (request.LeaseRevoke is { } revoke)
            return CheckWriteOfLease(revoke.ID);
        if (request.AuthUserGet is { } userGet)
            return view.CheckRoot(who) is { } notRoot && userGet.Name != (who.User ?? "") ? notRoot : AuthView.CheckLogin(who);
        if (request.AuthRoleGet is { } roleGet)
            return view.CheckRoot(who) is { } notRoot && !view.HasRole(who.User, roleGet.Role) ? notRoot : AuthView.CheckLogin(who);
        return IsForRoot(request) ? view.CheckRoot(who) : null;
    }

    /// <summary>True if only root may propose the entry.</summary>
    public static bool IsForRoot(InternalRaftRequest request) =>
        request.AuthEnable is not null || request.AuthDisable is not null || request.AuthUserAdd is not null || request.AuthUserDelete is not null
        || request.AuthUserChangePassword is not null || request.AuthUserGrantRole is not null || request.AuthUserRevokeRole is not null
        || request.AuthUserList is not null || request.AuthRoleAdd is not null || request.AuthRoleGrantPermission is not null
        || request.AuthRoleRevokePermission is not null || request.AuthRoleDelete is not null || request.AuthRoleList is not null;

    /// <summary>Checks a read.</summary>
    public EtcdError? Check(RangeRequest request) => view.CheckRead(who, request.Key.Span, request.RangeEnd.Span);

    /// <summary>
    /// Checks a watch request for exactly the range that its events come from. Without a key, the range starts at the first key.
    /// </summary>
    public EtcdError? Check(WatchCreateRequest request) =>
        view.CheckRead(who, request.Key.IsEmpty ? [0] : request.Key.Span, request.RangeEnd.Span);

    /// <summary>
    /// Checks a put: writing the key; writing all other keys of the lease, because a user without that permission could not revoke the
    /// lease; and reading the previous value if it is requested.
    /// </summary>
    public EtcdError? Check(PutRequest request) => Check(request, checksLease: true);

    /// <summary>Checks a deletion, and reading the deleted keys if they are requested.</summary>
    public EtcdError? Check(DeleteRangeRequest request) =>
        view.CheckWrite(who, request.Key.Span, request.RangeEnd.Span)
        ?? (request.PrevKv ? view.CheckRead(who, request.Key.Span, request.RangeEnd.Span) : null);

    /// <summary>
    /// Checks a transaction: all comparisons, and all operations of both branches at any depth, whichever branch is executed.
    /// </summary>
    public EtcdError? Check(TxnRequest request)
    {
        HashSet<long>? checkedLeases = null;
        return Check(request, ref checkedLeases);
    }

    /// <summary>Checks a request that changes or ends a lease: it needs permission to write all keys of the lease.</summary>
    public EtcdError? CheckWriteOfLease(long lease)
    {
        if (lease == 0 || view.CheckRoot(who) is null)
            return null;
        foreach (ReadOnlyMemory<byte> key in leases.KeysOf(lease))
        {
            if (view.CheckWrite(who, key.Span, []) is { } refusal)
                return refusal;
        }

        return null;
    }

    /// <summary>Checks a request that returns the keys of a lease: it needs permission to read all of them.</summary>
    public EtcdError? CheckReadOfLease(long lease)
    {
        if (view.CheckRoot(who) is null)
            return null;
        foreach (ReadOnlyMemory<byte> key in leases.KeysOf(lease))
        {
            if (view.CheckRead(who, key.Span, []) is { } refusal)
                return refusal;
        }

        return null;
    }

    private EtcdError? Check(PutRequest request, bool checksLease) =>
        view.CheckWrite(who, request.Key.Span, [])
        ?? (checksLease ? CheckWriteOfLease(request.Lease) : null)
        ?? (request.PrevKv ? view.CheckRead(who, request.Key.Span, []) : null);

    /// <summary>Each lease is checked once, because that visits all its keys, and thousands of puts may name it.</summary>
    private EtcdError? Check(TxnRequest request, ref HashSet<long>? checkedLeases)
    {
        foreach (Compare compare in request.Compare)
        {
            if (view.CheckRead(who, compare.Key.Span, compare.RangeEnd.Span) is { } refusal)
                return refusal;
        }

        return Check(request.Success, ref checkedLeases) ?? Check(request.Failure, ref checkedLeases);
    }

    private EtcdError? Check(RepeatedField<RequestOp> operations, ref HashSet<long>? checkedLeases)
    {
        foreach (RequestOp operation in operations)
        {
            EtcdError? refusal = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Check(operation.RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Check(operation.RequestPut, operation.RequestPut.Lease is not 0 and long lease && (checkedLeases ??= []).Add(lease)),
                RequestOp.RequestOneofCase.RequestDeleteRange => Check(operation.RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => Check(operation.RequestTxn, ref checkedLeases),
                _ => null,
            };
            if (refusal is not null)
                return refusal;
        }

        return null;
    }
}
