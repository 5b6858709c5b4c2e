using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Auth;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.State.Auth;
using Tenet.State.Leases;

namespace Tenet.Server.Requests;

/// <summary>
/// Authentication and authorization of callers (docs/spec/api.md, 2.7). While authentication is off, its only cost is reading <see cref="IsOn"/>.
/// </summary>
internal sealed class Authorization(
    LocalMember member, EngineState state, AuthStore store, Lessor leases, TokenIssuer tokens, LinearizableReads reads, AppliedIndexWaits applied)
{
    /// <summary>Callers that may wait until the login of their token has been applied here.</summary>
    private const int WaitingMax = 1_024;

    private const string Bearer = "Bearer ";
    private const string GatewayHeader = "grpcgateway-accept";

    private int _waiting;

    /// <summary>True if authentication is enabled.</summary>
    public bool IsOn => store.Current.Enabled;

    /// <summary>Users and permissions as of the last applied entry.</summary>
    public AuthView View => store.Current;

    public TokenIssuer Tokens => tokens;

    /// <summary>The current permissions of a user.</summary>
    public Access For(AuthIdentity who) => new(store.Current, leases, who);

    /// <summary>
    /// The caller's identity, from the token, or from the certificate if those are accepted. Empty if authentication is off or the call has neither.
    /// </summary>
    /// <exception cref="RefusalException">The token is not valid.</exception>
    public ValueTask<AuthIdentity> IdentifyAsync(CallContext context)
    {
        if (!IsOn)
            return default;
        if (TokenOf(context) is not { } token)
            return new(ByCertificate(context) with { IsLasting = context.Account.KeepsUser });
        return context.Account.KeepsUser ? KeptUserAsync(token, context) : IdentifyAsync(token, context.Account, context.Cancellation);
    }

    /// <summary>Identifies a stream when it opens, because its first request may come after the token has expired. That request gets any refusal.</summary>
    public void IdentifyEarly(CallContext context)
    {
        AuthView users = store.Current;
        if (!users.Enabled || TokenOf(context) is not { } token || !TryIdentify(context, out AuthIdentity who) || !IsValid(who))
            return;
        context.Account.Identify(who.User!, token, users.Revision);
        context.Account.KeptLogin = who.Revision;
    }

    /// <summary>The token of a call; null if it has none.</summary>
    public static string? TokenOf(CallContext context) => context.RequestHeader("token") ?? context.RequestHeader("authorization");

    /// <summary>The user that a call's certificate names, once authentication is on; null for none.</summary>
    public string? CertifiedUserOf(CallContext context) =>
        member.Options.ClientCertAuth && TokenOf(context) is null && context.RequestHeader(GatewayHeader) is null ? context.CommonName : null;

    /// <summary>Identifies the caller without waiting.</summary>
    /// <param name="context">The call.</param>
    /// <param name="who">Empty if the caller has no valid credentials.</param>
    /// <returns>False if this member cannot tell yet, because it may not have applied the login.</returns>
    public bool TryIdentify(CallContext context, out AuthIdentity who)
    {
        AuthView users = store.Current;
        bool isKept = context.Account.KeptLogin is not null;
        who = (isKept ? context.Account.User : CertifiedUserOf(context)) is { } name ? new(name, users.Revision) : default;
        if (isKept || TokenOf(context) is not { } sent)
            return true;
        string token = WithoutScheme(sent);
        if (tokens.IndexOf(token) > state.AppliedIndex)
            return false;
        ValueTask<AuthIdentity> known = tokens.IdentifyAsync(token, users);
        if (!known.IsCompletedSuccessfully)
            return false;
        who = known.Result;
        return !MayBeAhead(who, users);
    }

    /// <summary>The identity of a token's user.</summary>
    /// <param name="token">As the caller sent it.</param>
    /// <param name="account">The call, which learns its user; null if there is none.</param>
    /// <param name="cancellation">Fires when the caller no longer waits.</param>
    /// <exception cref="RefusalException">It is not valid.</exception>
    public async ValueTask<AuthIdentity> IdentifyAsync(string token, CallAccount? account, CancellationToken cancellation)
    {
        if (!IsOn)
            return default;
        string bare = WithoutScheme(token);
        bool isApplied = await IsLoginAppliedAsync(tokens.IndexOf(bare), cancellation);
        bool hasCaughtUp = false;
        while (isApplied && store.Current is var users && await tokens.IdentifyAsync(bare, users) is { IsNobody: false } who)
        {
            if (MayBeAhead(who, users) && !hasCaughtUp)
            {
                await reads.WaitAsync(cancellation);
                hasCaughtUp = true;
                continue;
            }

            if (who.User is { Length: > 0 } user)
                account?.Identify(user, token, who.IsWithdrawn ? 0 : users.Revision);

            // A change of users ends only calls whose user is known. One that came before that must be seen here.
            if (ReferenceEquals(users, store.Current))
                return who;
        }

        member.Log.Warn("invalid auth token", new LogField("token-fingerprint", AuthLines.Fingerprint(bare)));
        throw EtcdErrors.InvalidAuthToken.ToException();
    }

    /// <summary>Checks a right that does not depend on the request.</summary>
    /// <exception cref="RefusalException">The caller lacks it.</exception>
    public async ValueTask RequireAsync(Right right, CallContext context)
    {
        if (IsOn)
            Check(right, await IdentifyAsync(context)).ThrowIfRefused();
    }

    /// <summary>Overload for a request that is not a call of the method table.</summary>
    /// <exception cref="RefusalException">The caller lacks it.</exception>
    public async ValueTask RequireAsync(Right right, string? token, CallAccount? account, CancellationToken cancellation) =>
        Check(right, token is null ? default : await IdentifyAsync(token, account, cancellation)).ThrowIfRefused();

    /// <summary>Checks the route's right, and calls the handler. The gate and the services' public methods both come here.</summary>
    /// <exception cref="RefusalException">It is refused.</exception>
    public async ValueTask<TResult> CallAsync<TRequest, TResult>(
        Route route, Func<TRequest, CallContext, ValueTask<TResult>> handler, TRequest request, CallContext context)
    {
        await RequireAsync(route.Right, context);
        return await handler(request, context);
    }

    /// <summary>Checks as much of a right as is known without the request; null if the caller has that.</summary>
    public EtcdError? Check(Right right, AuthIdentity who) => right switch
    {
        Right.Anyone => null,
        Right.Root => store.Current.CheckRoot(who),
        _ => store.Current.CheckUser(who),
    };

    /// <summary>
    /// Identifies the caller and checks the permissions for the request. The deciding check runs when the entry is applied; this one keeps forbidden
    /// requests out of the log. This member may not have applied a recent grant yet, so before it refuses, it waits as for a linearizable read and
    /// checks again.
    /// </summary>
    /// <exception cref="RefusalException">The caller lacks the permission.</exception>
    public async ValueTask<AuthIdentity> AdmitAsync(InternalRaftRequest request, CallContext context)
    {
        AuthIdentity who = await IdentifyAsync(context);
        if (For(who).Check(request) is null)
            return who;
        await reads.WaitAsync(context.Cancellation);
        who = await IdentifyAsync(context);
        return For(who).Check(request) is { } refusal ? throw Refuse(who, AuthLines.FirstKey(request).Span, refusal) : who;
    }

    /// <summary>Creates the exception for a denied key access, and logs the reason if it is not simply a missing permission.</summary>
    public RefusalException Refuse(AuthIdentity who, ReadOnlySpan<byte> key, EtcdError refusal)
    {
        AuthLines.Denied(member.Log, store.Current, who, key, refusal);
        return refusal.ToException();
    }

    /// <summary>Called after a local read. The result may be returned only if the permissions that allowed the read are unchanged.</summary>
    /// <exception cref="RefusalException">Users or roles have changed meanwhile.</exception>
    public void RequireUnchanged(AuthIdentity who)
    {
        if (who.Revision != 0 && who.Revision != store.Current.Revision)
            throw EtcdErrors.AuthOldRevision.ToException();
    }

    /// <summary>A token with an unknown password and a later auth revision: either this member is behind, or the cluster was restored to an earlier state.</summary>
    private static bool MayBeAhead(AuthIdentity who, AuthView users) => who.IsWithdrawn && who.Revision > users.Revision;

    private static string WithoutScheme(string token) => token.StartsWith(Bearer, StringComparison.Ordinal) ? token[Bearer.Length..] : token;

    private static bool IsValid(AuthIdentity who) => who is { User.Length: > 0, Revision: > 0, IsWithdrawn: false };

    /// <summary>The user of a call that lasts. Only a new password or a deletion ends its login.</summary>
    private async ValueTask<AuthIdentity> KeptUserAsync(string token, CallContext context)
    {
        CallAccount account = context.Account;
        if (account.KeptLogin is null)
        {
            AuthIdentity first = await IdentifyAsync(token, account, context.Cancellation);
            if (!IsValid(first))
                return first;
            account.KeptLogin = first.Revision;
        }

        // A simple token lives while it is used, and the client has it for its other calls too.
        AuthView users = store.Current;
        if (tokens.Simple is not null)
            await tokens.IdentifyAsync(WithoutScheme(token), users);
        if (!users.HasPasswordOf(account.User!, account.TokenRevision!.Value))
        {
            // OpenCalls may be about to do the same. A refusal alone would cancel a watcher for good.
            account.Withdraw(MemberErrors.LoginEnded);
            throw MemberErrors.LoginEnded.ToException();
        }

        // The token is ahead of a member that lags. An entry with that member's revision would be refused.
        return new AuthIdentity(account.User, Math.Max(account.KeptLogin.Value, users.Revision)) { IsLasting = true };
    }

    private AuthIdentity ByCertificate(CallContext context)
    {
        if (!member.Options.ClientCertAuth || context.CommonName is not { } name)
            return default;

        // An empty common name is treated as an unknown user and refused, as in etcd. The certificate of a gateway says nothing about its caller.
        if (CertifiedUserOf(context) is null)
        {
            member.Log.Warn("ignoring common name in gRPC-gateway proxy request", new("common-name", name), new("user-name", name), new("revision", store.Current.Revision));
            return default;
        }

        AuthIdentity who = new(name, store.Current.Revision);
        if (member.Log.IsEnabled(LogLevel.Debug))
            member.Log.Debug("found command name", new("common-name", name), new("user-name", name), new("revision", who.Revision));
        if (name.Length > 0)
            context.Account.Identify(name, token: null);
        return who;
    }

    /// <summary>
    /// Waits until the entry of the token's login has been applied here: another member may have issued it. An invented index is never reached, so
    /// few callers may wait, and not for long.
    /// </summary>
    private async ValueTask<bool> IsLoginAppliedAsync(ulong index, CancellationToken cancellation)
    {
        if (index <= state.AppliedIndex)
            return true;
        if (Interlocked.Increment(ref _waiting) > WaitingMax)
        {
            Interlocked.Decrement(ref _waiting);
            return false;
        }

        Task wait = applied.WaitAsync(index);
        try
        {
            await wait.WaitAsync(member.Options.RequestTimeout, member.Clock, cancellation);
            return true;
        }
        catch (Exception failure) when (failure is TimeoutException or OperationCanceledException)
        {
            applied.Forget(wait);
            return false;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }
}
