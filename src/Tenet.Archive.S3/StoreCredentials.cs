using Amazon.Runtime;
using Amazon.Runtime.Identity;

namespace Tenet.Archive;

/// <summary>The credentials that the SDK finds, with roles assumed by <see cref="RoleCredentials"/>. Requests that need them at the same time share one fetch.</summary>
/// <param name="find">The SDK's search. It keeps its result until the variables or the files change.</param>
/// <param name="tokens">Where roles are assumed.</param>
internal sealed class StoreCredentials(Func<Task<AWSCredentials>> find, TokenService tokens) : IIdentityResolverConfiguration, IIdentityResolver
{
    private volatile Fetch? _fetch;
    private volatile Source? _source;
    private volatile ImmutableCredentials? _last;

    /// <summary>True while a fetch is under way that has taken long.</summary>
    public bool IsLate => _fetch is { Result.IsCompleted: false } fetch && Environment.TickCount64 - fetch.Start > tokens.Limits.Silence.TotalMilliseconds / 2;

    /// <summary>
    /// Makes credentials that do not change. The SDK's signer asks for the token and for the key one after the other, and blocks while it does. A renewal
    /// between the two would spoil the signature.
    /// </summary>
    public static AWSCredentials Fixed(ImmutableCredentials now) =>
        now.UseToken ? new SessionAWSCredentials(now.AccessKey, now.SecretKey, now.Token) : new BasicAWSCredentials(now.AccessKey, now.SecretKey);

    public IIdentityResolver GetIdentityResolver<T>()
        where T : BaseIdentity => this;

    public BaseIdentity ResolveIdentity(IClientConfig clientConfig) => ResolveIdentityAsync(clientConfig).GetAwaiter().GetResult();

    // Two threads may both begin a fetch, which does no harm. What must not happen is a growing queue before a source that hangs.
    public Task<BaseIdentity> ResolveIdentityAsync(IClientConfig clientConfig, CancellationToken cancellationToken = default) =>
        (_fetch is { Result.IsCompleted: false } running ? running : _fetch = new Fetch(Task.Run(FetchAsync, CancellationToken.None), Environment.TickCount64))
            .Result.WaitAsync(cancellationToken);

    /// <summary>Makes the next request fetch temporary credentials again, whatever expiry time they state.</summary>
    public void Forget() => (_source?.Used as RefreshingAWSCredentials)?.ClearCredentials();

    /// <summary>Takes the secrets out of a message: a server may quote a request in its refusal.</summary>
    public string Hide(string message) => WebFailures.Hide(message, _last?.SecretKey, _last?.Token, tokens.LastIdentityToken);

    private static bool UsesSso(AWSCredentials? found) => found is SSOAWSCredentials || (found is AssumeRoleAWSCredentials role && UsesSso(role.SourceCredentials));

    private async Task<BaseIdentity> FetchAsync()
    {
        AWSCredentials? found = null;
        try
        {
            found = await find().ConfigureAwait(false);
            Source source = _source is { } known && known.Found == found ? known : _source = new Source(found, RoleCredentials.For(found, tokens));
            return Fixed(_last = await source.Used.GetCredentialsAsync().ConfigureAwait(false));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw found switch
            {
                // Without a session the SDK passes over such a profile, and only its message tells.
                _ when UsesSso(found) || (found is null && failure.Message.Contains("is an SSO profile", StringComparison.Ordinal)) => new CredentialsException(
                    "the profile uses SSO (IAM Identity Center), which is not built in. Use a profile with "
                    + "credential_process = aws configure export-credentials --profile NAME --format process", null),
                null => new CredentialsException("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give the machine or the pod a role. The search ended with", failure),
                AssumeRoleAWSCredentials role => new CredentialsException($"the role {role.RoleArn} cannot be assumed", failure),
                AssumeRoleWithWebIdentityCredentials role => new CredentialsException($"the role {role.RoleArn} cannot be assumed with the token in {role.WebIdentityTokenFile}", failure),
                _ => new CredentialsException("their source has failed", failure),
            };
        }
    }

    private sealed record Fetch(Task<BaseIdentity> Result, long Start);

    private sealed record Source(AWSCredentials Found, AWSCredentials Used);
}
