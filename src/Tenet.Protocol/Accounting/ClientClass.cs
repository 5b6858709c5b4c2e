namespace Tenet.Protocol.Accounting;

/// <summary>
/// What a server can tell about a client before the TLS handshake. Each class has its own reserve and its own queue of handshakes, so a crowd
/// delays only its own class. A client can feign a class, which gives it no permission.
/// </summary>
internal enum ClientClass
{
    /// <summary>A gRPC client that is in no other class.</summary>
    Grpc,

    /// <summary>A gRPC client whose address was turned away before.</summary>
    Redialing,

    /// <summary>A gRPC client on the server's machine, or at an address that has made a gRPC health check.</summary>
    Probe,

    /// <summary>A client that speaks HTTP/1.1, as health checks and browsers do and gRPC libraries do not.</summary>
    Http,

    /// <summary>Any client of a metrics URL.</summary>
    Metrics,

    /// <summary><c>tenetctl</c> over TLS.</summary>
    Operator,
}
