using System.Collections.Immutable;
using Google.Protobuf;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Simulation.Checking;

/// <summary>
/// Users and permissions after one entry, by etcd's rules (docs/spec/api.md, 2.7). It shares no code with the members. It knows only the changes that
/// the simulated administrator makes, who is root, and ranges that have an end.
/// </summary>
internal sealed record AuthModel
{
    private const string Root = "root";

    public bool IsOn { get; private init; }

    private ulong Revision { get; init; } = 1;

    public ImmutableList<string> Users { get; private init; } = [];

    private ImmutableList<string> Roles { get; init; } = [];

    private ImmutableList<(string User, string Role)> Memberships { get; init; } = [];

    private ImmutableList<(string Role, Permission Permission)> Grants { get; init; } = [];

    private AuthModel Next => this with { Revision = Revision + 1 };

    /// <summary>The state after an entry; this object if the entry changes nothing.</summary>
    public AuthModel After(InternalRaftRequest entry) => entry switch
    {
        _ when IsOn && entry.Header?.Username != Root => this,
        { AuthEnable: not null } => this with { IsOn = true },
        { AuthUserAdd: { } add } when !Users.Contains(add.Name) => Next with { Users = Users.Add(add.Name) },
        { AuthUserDelete: { } delete } when Users.Contains(delete.Name) => Next with { Users = Users.Remove(delete.Name) },
        { AuthRoleAdd: { } add } when !Roles.Contains(add.Name) => Next with { Roles = Roles.Add(add.Name) },
        { AuthUserGrantRole: { } grant } when !Memberships.Contains((grant.User, grant.Role)) => Next with { Memberships = Memberships.Add((grant.User, grant.Role)) },
        { AuthRoleGrantPermission: { } grant } => Next with { Grants = Without(grant.Name, grant.Perm.Key, grant.Perm.RangeEnd).Add((grant.Name, grant.Perm)) },
        { AuthRoleRevokePermission: { } revoke } when Without(revoke.Role, revoke.Key, revoke.RangeEnd) is var left && left.Count < Grants.Count => Next with { Grants = left },
        _ => this,
    };

    /// <summary>True if a write in the log is carried out. Even root's is not, if permissions have changed since it was proposed.</summary>
    public bool Applies(RequestHeader header, IMessage request) => !IsOn || (header.AuthRevision >= Revision && Allows(header.Username, request));

    /// <summary>True if the revocation of a lease with these keys is carried out.</summary>
    public bool Revokes(RequestHeader header, IEnumerable<ByteString> keys) =>
        !IsOn || header.Username == Root || keys.All(key => Applies(header, new DeleteRangeRequest { Key = key }));

    /// <summary>True if a user may make a request. Clients use only their own leases, with keys that they may always write.</summary>
    public bool Allows(string user, IMessage request) => !IsOn || user == Root || request switch
    {
        RangeRequest range => Reads(user, range.Key, range.RangeEnd),
        WatchCreateRequest watch => Reads(user, watch.Key, watch.RangeEnd),
        PutRequest put => Writes(user, put.Key, ByteString.Empty, put.PrevKv),
        DeleteRangeRequest delete => Writes(user, delete.Key, delete.RangeEnd, delete.PrevKv),
        TxnRequest txn => txn.Compare.All(compare => Reads(user, compare.Key, compare.RangeEnd)) && txn.Success.Concat(txn.Failure).All(each => Allows(user, each)),
        RequestOp each => Allows(user, each.RequestRange ?? each.RequestPut ?? each.RequestDeleteRange ?? (IMessage)each.RequestTxn),
        LeaseGrantRequest or LeaseRevokeRequest or LeaseKeepAliveRequest => true,
        _ => false,
    };

    private bool Reads(string user, ByteString key, ByteString end) => Has(user, Permission.Types.Type.Read, key, end);

    private bool Writes(string user, ByteString key, ByteString end, bool withPrevious) =>
        Has(user, Permission.Types.Type.Write, key, end) && (!withPrevious || Reads(user, key, end));

    /// <summary>A range may be covered by several grants that adjoin.</summary>
    private bool Has(string user, Permission.Types.Type type, ByteString key, ByteString end) => Grants
        .Where(grant => Memberships.Contains((user, grant.Role)))
        .Select(static grant => grant.Permission)
        .Where(permission => permission.PermType == type || permission.PermType == Permission.Types.Type.Readwrite)
        .Where(permission => KvModel.Covers(permission.Key, permission.RangeEnd, key))
        .Any(permission => end.IsEmpty || !KvModel.IsBefore(permission.RangeEnd, end) || Has(user, type, permission.RangeEnd, end));

    private ImmutableList<(string Role, Permission Permission)> Without(string role, ByteString key, ByteString end) =>
        Grants.RemoveAll(grant => grant.Role == role && grant.Permission.Key == key && grant.Permission.RangeEnd == end);
}
