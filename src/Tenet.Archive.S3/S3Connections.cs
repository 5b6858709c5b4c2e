using System.Net.Security;
using Amazon.Runtime;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Net;

namespace Tenet.Archive;

/// <summary>The connections of one store, to S3 and to the token service. There are as many as there are requests at a time.</summary>
internal sealed class S3Connections : HttpClientFactory, IDisposable
{
    private readonly HttpClient _http;

    /// <exception cref="IOException"><c>AWS_CA_BUNDLE</c> names no file of certificates.</exception>
    public S3Connections(StoreLimits limits)
    {
        // The SDK fetches the credentials of a machine or a pod over connections of its own.
        if (ProcessOwner.IsTenet && !WebProxies.OfProcess.IsEmpty)
            HttpClient.DefaultProxy = WebProxies.OfProcess;
        _http = StoreConnections.Create(limits, Authorities());
    }

    /// <summary>
    /// Makes a client of the SDK use these connections and try each request once. The SDK's own retries would not follow a time limit, and
    /// draw on a quota of the process that only successes refill.
    /// </summary>
    public T Configure<T>(T settings)
        where T : ClientConfig
    {
        settings.HttpClientFactory = this;
        settings.RetryMode = RequestRetryMode.Standard;
        settings.MaxErrorRetry = 0;
        settings.MaxStaleConnectionRetries = 0;
        settings.ThrottleRetries = false;
        return settings;
    }

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => _http;

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

    public void Dispose() => _http.Dispose();

    /// <summary>The SDK applies <c>AWS_CA_BUNDLE</c> only to connections of its own.</summary>
    private static SslClientAuthenticationOptions Authorities()
    {
        string? file = Environment.GetEnvironmentVariable("AWS_CA_BUNDLE");
        try
        {
            return string.IsNullOrWhiteSpace(file) ? ServerTrust.OfSystem() : ServerTrust.OfFile(file);
        }
        catch (TrustException failure)
        {
            throw new IOException($"the file that AWS_CA_BUNDLE names cannot be read: {failure.Message}", failure);
        }
    }
}
