using Tenet.Protocol.Errors;

namespace Tenet.Protocol.Calls;

/// <summary>What a transport asks before it reads a message of a call. Both methods look only at the headers and the certificate, and never wait.</summary>
internal interface IRoute
{
    /// <summary>Every caller may send so much to every method, so a transport need not ask for a smaller message.</summary>
    const int BodyBytesMin = 16 * 1024;

    /// <summary>The largest message that this caller may send; <see cref="int.MaxValue"/> if only the transport's limit applies.</summary>
    int BodyBytesMax(CallContext context);

    /// <summary>Gives the refusal for a larger message, and records it. Call it once for a message.</summary>
    EtcdError TooLarge(CallContext context);
}
