using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Rpc.Http;
using Tenet.Transport.InProcess;
using Tenet.Transport.Tls;

namespace Tenet.Rpc;

/// <summary>One address to listen on, and what is served there.</summary>
/// <param name="Url">
/// <c>http://IP:PORT</c> (port 0 takes a free one; <c>localhost</c> means 127.0.0.1) or <c>unix://PATH</c>; <c>https</c> and <c>unixs</c> for TLS.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RpcListener(string Url)
{
    /// <summary>Does the TLS handshakes if <see cref="Url"/> uses TLS.</summary>
    public TlsServer? Tls { get; init; }

    /// <summary>The kind of callers. Clients are the first that are turned away if file descriptors run out.</summary>
    public ListenerKind Kind { get; init; } = ListenerKind.Clients;

    /// <inheritdoc cref="Kind"/>
    [Obsolete("Use Kind.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TlsDoor Callers { get => (TlsDoor)Kind; init => Kind = (ListenerKind)value; }

    /// <summary>The in-process network of the address; null for the machine's network.</summary>
    public InProcessHost? Host { get; init; }

    /// <summary>Whether connections without TLS are served on the same address as well.</summary>
    public bool PlainToo { get; init; }

    /// <summary>Decides about each connection before a request of it is read; null admits all.</summary>
    internal Func<ConnectionContext, bool>? Admits { get; init; }

    /// <summary>Whether gRPC calls are answered here.</summary>
    public bool Grpc { get; init; } = true;

    /// <summary>True to close a TLS connection that offers only HTTP/2 before its handshake. A gRPC client then goes to another address.</summary>
    internal bool TurnsAwayGrpc { get; init; }

    /// <summary>Whether the calls are answered as JSON below <c>/v3/</c> as well, and described at <c>/openapi.json</c>.</summary>
    public bool Gateway { get; init; }

    /// <summary>The HTTP/1.1 pages of this address; with none and no gateway, HTTP/1.1 connections are closed.</summary>
    public IReadOnlyList<HttpEndpoint> Endpoints { get; init; } = [];

    /// <summary>The checks of host and origin, and the CORS headers of the pages; null for none.</summary>
    public HttpAccess? Access { get; init; }

    /// <summary>Gets each request and its path before the pages and the gateway, and answers it or returns null.</summary>
    public Func<IFeatureCollection, string, ValueTask<EndpointReply?>>? Console { get; init; }
}
