using System.Net.Security;
using Tenet.Client.Calls;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;

namespace Tenet.Ctl.Connection;

/// <summary>Reads a member's HTTP pages, such as <c>/metrics</c>, over the same kind of connection as its gRPC calls.</summary>
internal static class PageClient
{
    private const int PageBytesMax = 32 << 20;

    /// <summary>Creates a client whose base address is the endpoint.</summary>
    /// <exception cref="FormatException">The endpoint is malformed.</exception>
    public static HttpClient For(Outgoing outgoing, string endpoint, SslClientAuthenticationOptions? tls, TimeSpan timeout)
    {
        EndpointAddress address = EndpointAddress.Parse(endpoint, hasTls: tls is not null);
        tls ??= ServerTrust.OfSystem();
        Dialer dialer = new(address, new ChannelOptions { DialTimeout = timeout, Outgoing = outgoing }, tls);
        return new HttpClient(Outgoing.HandlerOver((_, cancellation) => dialer.ConnectAsync(cancellation), tls))
        {
            BaseAddress = address.RootFor(tls),
            MaxResponseContentBufferSize = PageBytesMax,
            Timeout = timeout,
        };
    }
}
