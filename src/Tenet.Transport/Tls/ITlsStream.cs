using System.Net.Security;

namespace Tenet.Transport.Tls;

/// <summary>One side of a TLS connection.</summary>
internal interface ITlsStream : IAsyncDisposable
{
    /// <summary>The decrypted data.</summary>
    Stream Stream { get; }

    /// <summary>The server's name as the client has sent it; empty if there is none.</summary>
    string TargetHostName { get; }

    SslApplicationProtocol NegotiatedApplicationProtocol { get; }

    /// <summary>Called when the stream is disposed.</summary>
    Action? Closed { get; set; }

    bool IsClosed { get; }

    /// <summary>Tells the other side that no more data follows.</summary>
    Task ShutdownAsync();
}
