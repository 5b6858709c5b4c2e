using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Tenet.Foundation.Hashes;
using Tenet.Foundation.Logging;
using Tenet.Server.Errors;
using Tenet.Server.Telemetry;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Auth;

/// <summary>
/// Signed tokens that hold the user, the auth revision of the login, and the expiry time. Members share keys, not state. Any change of users or roles
/// makes all tokens outdated for keys, as in etcd. For other calls a token lasts until its user is deleted or gets another password.
/// </summary>
internal sealed class JwtTokens : TokenIssuer
{
    /// <summary>Names the password of the login. etcd ignores this claim, and does not write it.</summary>
    private const string LoginClaim = "tenet_login";

    private readonly JsonWebTokenHandler _handler = new() { SetDefaultTimesOnTokenCreation = false };
    private readonly TokenValidationParameters _rules;
    private readonly SigningCredentials? _signer;
    private readonly TimeSpan _life;
    private readonly TimeProvider _clock;
    private readonly ILog _log;

    public JwtTokens(JwtOptions options, TimeProvider clock, ILog log)
    {
        _clock = clock;
        _log = log;
        _life = options.Life;
        _signer = options.CanSign ? new SigningCredentials(options.Key, options.Method) : null;
        _rules = new TokenValidationParameters
        {
            // If the token could choose the algorithm, an attacker could choose one that proves nothing.
            ValidAlgorithms = [options.Method],
            IssuerSigningKey = options.Key,
            RequireSignedTokens = true,
            ValidateIssuer = false,
            ValidateAudience = false,
            RequireExpirationTime = false,
            LifetimeValidator = (notBefore, expires, _, _) => IsAlive(notBefore, expires),
        };
    }

    public override Outcome<string> Issue(string logged, string user, AuthView users)
    {
        if (_signer is null)
            return MemberErrors.VerifyOnlyKey;
        long expires = (_clock.GetUtcNow() + _life).ToUnixTimeSeconds();
        using MemoryStream payload = new();
        using (Utf8JsonWriter json = new(payload))
        {
            json.WriteStartObject();
            json.WriteNumber("exp", expires);
            json.WriteNumber("revision", users.Revision);
            json.WriteString("username", user);
            json.WriteString(LoginClaim, LoginOf(users, user));
            json.WriteEndObject();
        }

        string token = _handler.CreateToken(System.Text.Encoding.UTF8.GetString(payload.GetBuffer(), 0, (int)payload.Length), _signer);
        if (_log.IsEnabled(LogLevel.Debug))
            _log.Debug("created/assigned a new JWT token", new("user-name", user), new("revision", users.Revision), new("token-fingerprint", AuthLines.Fingerprint(token)));
        return token;
    }

    public override async ValueTask<AuthIdentity> IdentifyAsync(string token, AuthView users)
    {
        TokenValidationResult result = await _handler.ValidateTokenAsync(token, _rules);
        if (!result.IsValid)
        {
            // The exception may quote the token.
            _log.Warn("failed to parse a JWT token", new LogField("error", result.Exception?.GetType().Name ?? "invalid"));
            return default;
        }

        try
        {
            return Read(((JsonWebToken)result.SecurityToken).EncodedPayload, users);
        }
        catch (JsonException malformed)
        {
            // The handler lets empty claims pass, and text after them.
            _log.Warn("failed to parse a JWT token", new LogField("error", malformed.GetType().Name));
            return default;
        }
    }

    /// <summary>A hash of the stored password hash. That has a random salt, so this tells nothing about the password.</summary>
    private static string LoginOf(AuthView users, string user) =>
        users.FindUser(user) is { } found ? Convert.ToHexStringLower(Sha256.Of(found.Password.Span).AsSpan(0, 8)) : "";

    /// <summary>
    /// The claim holds across restarts and restores. A token without it is judged by its revision. That is refused if it is older than the member's start,
    /// because the member knows only the changes of passwords since then.
    /// </summary>
    private static bool IsWithdrawn(string user, ulong revision, JsonElement claims, AuthView users)
    {
        if (!claims.TryGetProperty(LoginClaim, out JsonElement login) || login.ValueKind != JsonValueKind.String)
            return !users.HasPasswordOf(user, revision);
        return users.FindUser(user) is null || !login.ValueEquals(LoginOf(users, user));
    }

    private AuthIdentity Read(string payload, AuthView users)
    {
        using JsonDocument claims = JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(payload));
        if (!claims.RootElement.TryGetProperty("username", out JsonElement user) || user.ValueKind != JsonValueKind.String)
        {
            _log.Warn("failed to obtain user claims from jwt token");
            return default;
        }

        if (!claims.RootElement.TryGetProperty("revision", out JsonElement revision) || revision.ValueKind != JsonValueKind.Number)
        {
            _log.Warn("failed to obtain revision claims from jwt token");
            return default;
        }

        AuthIdentity who = new(user.GetString(), (ulong)revision.GetDouble());
        return who with { IsWithdrawn = !who.IsNobody && IsWithdrawn(who.User!, who.Revision, claims.RootElement, users) };
    }

    private bool IsAlive(DateTime? notBefore, DateTime? expires)
    {
        DateTime now = _clock.GetUtcNow().UtcDateTime;
        return (expires is null || now < expires) && (notBefore is null || now >= notBefore);
    }
}
