using System.Collections.Immutable;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Errors;

namespace Tenet.State.Auth;

/// <summary>
/// The users, roles and permissions at one auth revision. Immutable, so that any thread sees a consistent state without a lock. The
/// permissions of a user are looked up when they are first needed.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AuthView
{
    /// <summary>The name of the user, and of the role, that has all permissions.</summary>
    public const string Root = "root";

    internal static readonly ImmutableSortedDictionary<string, User> NoUsers = ImmutableSortedDictionary.Create<string, User>(Utf8Order.Instance);
    internal static readonly ImmutableSortedDictionary<string, RolePermissions> NoRoles = ImmutableSortedDictionary.Create<string, RolePermissions>(Utf8Order.Instance);

    private readonly System.Collections.Concurrent.ConcurrentDictionary<string, UserPermissions> _permissions = new(StringComparer.Ordinal);

    /// <summary>True if authentication is enabled.</summary>
    public bool Enabled { get; internal init; }

    /// <summary>The auth revision, which counts the changes; 1 in a new cluster.</summary>
    public ulong Revision { get; internal init; }

    internal ImmutableSortedDictionary<string, User> Users { get; init; } = NoUsers;

    internal ImmutableSortedDictionary<string, RolePermissions> Roles { get; init; } = NoRoles;

    /// <summary>For each user, an auth revision since which the password has been the same. It is not stored: after a start it is the revision of that moment.</summary>
    internal ImmutableDictionary<string, ulong> PasswordRevisions { get; init; } = ImmutableDictionary<string, ulong>.Empty;

    /// <summary>The names of all users, in order.</summary>
    public IEnumerable<string> UserNames => Users.Keys;

    /// <summary>The names of all roles that have a record, in order.</summary>
    public IEnumerable<string> RoleNames => Roles.Keys;

    /// <summary>Gets a stored user; null if it does not exist. The result must not be changed.</summary>
    public User? FindUser(string? name) => name is not null && Users.TryGetValue(name, out User? user) ? user : null;

    /// <summary>
    /// Gets a stored role; null if it does not exist, which is possible for <see cref="Root"/> even if users have it. The result must not
    /// be changed.
    /// </summary>
    public Role? FindRole(string name) => Roles.GetValueOrDefault(name)?.Record;

    /// <summary>True if a user has a role.</summary>
    public bool HasRole(string? user, string role) => FindUser(user) is { } found && found.Roles.Contains(role);

    /// <summary>Checks that the user has the role root; null if so. As in etcd, the revision of the authentication is ignored.</summary>
    public EtcdError? CheckRoot(AuthIdentity who)
    {
        if (!Enabled)
            return null;
        if (string.IsNullOrEmpty(who.User))
            return EtcdErrors.UserNameIsEmpty;
        if (FindUser(who.User) is not { } user)
            return EtcdErrors.UserNameNotFound;
        return user.Roles.Contains(Root) ? CheckLogin(who) : EtcdErrors.PermissionDenied;
    }

    /// <summary>Checks that the caller is some user; null if so.</summary>
    internal EtcdError? CheckUser(AuthIdentity who) => !Enabled ? null : who.IsNobody ? EtcdErrors.UserNameIsEmpty : CheckLogin(who);

    /// <summary>True if a login at this auth revision is known to have used the user's current password, or a newer one that is not applied here yet.</summary>
    internal bool HasPasswordOf(string user, ulong revision) =>
        revision >= Revision || (PasswordRevisions.TryGetValue(user, out ulong since) && since <= revision);

    /// <summary>True if neither the user nor one of its roles has changed since the earlier view. Unchanged records are shared between views.</summary>
    internal bool HasSameRights(string user, AuthView earlier) =>
        Enabled == earlier.Enabled
        && FindUser(user) is { } found
        && ReferenceEquals(found, earlier.FindUser(user))
        && found.Roles.All(role => ReferenceEquals(FindRole(role), earlier.FindRole(role)));

    /// <summary>
    /// True if the role would keep a right that the grant leaves out. An entry replaces only the first of the permissions that start at one key, as in
    /// etcd, and adds to the others.
    /// </summary>
    internal bool WouldKeepMore(string role, Permission granted)
    {
        if (granted.PermType == Permission.Types.Type.Readwrite || FindRole(role) is not { } found)
            return false;
        IEnumerable<Permission> kept = found.KeyPermission.Where(held => held.Key == granted.Key).Skip(1);
        return kept.Any(held => held.RangeEnd == granted.RangeEnd && held.PermType != granted.PermType);
    }

    /// <summary>This check comes last, so that a call which etcd refuses too gets etcd's error.</summary>
    internal static EtcdError? CheckLogin(AuthIdentity who) => who.IsWithdrawn ? EtcdErrors.AuthOldRevision : null;

    /// <summary>Checks that the user may read a range of keys; null if so.</summary>
    public EtcdError? CheckRead(AuthIdentity who, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => Check(who, key, rangeEnd, write: false);

    /// <summary>Checks that the user may write a range of keys; null if so.</summary>
    public EtcdError? CheckWrite(AuthIdentity who, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => Check(who, key, rangeEnd, write: true);

    /// <summary>Finds the parts of an interval that the user may read, in order; null if there are any. An empty end means no limit.</summary>
    internal EtcdError? FindReadable(AuthIdentity who, byte[] start, byte[] end, out List<(byte[] Start, byte[] End)> parts)
    {
        EtcdError? refusal = CheckRead(who, start, end is [] ? [0] : end);
        parts = refusal is null ? [(start, end)] : [];
        if (refusal == EtcdErrors.PermissionDenied && PermissionsOf(who.User) is { } permissions)
            parts.AddRange(KeySet.Within(permissions.Readable, start, end));
        return parts.Count > 0 ? null : refusal;
    }

    private EtcdError? Check(AuthIdentity who, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, bool write)
    {
        if (!Enabled)
            return null;
        if (who.Revision == 0)
            return EtcdErrors.UserNameIsEmpty;
        if ((who.Revision < Revision && !who.IsLasting) || who.IsWithdrawn)
            return EtcdErrors.AuthOldRevision;
        if (PermissionsOf(who.User) is not { } permissions)
            return EtcdErrors.PermissionDenied;
        if (permissions.IsRoot)
            return null;
        return KeySet.Cover(write ? permissions.Writable : permissions.Readable, key, rangeEnd) ? null : EtcdErrors.PermissionDenied;
    }

    /// <summary>Null if the user does not exist.</summary>
    private UserPermissions? PermissionsOf(string? name)
    {
        if (name is null)
            return null;
        if (_permissions.TryGetValue(name, out UserPermissions? known))
            return known;
        return FindUser(name) is { } user ? _permissions.GetOrAdd(name, UserPermissions.Of(user, Roles)) : null;
    }
}
