using System.Text;
using Google.Protobuf;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;
using Tenet.Server.Threads;
using Tenet.State.Auth;
using Tenet.State.Auth.Passwords;

namespace Tenet.Server.Services;

/// <summary>
/// etcdserverpb.Auth (docs/spec/api.md, 2.7). Everything goes through the log, reads too. Passwords do not: they are hashed or compared
/// here, before the proposal.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AuthService
{
    private readonly LocalMember _member;
    private readonly MemberRequests _requests;
    private readonly FeatureHooks _hooks;
    private readonly Passwords _passwords;
    private readonly Func<int, byte[]> _secrets;
    private readonly int _cost;
    private readonly ByteString _hashOfNobody;

    internal AuthService(LocalMember member, Completions completions, Scheduler scheduler, Func<int, byte[]> secrets, MemberRequests requests, FeatureHooks hooks)
    {
        _member = member;
        _requests = requests;
        _hooks = hooks;
        _passwords = new Passwords(Environment.ProcessorCount, member.Clock, completions.Options, Bcrypt.Verify, scheduler);
        _secrets = secrets;
        _cost = member.Options.BcryptCost;
        if (_cost is < Bcrypt.CostMin or > Bcrypt.CostMax)
        {
            member.Log.Warn(
                "use default bcrypt cost instead of the invalid given cost",
                new LogField("min-cost", Bcrypt.CostMin),
                new LogField("max-cost", Bcrypt.CostMax),
                new LogField("default-cost", Bcrypt.CostDefault),
                new LogField("given-cost", _cost));
            _cost = Bcrypt.CostDefault;
        }

        _hashOfNobody = ByteString.CopyFromUtf8($"$2a${_cost:00}${new string('.', 53)}");
    }

    /// <summary>Enables authentication.</summary>
    public async ValueTask<AuthEnableResponse> AuthEnable(AuthEnableRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthEnableResponse>("AuthEnable", new InternalRaftRequest { AuthEnable = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Disables authentication.</summary>
    public async ValueTask<AuthDisableResponse> AuthDisable(AuthDisableRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthDisableResponse>("AuthDisable", new InternalRaftRequest { AuthDisable = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Reports whether authentication is enabled, and the auth revision. Any caller may ask.</summary>
    public async ValueTask<AuthStatusResponse> AuthStatus(AuthStatusRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthStatusResponse>("AuthStatus", new InternalRaftRequest { AuthStatus = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>
    /// Gives a token for a password. Users may change while the password is being compared, so what was compared counts only if the auth
    /// revision is still the same when the login has been applied; else it is compared again.
    /// </summary>
    public ValueTask<AuthenticateResponse> Authenticate(AuthenticateRequest request, CallContext context)
    {
        AuthView view = _requests.Access.View;
        return view.Enabled && _passwords.IsFullFor(SourceOf(context), LaneOf(view, request.Name))
            ? ValueTask.FromException<AuthenticateResponse>(EtcdErrors.TooManyRequests.ToException())
            : AuthenticateAsync(request, context);
    }

    private async ValueTask<AuthenticateResponse> AuthenticateAsync(AuthenticateRequest request, CallContext context)
    {
        await _requests.Reads.WaitAsync(context.Cancellation);
        string name = request.Name;
        byte[] password = ByteText.Encode(request.Password);
        request.Password = "";
        while (true)
        {
            ulong revision = await CheckPasswordAsync(name, password, context);
            InternalAuthenticateRequest login = new() { Name = name, SimpleToken = _requests.Access.Tokens.NewPrefix() };
            var response = (AuthenticateResponse)await _requests.ReplicateUncheckedAsync("Authenticate", new InternalRaftRequest { Authenticate = login }, context);
            if (_requests.Access.View is var users && revision == users.Revision)
            {
                response.Token = _requests.Access.Tokens.Issue(response.Token, name, users).OrThrow();
                if (_requests.Access.Tokens.Simple is null)
                    AuthLines.Authenticated(_member.Log, name, response.Token);
                _requests.Headers.Fill(response.Header);
                return response;
            }

            _member.Log.Info("revision when password checked became stale; retrying");
        }
    }

    /// <summary>Adds a user.</summary>
    public async ValueTask<AuthUserAddResponse> UserAdd(AuthUserAddRequest request, CallContext context)
    {
        Admission.Check(request).ThrowIfRefused();
        if (request.Options is not { NoPassword: true })
        {
            await RequireRootFirstAsync(context);
            request.HashedPassword = await HashAsync(request.Name, request.Password, context.Cancellation);
            request.Password = "";
        }

        if (_hooks.Users is { } observer)
            await observer.BeforeAdditionAsync(request.Name, context.Cancellation);
        var response = await ReplicateAsync<AuthUserAddResponse>("AuthUserAdd", new InternalRaftRequest { AuthUserAdd = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>The roles of a user.</summary>
    public async ValueTask<AuthUserGetResponse> UserGet(AuthUserGetRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthUserGetResponse>("AuthUserGet", new InternalRaftRequest { AuthUserGet = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>All users.</summary>
    public async ValueTask<AuthUserListResponse> UserList(AuthUserListRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthUserListResponse>("AuthUserList", new InternalRaftRequest { AuthUserList = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Deletes a user.</summary>
    public async ValueTask<AuthUserDeleteResponse> UserDelete(AuthUserDeleteRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthUserDeleteResponse>("AuthUserDelete", new InternalRaftRequest { AuthUserDelete = request }, context);
        if (_hooks.Users is { } observer)
            await observer.AfterDeletionAsync(request.Name);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Gives a user another password.</summary>
    public async ValueTask<AuthUserChangePasswordResponse> UserChangePassword(AuthUserChangePasswordRequest request, CallContext context)
    {
        if (request.Password.Length > 0)
        {
            await RequireRootFirstAsync(context);
            request.HashedPassword = await HashAsync(request.Name, request.Password, context.Cancellation);
            request.Password = "";
        }

        var response = await ReplicateAsync<AuthUserChangePasswordResponse>(
            "AuthUserChangePassword", new InternalRaftRequest { AuthUserChangePassword = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Gives a user a role.</summary>
    public async ValueTask<AuthUserGrantRoleResponse> UserGrantRole(AuthUserGrantRoleRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthUserGrantRoleResponse>("AuthUserGrantRole", new InternalRaftRequest { AuthUserGrantRole = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Revokes a role from a user.</summary>
    public async ValueTask<AuthUserRevokeRoleResponse> UserRevokeRole(AuthUserRevokeRoleRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthUserRevokeRoleResponse>("AuthUserRevokeRole", new InternalRaftRequest { AuthUserRevokeRole = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Adds a role.</summary>
    public async ValueTask<AuthRoleAddResponse> RoleAdd(AuthRoleAddRequest request, CallContext context)
    {
        Admission.Check(request).ThrowIfRefused();
        var response = await ReplicateAsync<AuthRoleAddResponse>("AuthRoleAdd", new InternalRaftRequest { AuthRoleAdd = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>The permissions of a role.</summary>
    public async ValueTask<AuthRoleGetResponse> RoleGet(AuthRoleGetRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthRoleGetResponse>("AuthRoleGet", new InternalRaftRequest { AuthRoleGet = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>All roles.</summary>
    public async ValueTask<AuthRoleListResponse> RoleList(AuthRoleListRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthRoleListResponse>("AuthRoleList", new InternalRaftRequest { AuthRoleList = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Deletes a role, and revokes it from all users.</summary>
    public async ValueTask<AuthRoleDeleteResponse> RoleDelete(AuthRoleDeleteRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthRoleDeleteResponse>("AuthRoleDelete", new InternalRaftRequest { AuthRoleDelete = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Gives a role a permission, in place of the one that it has for the same range.</summary>
    public async ValueTask<AuthRoleGrantPermissionResponse> RoleGrantPermission(AuthRoleGrantPermissionRequest request, CallContext context)
    {
        if (request.Perm is { PermType: not Permission.Types.Type.Readwrite } narrow)
        {
            await RequireRootFirstAsync(context);
            await _requests.Reads.WaitAsync(context.Cancellation);

            // A revocation in its place would leave the role without the range for a moment, and cancel its watchers unasked.
            if (_requests.Access.View.WouldKeepMore(request.Name, narrow))
                throw MemberErrors.GrantCannotNarrow.ToException();
        }

        var response = await ReplicateAsync<AuthRoleGrantPermissionResponse>(
            "AuthRoleGrantPermission", new InternalRaftRequest { AuthRoleGrantPermission = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Revokes a permission from a role.</summary>
    public async ValueTask<AuthRoleRevokePermissionResponse> RoleRevokePermission(AuthRoleRevokePermissionRequest request, CallContext context)
    {
        var response = await ReplicateAsync<AuthRoleRevokePermissionResponse>(
            "AuthRoleRevokePermission", new InternalRaftRequest { AuthRoleRevokePermission = request }, context);
        _requests.Headers.Fill(response.Header);
        return response;
    }

    private async ValueTask<T> ReplicateAsync<T>(string kind, InternalRaftRequest request, CallContext context)
        where T : IMessage => (T)await _requests.ReplicateAsync(kind, request, context);

    /// <returns>The auth revision at which the password was right.</returns>
    private async ValueTask<ulong> CheckPasswordAsync(string name, byte[] password, CallContext context)
    {
        AuthView view = _requests.Access.View;
        if (!view.Enabled)
            throw EtcdErrors.AuthNotEnabled.ToException();
        EtcdError refusal = EtcdErrors.AuthFailed;
        User? user = view.FindUser(name);
        // An unknown user is checked against a dummy hash, so that the refusal takes as long as for a wrong password.
        LoginAttempt attempt = new(name, user?.Password ?? _hashOfNobody, password);
        if (user?.Options is { NoPassword: true })
            refusal = EtcdErrors.NoPasswordUser;
        else if (await _passwords.IsRightAsync(SourceOf(context), LaneOf(view, name), attempt, context.Cancellation) && user is not null)
            return view.Revision;
        else if (user is not null)
            _member.Log.Info("invalid password", new LogField("user-name", name));

        _member.Log.Warn("invalid authentication was requested", new LogField("user", name), new LogField("error", refusal.Message));
        throw refusal.ToException();
    }

    /// <summary>All unknown user names share one queue, so inventing names gains nothing.</summary>
    private static string LaneOf(AuthView view, string name) => view.FindUser(name) is null ? "" : name;

    /// <summary>The caller's address without its port.</summary>
    private static string SourceOf(CallContext context)
    {
        int port = context.Peer.LastIndexOf(':');
        return port < 0 ? context.Peer : context.Peer[..port];
    }

    /// <summary>Checks the caller's permission before work that is expensive, or that tells about roles.</summary>
    private async ValueTask RequireRootFirstAsync(CallContext context)
    {
        if (_requests.Access.IsOn)
            await _requests.Access.AdmitAsync(new InternalRaftRequest { AuthUserList = new AuthUserListRequest() }, context);
    }

    /// <returns>The hash as requests carry it, in Base64.</returns>
    internal async ValueTask<string> HashAsync(string name, string password, CancellationToken cancellation)
    {
        byte[] bytes = ByteText.Encode(password);
        Admission.CheckPassword(bytes).ThrowIfRefused();
        string hash = await _passwords.HashAsync(name, () => Bcrypt.Hash(bytes, _cost, _secrets(Bcrypt.SaltLength)), cancellation);
        return Convert.ToBase64String(Encoding.ASCII.GetBytes(hash));
    }
}
