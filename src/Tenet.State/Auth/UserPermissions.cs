using Tenet.Protocol.Authpb;

namespace Tenet.State.Auth;

/// <summary>
/// The permissions of all roles of a user (docs/spec/api.md, 2.7, effective permission). It refers to the roles' own sets, because merged
/// ones would take memory for each user and permission. Immutable.
/// </summary>
/// <param name="IsRoot">True if the user may do everything.</param>
/// <param name="Readable">For each role, the keys that may be read.</param>
/// <param name="Writable">For each role, the keys that may be written.</param>
internal sealed record UserPermissions(bool IsRoot, KeySet[] Readable, KeySet[] Writable)
{
    public static UserPermissions Of(User user, IReadOnlyDictionary<string, RolePermissions> roles)
    {
        RolePermissions[] held = [.. user.Roles.Where(roles.ContainsKey).Select(name => roles[name])];
        return new(user.Roles.Contains(AuthView.Root), Array.ConvertAll(held, static role => role.Readable), Array.ConvertAll(held, static role => role.Writable));
    }
}

/// <summary>A role with the keys that it covers. Those are computed when they are first needed, and shared by all its users and all views.</summary>
internal sealed class RolePermissions(Role record)
{
    private KeySet? _readable;
    private KeySet? _writable;

    public Role Record => record;

    public KeySet Readable => LazyInitializer.EnsureInitialized(ref _readable, () => KeysFor(Permission.Types.Type.Read));

    public KeySet Writable => LazyInitializer.EnsureInitialized(ref _writable, () => KeysFor(Permission.Types.Type.Write));

    /// <summary>Unknown permission types are stored, but permit nothing.</summary>
    private KeySet KeysFor(Permission.Types.Type type) =>
        KeySet.Of(record.KeyPermission.Where(permission => permission.PermType == type || permission.PermType == Permission.Types.Type.Readwrite));
}
