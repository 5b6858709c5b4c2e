using System.Buffers.Binary;
using System.Collections.Immutable;
using Google.Protobuf;
using Tenet.Bolt;
using Tenet.Foundation.Hashes;
using Tenet.Foundation.Text;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Auth.Passwords;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Auth;

/// <summary>
/// The users and roles of the cluster, and whether authentication is enabled (docs/spec/api.md, 2.7, state rules). Stored in the buckets
/// <c>auth</c>, <c>authUsers</c> and <c>authRoles</c>. Changed by the apply thread, read by any thread. Every successful change increments
/// the auth revision, except enabling authentication, as in etcd.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AuthStore
{
    /// <summary>The bcrypt cost for passwords that are hashed while an entry is applied.</summary>
    private const int CostOfOldEntries = 10;

    private readonly Backend _backend;
    private volatile AuthView _current;

    /// <summary>Reads the stored data. A new backend gets the initial auth revision.</summary>
    public AuthStore(Backend backend)
    {
        _backend = backend;
        _current = Change.Following(new AuthView(), AuthRecords.Read(backend));
        MemoryBytes = AuthMemory.Of(_current);
        if (_current.Revision == 0)
            Publish(_current, Change.Next(_current));
    }

    /// <summary>Receives logins and users whose tokens become invalid. Set it once, before the first entry.</summary>
    public ISimpleTokens? Tokens { get; set; }

    /// <summary>Called on the apply thread after each change of <see cref="Current"/>, before the next entry. Set it once, before the first entry.</summary>
    internal Action<AuthView, AuthView>? Changed { get; set; }

    /// <summary>The users, roles and permissions after the last applied entry.</summary>
    public AuthView Current => _current;

    /// <summary>An upper estimate of the heap that users, roles and permissions take. The apply thread writes it; any thread reads.</summary>
    internal long MemoryBytes { get; private set; }

    /// <summary>
    /// Checks that a user name can be stored; null if it can. Also checked before the request is proposed: a member of etcd that applies a
    /// longer name crashes, and crashes again at each start.
    /// </summary>
    public static EtcdError? CheckLength(AuthUserAddRequest request) => CheckLength("user", request.Name);

    /// <summary>Checks the same for a role name.</summary>
    public static EtcdError? CheckLength(AuthRoleAddRequest request) => CheckLength("role", request.Name);

    /// <summary>Enables authentication; apply thread.</summary>
    public EtcdError? Enable()
    {
        AuthView view = _current;
        if (view.Enabled)
            return null;
        if (view.FindUser(AuthView.Root) is not { } root)
            return EtcdErrors.RootUserDoesNotExist;
        if (!root.Roles.Contains(AuthView.Root))
            return EtcdErrors.RootUserDoesNotHaveRootRole;
        AuthRecords.PutEnabled(_backend, true);
        Publish(view, Change.Of(view, enabled: true));
        return null;
    }

    /// <summary>Disables authentication and invalidates all tokens; apply thread.</summary>
    public void Disable()
    {
        AuthView view = _current;
        if (!view.Enabled)
            return;
        AuthRecords.PutEnabled(_backend, false);
        Publish(view, Change.Next(view, enabled: false));
        Tokens?.Clear();
    }

    /// <summary>Records a login, whose password was checked before it was proposed; apply thread.</summary>
    /// <returns>The token; empty if another type of tokens is configured.</returns>
    public EtcdError? LogIn(InternalAuthenticateRequest request, ulong index, out string token)
    {
        token = "";
        AuthView view = _current;
        if (!view.Enabled)
            return EtcdErrors.AuthNotEnabled;
        if (view.FindUser(request.Name) is not { } user || user.Options is { NoPassword: true })
            return EtcdErrors.AuthFailed;
        if (request.SimpleToken.Length == 0)
            return null;
        // The index is that of the entry before, because etcd stores its progress after an entry: tokens must be the same on all members.
        token = string.Create(null, $"{request.SimpleToken}.{index - 1}");
        // A name can be long, so all tokens of a user share one string.
        view.Users.TryGetKey(request.Name, out string name);
        Tokens?.Assign(token, name);
        return null;
    }

    /// <summary>Adds a user; apply thread.</summary>
    public EtcdError? Add(AuthUserAddRequest request, ulong index)
    {
        AuthView view = _current;
        if (request.Name.Length == 0)
            return EtcdErrors.UserNameIsEmpty;
        if (CheckLength(request) is { } tooLong)
            return tooLong;
        if (view.FindUser(request.Name) is not null)
            return EtcdErrors.UserNameAlreadyExists;
        UserAddOptions options = request.Options?.Clone() ?? new UserAddOptions();
        ByteString? password = ByteString.Empty;
        if (!options.NoPassword && (password = PasswordOf(request.Name, request.Password, request.HashedPassword, index)) is null)
            return EtcdErrors.NoPasswordUser;
        Put(view, new User { Name = ByteString.CopyFrom(ByteText.Encode(request.Name)), Password = password, Options = options }, isNewPassword: true);
        return null;
    }

    /// <summary>Deletes a user; apply thread.</summary>
    public EtcdError? Delete(AuthUserDeleteRequest request)
    {
        AuthView view = _current;
        if (view.Enabled && request.Name == AuthView.Root)
            return EtcdErrors.InvalidAuthManagement;
        if (view.FindUser(request.Name) is not { } user)
            return EtcdErrors.UserNameNotFound;
        AuthRecords.DeleteUser(_backend, request.Name);
        MemoryBytes -= AuthMemory.Of(user);
        Tokens?.Invalidate(request.Name);
        Publish(view, Change.Next(view, users: view.Users.Remove(request.Name), passwords: view.PasswordRevisions.Remove(request.Name)));
        return null;
    }

    /// <summary>Changes a user's password; apply thread.</summary>
    public EtcdError? ChangePassword(AuthUserChangePasswordRequest request, ulong index)
    {
        AuthView view = _current;
        if (view.FindUser(request.Name) is not { } user)
            return EtcdErrors.UserNameNotFound;
        ByteString? password = ByteString.Empty;
        if (user.Options is not { NoPassword: true } && (password = PasswordOf(request.Name, request.Password, request.HashedPassword, index)) is null)
            return EtcdErrors.NoPasswordUser;
        User changed = user.Clone();
        changed.Password = password;
        // First, so that no token of the old password is seen together with the new auth revision.
        Tokens?.Invalidate(request.Name);
        Put(view, changed, isNewPassword: true);
        return null;
    }

    /// <summary>Grants a role to a user; apply thread.</summary>
    public EtcdError? Grant(AuthUserGrantRoleRequest request)
    {
        AuthView view = _current;
        if (view.FindUser(request.User) is not { } user)
            return EtcdErrors.UserNameNotFound;
        if (request.Role != AuthView.Root && view.FindRole(request.Role) is null)
            return EtcdErrors.RoleNameNotFound;
        if (user.Roles.Contains(request.Role))
            return null;
        User changed = user.Clone();
        changed.Roles.Clear();
        changed.Roles.Add(user.Roles.Append(request.Role).Order(Utf8Order.Instance));
        Put(view, changed);
        return null;
    }

    /// <summary>Revokes a role from a user; apply thread.</summary>
    public EtcdError? Revoke(AuthUserRevokeRoleRequest request)
    {
        AuthView view = _current;
        if (view.Enabled && request.Name == AuthView.Root && request.Role == AuthView.Root)
            return EtcdErrors.InvalidAuthManagement;
        if (view.FindUser(request.Name) is not { } user)
            return EtcdErrors.UserNameNotFound;
        if (!user.Roles.Contains(request.Role))
            return EtcdErrors.RoleIsNotGrantedToTheUser;
        Put(view, Without(user, request.Role));
        return null;
    }

    /// <summary>Adds a role; apply thread.</summary>
    public EtcdError? Add(AuthRoleAddRequest request)
    {
        AuthView view = _current;
        if (request.Name.Length == 0)
            return EtcdErrors.RoleNameIsEmpty;
        if (CheckLength(request) is { } tooLong)
            return tooLong;
        if (view.FindRole(request.Name) is not null)
            return EtcdErrors.RoleNameAlreadyExists;
        Put(view, new Role { Name = ByteString.CopyFrom(ByteText.Encode(request.Name)) });
        return null;
    }

    /// <summary>Deletes a role and revokes it from all users; apply thread.</summary>
    public EtcdError? Delete(AuthRoleDeleteRequest request)
    {
        AuthView view = _current;
        if (view.Enabled && request.Role == AuthView.Root)
            return EtcdErrors.InvalidAuthManagement;
        if (view.FindRole(request.Role) is not { } role)
            return EtcdErrors.RoleNameNotFound;
        AuthRecords.DeleteRole(_backend, request.Role);
        MemoryBytes -= AuthMemory.Of(role);
        var users = view.Users.ToBuilder();
        foreach ((string name, User user) in view.Users)
        {
            if (!user.Roles.Contains(request.Role))
                continue;
            users[name] = Without(user, request.Role);
            AuthRecords.Put(_backend, users[name]);
            MemoryBytes += AuthMemory.Of(users[name]) - AuthMemory.Of(user);
        }

        Publish(view, Change.Next(view, users: users.ToImmutable(), roles: view.Roles.Remove(request.Role)));
        return null;
    }

    /// <summary>Grants a permission to a role, or changes the type of the permission for the same range; apply thread.</summary>
    public EtcdError? Grant(AuthRoleGrantPermissionRequest request)
    {
        AuthView view = _current;
        if (request.Perm is not { } permission)
            return EtcdErrors.PermissionNotGiven;
        if (!IsValidRange(permission.Key.Span, permission.RangeEnd.Span))
            return EtcdErrors.InvalidAuthManagement;
        if (view.FindRole(request.Name) is not { } role)
            return EtcdErrors.RoleNameNotFound;
        Role changed = role.Clone();
        int index = FirstFrom(changed, permission.Key.Span);

        // Of several permissions that start at one key, only the first is examined, as in etcd: the state must be the same on all members.
        if (index < changed.KeyPermission.Count && changed.KeyPermission[index] is { } first && first.Key == permission.Key && first.RangeEnd == permission.RangeEnd)
        {
            first.PermType = permission.PermType;
        }
        else
        {
            while (index < changed.KeyPermission.Count && changed.KeyPermission[index].Key == permission.Key)
                index++;
            changed.KeyPermission.Insert(index, new Permission { PermType = permission.PermType, Key = permission.Key, RangeEnd = permission.RangeEnd });
        }

        Put(view, changed);
        return null;
    }

    /// <summary>Revokes a permission from a role; apply thread.</summary>
    public EtcdError? Revoke(AuthRoleRevokePermissionRequest request)
    {
        AuthView view = _current;
        if (view.FindRole(request.Role) is not { } role)
            return EtcdErrors.RoleNameNotFound;
        Role changed = new() { Name = role.Name };
        foreach (Permission permission in role.KeyPermission)
        {
            if (permission.Key != request.Key || permission.RangeEnd != request.RangeEnd)
                changed.KeyPermission.Add(permission.Clone());
        }

        if (changed.KeyPermission.Count == role.KeyPermission.Count)
            return EtcdErrors.PermissionIsNotGrantedToTheRole;
        Put(view, changed);
        return null;
    }

    /// <summary>
    /// Replaces the data with that of a leader's snapshot; apply thread. Users that were deleted or whose password changed have to log in again,
    /// because the entries with these changes are before the snapshot.
    /// </summary>
    internal void Replace(AuthView received)
    {
        AuthView before = _current;
        if (!received.Enabled)
            Tokens?.Clear();
        foreach ((string name, User user) in before.Users)
        {
            if (received.FindUser(name)?.Password != user.Password)
                Tokens?.Invalidate(name);
        }

        _current = Change.Following(before, received);
        MemoryBytes = AuthMemory.Of(received);
        Changed?.Invoke(before, _current);
    }

    /// <summary>Reads the data of another backend.</summary>
    internal static AuthView Read(Backend backend) => AuthRecords.Read(backend);

    /// <summary>
    /// Gets the password hash to store; null if it is not valid Base64. Requests contain hashes. A plain password comes from the log of a
    /// member before 3.5, and every member of etcd would store a different hash for it; members of Tenet store the same one, because the
    /// salt is derived from the entry.
    /// </summary>
    private static ByteString? PasswordOf(string name, string password, string hashed, ulong index)
    {
        if (password.Length > 0 && hashed.Length == 0)
        {
            byte[] source = [.. new byte[sizeof(ulong)], .. ByteText.Encode(name)];
            BinaryPrimitives.WriteUInt64BigEndian(source, index);
            ReadOnlySpan<byte> salt = Sha256.Of(source).AsSpan(0, Bcrypt.SaltLength);
            return ByteString.CopyFromUtf8(Bcrypt.Hash(ByteText.Encode(password), CostOfOldEntries, salt));
        }

        // .NET ignores white space in Base64, but for etcd it is an error.
        byte[] bytes = new byte[hashed.Length];
        return !hashed.AsSpan().ContainsAny(' ', '\t') && Convert.TryFromBase64String(hashed, bytes, out int length) ? ByteString.CopyFrom(bytes.AsSpan(0, length)) : null;
    }

    /// <summary>Checks the length of a name, because it is a key of the database.</summary>
    private static EtcdError? CheckLength(string what, string name) =>
        ByteText.Encode(name).Length is var length and > BoltLimits.KeyBytesMax ? EtcdErrors.NameTooLong(what, length, BoltLimits.KeyBytesMax) : null;

    private static bool IsValidRange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        key.Length > 0 && !KeyRange.Of(key, rangeEnd).IsEmpty;

    private static int FirstFrom(Role role, ReadOnlySpan<byte> key)
    {
        int low = 0;
        int high = role.KeyPermission.Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (role.KeyPermission[middle].Key.Span.SequenceCompareTo(key) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    private static User Without(User user, string role)
    {
        User changed = user.Clone();
        while (changed.Roles.Remove(role))
        {
            // A role is listed once, even if the request contains it twice.
        }

        // A clone keeps the capacity for all roles that the user ever had.
        changed.Roles.Capacity = changed.Roles.Count;
        return changed;
    }

    private void Put(AuthView view, User user, bool isNewPassword = false)
    {
        AuthRecords.Put(_backend, user);
        string name = ByteText.Decode(user.Name.Span);
        MemoryBytes += AuthMemory.Of(user) - AuthMemory.Of(view.FindUser(name));
        Publish(view, Change.Next(view, users: view.Users.SetItem(name, user), passwords: isNewPassword ? view.PasswordRevisions.SetItem(name, view.Revision + 1) : null));
    }

    private void Put(AuthView view, Role role)
    {
        AuthRecords.Put(_backend, role);
        string name = ByteText.Decode(role.Name.Span);
        MemoryBytes += AuthMemory.Of(role) - AuthMemory.Of(view.FindRole(name));
        Publish(view, Change.Next(view, roles: view.Roles.SetItem(name, new RolePermissions(role))));
    }

    private void Publish(AuthView before, AuthView after)
    {
        if (after.Revision != before.Revision)
            AuthRecords.PutRevision(_backend, after.Revision);
        _current = after;
        Changed?.Invoke(before, after);
    }

    /// <summary>Creates a changed copy of a view.</summary>
    private static class Change
    {
        public static AuthView Of(AuthView view, bool enabled) =>
            new() { Enabled = enabled, Revision = view.Revision, Users = view.Users, Roles = view.Roles, PasswordRevisions = view.PasswordRevisions };

        /// <summary>A view that was read from a database. A password that <paramref name="known"/> does not have may be as new as that view.</summary>
        public static AuthView Following(AuthView known, AuthView read) => new()
        {
            Enabled = read.Enabled,
            Revision = read.Revision,
            Users = read.Users,
            Roles = read.Roles,
            PasswordRevisions = read.Users.ToImmutableDictionary(
                static user => user.Key,
                user => known.FindUser(user.Key)?.Password == user.Value.Password ? known.PasswordRevisions[user.Key] : read.Revision),
        };

        public static AuthView Next(
            AuthView view,
            bool? enabled = null,
            ImmutableSortedDictionary<string, User>? users = null,
            ImmutableSortedDictionary<string, RolePermissions>? roles = null,
            ImmutableDictionary<string, ulong>? passwords = null) => new()
            {
                Enabled = enabled ?? view.Enabled,
                Revision = view.Revision + 1,
                Users = users ?? view.Users,
                Roles = roles ?? view.Roles,
                PasswordRevisions = passwords ?? view.PasswordRevisions,
            };
    }
}
