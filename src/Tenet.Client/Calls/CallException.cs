using Tenet.Protocol.Errors;

namespace Tenet.Client.Calls;

/// <summary>
/// A call ended with a status other than OK. <see cref="Exception.Message"/> is the server's text, unchanged, because clients of etcd
/// recognise errors by it. A client throws derived types for the failures that programs handle, such as <see cref="UnavailableException"/>
/// and <see cref="OutcomeUnknownException"/>.
/// </summary>
public class CallException(StatusCode code, string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The gRPC status code. UNAVAILABLE also means that an endpoint could not be reached.</summary>
    public StatusCode Code { get; } = code;

    /// <summary>True if the request certainly did not reach a server, so that it is safe to repeat.</summary>
    public bool NeverSent { get; init; }

    /// <summary>What the text says. The client decides by this and by the code, never by the text itself.</summary>
    internal Reason Reason => Reasons.Of(Code, Message);

    /// <summary>Why no connection could be opened; null if that is not the failure. See <see cref="ConnectionFault.Of"/>.</summary>
    internal ConnectionFault? Fault { get; init; }

    /// <summary>True if the client has refused a response for its size.</summary>
    internal bool IsTooLarge { get; init; }

    /// <summary>True if this process has disposed the channel. A proxy that stops sends the same text.</summary>
    internal bool IsDisposal { get; init; }
}
