using System.Net.Security;
using System.Net.Sockets;
using Amazon.Runtime;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Net;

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
        // The SDK fetches the credentials of a machine or a pod over connections of its own.
        if (ProcessOwner.IsTenet && !WebProxies.OfProcess.IsEmpty)
            HttpClient.DefaultProxy = WebProxies.OfProcess;
        SocketsHttpHandler sockets = new Outgoing(WebProxies.OfProcess, CreateSocket).WebHandler(Authorities());
        sockets.ConnectTimeout = limits.Silence;

        // A firewall that has forgotten an idle connection would cost a whole time limit, and the addresses of a store change.
        sockets.PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15);
        sockets.PooledConnectionLifetime = TimeSpan.FromMinutes(5);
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

    private static Socket CreateSocket(AddressFamily family)
    {
        Socket socket = Outgoing.TcpSocket(family);
        LimitUnsent(socket);
        return socket;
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
