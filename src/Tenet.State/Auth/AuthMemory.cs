using Tenet.Protocol.Authpb;

namespace Tenet.State.Auth;

/// <summary>
/// Upper estimates of the heap that records take in an <see cref="AuthView"/>, with all that checks build later. They depend only on the
/// records, so they are the same on every member and after a restart.
/// </summary>
internal static class AuthMemory
{
    /// <summary>The record's objects, its <see cref="UserPermissions"/>, and a node in each of the view's three tables of users.</summary>
    private const int UserBytes = 768;

    /// <summary>The record has the name in UTF-8, and each table can have its own string in UTF-16.</summary>
    private const int UserNameCopies = 7;

    /// <summary>The string of a role's name, its place in the user's list, and the references to its two sets.</summary>
    private const int GrantBytes = 64;

    private const int RoleBytes = 496;
    private const int RoleNameCopies = 3;
    private const int PermissionBytes = 192;
    private const int IntervalBytes = 80;

    /// <summary>The encoded size of the options that are known.</summary>
    private const int KnownOptionBytes = 2;

    /// <summary>Unknown options are kept, as in etcd. Two bytes of them can become a table of fields.</summary>
    private const int UnknownOptionCopies = 256;

    /// <summary>A changed user takes this again until the next commit, and three copies of its key and record: the encoded one, one in the batch, one in a page.</summary>
    private const int RewrittenUserBytes = 512;

    /// <summary>The deletion of a role rewrites all its users in one entry.</summary>
    public static long ToDeleteRole(AuthView view, string role) =>
        view.Users.Values.Where(user => user.Roles.Contains(role)).Sum(static user => RewrittenUserBytes + 3L * (user.Name.Length + user.CalculateSize()));

    public static long Of(AuthView view) => view.Users.Values.Sum(Of) + view.Roles.Values.Sum(static role => Of(role.Record));

    public static long Of(User? user)
    {
        if (user is null)
            return 0;
        long grants = user.Roles.Sum(static role => GrantBytes + (long)sizeof(char) * role.Length);
        long unknown = (user.Options?.CalculateSize() ?? 0) - (user.Options is { NoPassword: true } ? KnownOptionBytes : 0);
        return UserBytes + UserNameCopies * user.Name.Length + user.Password.Length + grants + UnknownOptionCopies * unknown;
    }

    public static long Of(Role? role) => role is null ? 0 : RoleBytes + RoleNameCopies * role.Name.Length + role.KeyPermission.Sum(Of);

    private static long Of(Permission permission)
    {
        (long key, long end) = (permission.Key.Length, permission.RangeEnd.Length);
        int sets = permission.PermType == Permission.Types.Type.Readwrite ? 2 : 1;
        // The interval of a single key ends with a copy of that key.
        long interval = IntervalBytes + key + (end == 0 ? key : end);
        return PermissionBytes + key + end + sets * interval;
    }
}
