namespace Tenet.Interop.Tests.Transports;

/// <summary>How bytes get to a server.</summary>
public enum Transport
{
    Plain,
    Tls,
    ClientCertificates,
    UnixSocket,
    UnixSocketWithTls,
}

/// <summary>An address that serves routes.</summary>
public enum Listener
{
    /// <summary>The member's <c>--listen-client-urls</c>.</summary>
    Clients,

    /// <summary>The member's <c>--listen-metrics-urls</c>.</summary>
    Metrics,

    /// <summary>The member's <c>--listen-peer-urls</c>.</summary>
    Peers,

    /// <summary><c>tenet grpc-proxy</c>, with the same transport on both sides. It listens only on TCP.</summary>
    GrpcProxy,

    /// <summary><c>tenet gateway</c>, which forwards TCP connections to the member.</summary>
    Gateway,

    /// <summary><c>tenetctl console</c>, which serves plain HTTP/1.1 and calls the member over the transport.</summary>
    ToolConsole,
}

/// <summary>How a request's body is sent.</summary>
internal enum Body
{
    /// <summary>Small, and together with the headers.</summary>
    Prompt,

    /// <summary>In two halves, each after a pause.</summary>
    Late,

    /// <summary>With a value of a megabyte, which spans many TLS records and flow-control windows.</summary>
    Large,
}
