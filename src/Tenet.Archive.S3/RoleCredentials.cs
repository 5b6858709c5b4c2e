using Amazon.Runtime;

namespace Tenet.Archive;

/// <summary>The temporary credentials of a role. The base class renews them in the background before they expire.</summary>
/// <remarks>
/// The SDK's own classes load their client of the token service by name, which a native program cannot do. A client that is registered with
/// <c>GlobalRuntimeDependencyRegistry</c> would serve the whole process, and is not told the credentials of a <c>source_profile</c>.
/// </remarks>
internal sealed class RoleCredentials : RefreshingAWSCredentials
{
    /// <summary>How long before their expiry the renewal begins. The backup outlasts an outage of the token service of almost this length.</summary>
    private static readonly TimeSpan RenewalLead = TimeSpan.FromMinutes(15);

    private readonly Func<Task<AssumeRoleImmutableCredentials>> _assume;

    private RoleCredentials(Func<Task<AssumeRoleImmutableCredentials>> assume)
    {
        _assume = assume;
        PreemptExpiryTime = RenewalLead;
    }

    /// <summary>Gets what to use in place of credentials that the SDK has found. They stay as they are unless they are a role's.</summary>
    public static AWSCredentials For(AWSCredentials found, TokenService tokens)
    {
        switch (found)
        {
            case AssumeRoleWithWebIdentityCredentials identity:
                return new RoleCredentials(() => tokens.AssumeAsync(identity));
            case AssumeRoleAWSCredentials role:
                AWSCredentials source = For(role.SourceCredentials, tokens);
                return new RoleCredentials(() => tokens.AssumeAsync(role, source));
            default:
                return found;
        }
    }

    protected override CredentialsRefreshState GenerateNewCredentials() => GenerateNewCredentialsAsync().GetAwaiter().GetResult();

    protected override async Task<CredentialsRefreshState> GenerateNewCredentialsAsync()
    {
        AssumeRoleImmutableCredentials fresh = await _assume().ConfigureAwait(false);
        return new CredentialsRefreshState(fresh, fresh.Expiration);
    }
}
