using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.SharedInterfaces;
using Amazon.SecurityToken;

namespace Tenet.Archive;

/// <summary>Assumes roles at Amazon's Security Token Service. It tries once: the request that needs the credentials is repeated.</summary>
/// <param name="connections">The connections of the store.</param>
/// <param name="limits">Its time limits.</param>
/// <param name="endpoint">The address of the service; null for what the SDK's settings say, such as <c>AWS_ENDPOINT_URL_STS</c>.</param>
internal sealed class TokenService(S3Connections connections, StoreLimits limits, Uri? endpoint)
{
    public StoreLimits Limits => limits;

    /// <summary>The web identity that was sent last, to keep it out of messages.</summary>
    public string? LastIdentityToken { get; private set; }

    public async Task<AssumeRoleImmutableCredentials> AssumeAsync(AssumeRoleWithWebIdentityCredentials role)
    {
        // Read each time, because Kubernetes replaces the file.
        string token = LastIdentityToken = (await File.ReadAllTextAsync(role.WebIdentityTokenFile).ConfigureAwait(false)).Trim();
        return await CallAsync(
            new AnonymousAWSCredentials(),
            client => client.CredentialsFromAssumeRoleWithWebIdentityAuthenticationAsync(token, role.RoleArn, role.RoleSessionName, null)).ConfigureAwait(false);
    }

    public async Task<AssumeRoleImmutableCredentials> AssumeAsync(AssumeRoleAWSCredentials role, AWSCredentials source) =>
        await CallAsync(
            StoreCredentials.Fixed(await source.GetCredentialsAsync().ConfigureAwait(false)),
            client => client.CredentialsFromAssumeRoleAuthenticationAsync(role.RoleArn, role.RoleSessionName, role.Options)).ConfigureAwait(false);

    private async Task<AssumeRoleImmutableCredentials> CallAsync(AWSCredentials caller, Func<ICoreAmazonSTS, Task<AssumeRoleImmutableCredentials>> call)
    {
        AmazonSecurityTokenServiceConfig settings = connections.Configure(new AmazonSecurityTokenServiceConfig());
        RegionEndpoint region = FallbackRegionFactory.GetRegionEndpoint() ?? RegionEndpoint.USEast1;

        // An address from the settings is assigned too. Otherwise the SDK would forget it when it looks up the region.
        if ((endpoint?.ToString() ?? settings.ServiceURL) is { } address)
            (settings.ServiceURL, settings.AuthenticationRegion) = (address, region.SystemName);
        else
            settings.RegionEndpoint = region;
        using AmazonSecurityTokenServiceClient client = new(caller, settings);

        // No caller's token: others may be waiting for the same credentials.
        return await Attempt.RunAsync(_ => call(client), limits.TokenServiceSilence, streams: false, CancellationToken.None).ConfigureAwait(false);
    }
}
