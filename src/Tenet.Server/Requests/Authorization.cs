using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Auth;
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
        return (context.RequestHeader("token") ?? context.RequestHeader("authorization")) is { } token
            ? IdentifyByTokenAsync(token, context)
            : new(Charge(ByCertificate(context), token: null, context));
    }

    /// <summary>The identity of a token's user.</summary>
    /// <exception cref="RefusalException">It is not valid.</exception>
    public async ValueTask<AuthIdentity> IdentifyAsync(string token, CancellationToken cancellation)
    {
        if (!IsOn)
            return default;
        if (token.StartsWith(Bearer, StringComparison.Ordinal))
            token = token[Bearer.Length..];
        if (await IsLoginAppliedAsync(tokens.IndexOf(token), cancellation))
        {
            AuthIdentity who = await tokens.IdentifyAsync(token, store.Current.Revision);
            if (!who.IsNobody)
                return who;
        }

        member.Log.Warn("invalid auth token", new LogField("token-fingerprint", AuthLines.Fingerprint(token)));
        throw EtcdErrors.InvalidAuthToken.ToException();
    }

    /// <exception cref="RefusalException">The caller is not root.</exception>
    public async ValueTask RequireRootAsync(CallContext context)
    {
        if (IsOn && store.Current.CheckRoot(await IdentifyAsync(context)) is { } refusal)
            throw refusal.ToException();
    }

    /// <summary>Overload for a call that another member has forwarded.</summary>
    /// <exception cref="RefusalException">The caller is not root.</exception>
    public async ValueTask RequireRootAsync(string? token, CancellationToken cancellation)
    {
        AuthIdentity who = token is null ? default : await IdentifyAsync(token, cancellation);
        if (store.Current.CheckRoot(who) is { } refusal)
            throw refusal.ToException();
    }

    /// <exception cref="RefusalException">The caller has no credentials.</exception>
    public async ValueTask RequireUserAsync(CallContext context)
    {
        if (IsOn && (await IdentifyAsync(context)).IsNobody && IsOn)
            throw EtcdErrors.UserNameIsEmpty.ToException();
    }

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

    private static AuthIdentity Charge(AuthIdentity who, string? token, CallContext context)
    {
        if (who.User is { Length: > 0 } user)
            context.Account.Identify(user, token);
        return who;
    }

    private async ValueTask<AuthIdentity> IdentifyByTokenAsync(string token, CallContext context) => Charge(await IdentifyAsync(token, context.Cancellation), token, context);

    private AuthIdentity ByCertificate(CallContext context)
    {
        if (!member.Options.ClientCertAuth || context.CommonName is not { } name)
            return default;

        // An empty common name is treated as an unknown user and refused, as in etcd. The certificate of a gateway says nothing about its caller.
        if (context.RequestHeader("grpcgateway-accept") is not null)
        {
            member.Log.Warn("ignoring common name in gRPC-gateway proxy request", new("common-name", name), new("user-name", name), new("revision", store.Current.Revision));
            return default;
        }

        AuthIdentity who = new(name, store.Current.Revision);
        if (member.Log.IsEnabled(LogLevel.Debug))
            member.Log.Debug("found command name", new("common-name", name), new("user-name", name), new("revision", who.Revision));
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
