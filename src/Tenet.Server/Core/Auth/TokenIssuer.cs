using Tenet.Protocol.Errors;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Auth;

/// <summary>One kind of auth tokens (docs/spec/api.md, 2.7, credentials).</summary>
internal abstract class TokenIssuer
{
    /// <summary>The tokens that logins leave in every member's memory; null if this kind leaves none.</summary>
    public virtual ISimpleTokens? Simple => null;

    /// <summary>Generates the part of the token that goes into the login's entry. Called on the member that received the login.</summary>
    public virtual string NewPrefix() => "";

    /// <summary>The index that must have been applied here before a token can be checked; 0 if none.</summary>
    public virtual ulong IndexOf(string token) => 0;

    /// <summary>The token that the caller gets.</summary>
    /// <param name="logged">The token that resulted from applying the login's entry.</param>
    /// <param name="user">Who has logged in.</param>
    /// <param name="users">The users at the auth revision at which the password was right.</param>
    /// <returns>The token, or a refusal if none can be made.</returns>
    public abstract Outcome<string> Issue(string logged, string user, AuthView users);

    /// <summary>The identity of the token's user; empty if the token is not valid.</summary>
    /// <param name="token">What the caller sent.</param>
    /// <param name="users">The users now.</param>
    public abstract ValueTask<AuthIdentity> IdentifyAsync(string token, AuthView users);
}

/// <summary>Logins are disabled: users are identified by their certificates.</summary>
internal sealed class NoTokens : TokenIssuer
{
    public override Outcome<string> Issue(string logged, string user, AuthView users) => EtcdErrors.AuthFailed;

    public override ValueTask<AuthIdentity> IdentifyAsync(string token, AuthView users) => default;
}
