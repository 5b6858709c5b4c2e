using System.Net.Security;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;

namespace Tenet.Client.Calls;

/// <summary>Reads a member's HTTP pages, such as <c>/metrics</c>, over the same kind of connection as its gRPC calls.</summary>
internal static class PageClient
{
    private const int PageBytesMax = 32 << 20;

    /// <summary>Creates a client whose base address is the endpoint.</summary>
    /// <exception cref="FormatException">The endpoint is malformed.</exception>
    public static HttpClient For(Outgoing outgoing, string endpoint, SslClientAuthenticationOptions? tls, TimeSpan timeout) =>
        For(endpoint, new ChannelOptions { DialTimeout = timeout, Outgoing = outgoing, Tls = tls }, timeout);

    /// <summary>The same, with the connections of a client's channels.</summary>
    /// <exception cref="FormatException">The endpoint is malformed.</exception>
    public static HttpClient For(string endpoint, ChannelOptions options, TimeSpan timeout)
    {
        EndpointAddress address = EndpointAddress.Parse(endpoint, hasTls: options.Tls is not null);
        SslClientAuthenticationOptions tls = options.TlsFiles?.Options ?? options.Tls ?? ServerTrust.OfSystem();

        // The handler makes the handshake, because the dialer's own would ask for HTTP/2.
        Dialer dialer = new(address, options with { TlsFiles = null }, tls);
        return new HttpClient(Outgoing.HandlerOver((_, cancellation) => dialer.ConnectAsync(cancellation), tls))
        {
            BaseAddress = address.RootFor(tls),
            MaxResponseContentBufferSize = PageBytesMax,
            Timeout = timeout,
        };
    }
}
