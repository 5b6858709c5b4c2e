namespace Tenet.Protocol.Http2;

/// <summary>How a full member recognizes <c>tenetctl</c> before the TLS handshake (docs/operations/overload.md).</summary>
internal static class OperatorProtocol
{
    /// <summary>An ALPN name that is offered after <c>h2</c>. No server selects it, and servers ignore names that they do not know (RFC 7301, 3.2).</summary>
    public const string Name = "tenetctl";
}
