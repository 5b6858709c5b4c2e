using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;

namespace Tenet.Archive;

/// <summary>The connections of one store, to S3 and to the token service. There are as many as there are requests at a time.</summary>
internal sealed class S3Connections : HttpClientFactory, IDisposable
{
    // Constants of the operating systems, which have no names in .NET.
    private const int TcpLevel = 6;
    private const int LinuxNotSentLowWater = 25;
    private const int MacNotSentLowWater = 0x201;

    private const int UnsentBytesMax = 64 << 10;

    private readonly HttpClient _http;

    /// <exception cref="IOException"><c>AWS_CA_BUNDLE</c> names no file of certificates.</exception>
    public S3Connections(S3Limits limits)
    {
        SocketsHttpHandler sockets = new()
        {
            SslOptions = { CertificateChainPolicy = Authorities() },
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectCallback = ConnectAsync,
            ConnectTimeout = limits.Silence,

            // A firewall that has forgotten an idle connection would cost a whole time limit, and the addresses of a store change.
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15),
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        };
        _http = new HttpClient(new ProgressHandler(sockets, limits)) { Timeout = Timeout.InfiniteTimeSpan };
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
    private static X509ChainPolicy? Authorities()
    {
        string? file = Environment.GetEnvironmentVariable("AWS_CA_BUNDLE");
        if (string.IsNullOrWhiteSpace(file))
            return null;
        X509ChainPolicy policy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        try
        {
            policy.CustomTrustStore.ImportFromPemFile(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new IOException($"the file that AWS_CA_BUNDLE names cannot be read: {failure.Message}", failure);
        }

        return policy.CustomTrustStore.Count > 0 ? policy : throw new IOException($"{file}, which AWS_CA_BUNDLE names, has no certificate in PEM format");
    }

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellation).ConfigureAwait(false);
            LimitUnsent(socket);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// The system would take megabytes at once and then none for a long time, so a slow upload would seem to stand still. Unlike a small send
    /// buffer, this does not limit the bytes in flight.
    /// </summary>
    private static void LimitUnsent(Socket socket)
    {
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsMacOS())
            return;
        try
        {
            socket.SetRawSocketOption(TcpLevel, OperatingSystem.IsLinux() ? LinuxNotSentLowWater : MacNotSentLowWater, BitConverter.GetBytes(UnsentBytesMax));
        }
        catch (SocketException)
        {
            // Some sandboxes lack the option.
            socket.SendBufferSize = 4 * UnsentBytesMax;
        }
    }
}
