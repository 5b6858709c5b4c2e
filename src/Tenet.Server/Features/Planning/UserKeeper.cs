using Google.Protobuf;
using Tenet.Foundation.Hashes;
using Tenet.Foundation.Text;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Wire;
using Tenet.Server.Messages;
using Tenet.Server.Plans;
using Tenet.Server.Requests;
using Tenet.Server.Services;
using Tenet.State.Auth;
using Tenet.State.Auth.Passwords;
using Tenet.State.Members;

namespace Tenet.Server.Features.Planning;

/// <summary>
/// Makes the users of a plan, and turns authentication on. Every step can be repeated. A user's role is named after a hash of its permissions, so a
/// changed role is complete before the old one goes.
/// </summary>
internal sealed class UserKeeper(LocalMember member, MemberRequests requests, AuthService auth, Func<int, byte[]> secrets)
{
    /// <summary>Marks the roles, and so the users, that a plan has made. Every release of the chart uses it.</summary>
    private const string RolePrefix = "helm:";

    private const int HashDigits = 8;
    private const int UnknownPasswordBytes = 24;

    /// <summary>For each user, the stored hash that is known to fit the planned password. Comparing them is slow.</summary>
    private readonly Dictionary<string, (ByteString Hash, string Password)> _fitting = [];

    private AuthView View => requests.Access.View;

    /// <returns>What cannot be done; null if the users are as planned.</returns>
    /// <exception cref="RefusalException">A step is refused.</exception>
    public async Task<string?> KeepAsync(IReadOnlyList<PlannedUser> planned)
    {
        PlannedUser[] users = [.. planned.Append(new PlannedUser(AuthView.Root, null, [])).DistinctBy(static user => user.Name)];
        foreach (PlannedUser user in users)
        {
            string role = RoleOf(user);
            await KeepRoleAsync(role, user.Name == AuthView.Root ? [] : user.Permissions);
            await KeepLoginAsync(PasswordProblem(user) is null ? user : user with { Password = null });
            if (!View.HasRole(user.Name, role))
                await ProposeAsync(new() { AuthUserGrantRole = new() { User = user.Name, Role = role } });
        }

        if (!View.Enabled)
            await ProposeAsync(new() { AuthEnable = new() });
        await DeleteOthersAsync(users);
        return users.Select(PasswordProblem).OfType<string>().FirstOrDefault();
    }

    /// <summary>One user's password must not keep others from being made or deleted.</summary>
    private string? PasswordProblem(PlannedUser user)
    {
        if (user.Password is null)
            return null;
        if (Admission.CheckPassword(ByteText.Encode(user.Password)) is not null)
            return $"the password of the user {user.Name} is not set, because it is longer than {Bcrypt.PasswordLengthMax} bytes";
        return View.FindUser(user.Name) is { Options.NoPassword: true }
            ? $"the user {user.Name} was made with --no-password, so it cannot get one. Delete it to have it made again, or use its certificate"
            : null;
    }

    private static string RoleOf(PlannedUser user)
    {
        if (user.Name == AuthView.Root)
            return AuthView.Root;
        byte[] json = ByteText.Encode($"[{string.Join(',', user.Permissions.Select(JsonOf))}]");
        return $"{RolePrefix}{user.Name}:{Convert.ToHexStringLower(Sha256.Of(json))[..HashDigits]}";
    }

    private static GoJson JsonOf(PlannedPermission permission) =>
        new GoJson().BeginObject().Name("access").String((permission.Reads ? "read" : "") + (permission.Writes ? "write" : "")).Name("prefix").String(permission.Prefix).EndObject();

    private static Permission Stored(PlannedPermission permission)
    {
        ByteString prefix = ByteString.CopyFromUtf8(permission.Prefix);
        return new Permission
        {
            Key = prefix.IsEmpty ? ByteString.CopyFrom(0) : prefix,
            RangeEnd = PrefixRange.EndOf(prefix),
            PermType = !permission.Writes ? Permission.Types.Type.Read : permission.Reads ? Permission.Types.Type.Readwrite : Permission.Types.Type.Write,
        };
    }

    private async Task KeepRoleAsync(string role, IEnumerable<PlannedPermission> permissions)
    {
        if (View.FindRole(role) is null)
            await ProposeAsync(new() { AuthRoleAdd = new() { Name = role } });

        // A role has one permission for each range, and the last grant counts.
        foreach (Permission permission in permissions.Reverse().DistinctBy(static each => each.Prefix).Select(Stored))
        {
            if (View.WouldKeepMore(role, permission))
                await ProposeAsync(new() { AuthRoleRevokePermission = new() { Role = role, Key = permission.Key, RangeEnd = permission.RangeEnd } });
            if (View.FindRole(role)?.KeyPermission.Contains(permission) != true)
                await ProposeAsync(new() { AuthRoleGrantPermission = new() { Name = role, Perm = permission } });
        }
    }

    /// <summary>A user without a password gets one that nobody knows, because one that was made with none can never get any.</summary>
    private async Task KeepLoginAsync(PlannedUser user)
    {
        ValueTask<string> HashAsync() => auth.HashAsync(user.Name, user.Password ?? Convert.ToBase64String(secrets(UnknownPasswordBytes)), member.StoppingToken);
        if (View.FindUser(user.Name) is not { } stored)
            await ProposeAsync(new() { AuthUserAdd = new() { Name = user.Name, HashedPassword = await HashAsync(), Options = new() } });
        else if (user.Password is { } password && !Fits(user.Name, stored.Password, password))
            await ProposeAsync(new() { AuthUserChangePassword = new() { Name = user.Name, HashedPassword = await HashAsync() } });
    }

    private bool Fits(string name, ByteString hash, string password)
    {
        if (_fitting.GetValueOrDefault(name) != (hash, password) && !Bcrypt.Verify(ByteText.Encode(password), hash.Span, null))
            return false;
        _fitting[name] = (hash, password);
        return true;
    }

    /// <summary>A certificate stays valid after its user has left the plan, so the user is deleted.</summary>
    private async Task DeleteOthersAsync(PlannedUser[] users)
    {
        foreach (string role in View.RoleNames.Except(users.Select(RoleOf)).Where(static role => role.StartsWith(RolePrefix, StringComparison.Ordinal)))
        {
            if (role.Split(':') is not [_, var name, _])
                continue;
            if (users.All(user => user.Name != name) && View.FindUser(name) is not null)
                await ProposeAsync(new() { AuthUserDelete = new() { Name = name } });
            await ProposeAsync(new() { AuthRoleDelete = new() { Role = role } });
            _fitting.Remove(name);
        }
    }

    private async Task ProposeAsync(InternalRaftRequest request) => (await requests.Proposals.SubmitAsync(request)).Error.ThrowIfRefused();
}
