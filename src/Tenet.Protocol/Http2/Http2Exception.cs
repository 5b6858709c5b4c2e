namespace Tenet.Protocol.Http2;

/// <summary>The caller has violated the protocol. The connection ends with a GOAWAY.</summary>
internal sealed class Http2Exception(Http2Error error, string message) : Exception(message)
{
    public Http2Error Error { get; } = error;
}
