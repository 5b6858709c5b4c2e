using Tenet.Foundation.Logging;

namespace Tenet.Server.Auth;

/// <summary>Reads <c>--auth-token</c>: a kind of tokens, and the options of that kind.</summary>
internal static class TokenOptions
{
    private const string InvalidOptions = "auth: invalid auth options";
    private const long SimpleTokenBytesMin = 1 << 20;

    /// <exception cref="MemberStartException">There is no such kind, or its options cannot be used.</exception>
    public static TokenIssuer Open(MemberOptions options, MemberEnvironment environment)
    {
        string[] parts = options.AuthToken.Split(',');
        SortedDictionary<string, string> settings = new(StringComparer.Ordinal);
        foreach (string part in parts.AsSpan(1))
        {
            string[] pair = part.Split('=');
            if (pair.Length != 2 || !settings.TryAdd(pair[0], pair[1]))
                throw Invalid(environment.Log, $"invalid token option: {part}");
        }

        switch (parts[0])
        {
            case "simple":
                environment.Log.Warn("simple token is not cryptographically signed");
                TimeSpan life = options.AuthTokenTtl > TimeSpan.Zero ? options.AuthTokenTtl : MemberOptions.DefaultAuthTokenTtl;
                return new SimpleTokens(environment.Clock, life, environment.Secrets) { BytesMax = Math.Max(MemoryPlan.Of(options).HeapBytes / 32, SimpleTokenBytesMin) };
            case "jwt":
                return new JwtTokens(JwtOptions.Read(settings, environment.Files, environment.Log), environment.Clock, environment.Log);
            case "":
                return new NoTokens();
            default:
                throw Invalid(environment.Log, $"unknown token type: {parts[0]}");
        }
    }

    /// <summary>Logs the reason and returns an exception with etcd's message.</summary>
    public static MemberStartException Invalid(ILog log, string reason)
    {
        log.Error("failed to create token provider", new LogField("error", reason));
        return new MemberStartException(InvalidOptions);
    }
}
