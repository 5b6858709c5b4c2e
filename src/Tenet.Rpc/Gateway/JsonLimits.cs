using Tenet.Json;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Gateway;

/// <summary>How long one message and its JSON text may be: for anybody, and for this caller of this method.</summary>
/// <param name="messageBytesMax">The transport's limit.</param>
/// <param name="route">The method's limits; null if it has none.</param>
/// <param name="call">The call.</param>
internal sealed class JsonLimits(int messageBytesMax, IRoute? route, CallContext call)
{
    /// <summary>A message beyond the transport's limit is counted up to this multiple of it, so that the refusal can name its size.</summary>
    private const long CountedFactor = 2;

    private int? _routeBytesMax;

    /// <summary>Checks the sizes that are known so far.</summary>
    /// <exception cref="RefusalException">Nothing more should be read.</exception>
    public void Check(long textBytes, long messageBytes)
    {
        if (textBytes > JsonMessageReader.TextBytesPerByte * messageBytesMax)
            throw GatewayRefusals.MessageTooLarge(JsonMessageReader.TextBytesPerByte * messageBytesMax).ToException();
        if (!RouteAllows(Math.Max(messageBytes, textBytes / JsonMessageReader.TextBytesPerByte)))
            throw route!.TooLarge(call).ToException();
        if (messageBytes > CountedFactor * messageBytesMax)
            throw TooLarge(messageBytes);
    }

    /// <summary>The refusal for a message beyond the transport's limit.</summary>
    public RefusalException TooLarge(long messageBytes) => Refusals.MessageTooLarge((uint)Math.Min(messageBytes, uint.MaxValue), messageBytesMax).ToException();

    private bool RouteAllows(long bytes)
    {
        if (route is null || bytes <= IRoute.BodyBytesMin)
            return true;
        _routeBytesMax ??= route.BodyBytesMax(call);
        return bytes <= _routeBytesMax || _routeBytesMax >= messageBytesMax;
    }
}
