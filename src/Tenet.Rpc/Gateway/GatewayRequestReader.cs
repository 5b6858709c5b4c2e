using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>Reads the requests of a stream. Invalid JSON ends the requests, like the end of the body. A request that is too large or shed ends the call.</summary>
internal sealed class GatewayRequestReader<T>(
    GatewayBody body, IMessageCodec<T> codec, GatewayMethod method, MethodMetrics metrics, GatewayCall call) : IRequestReader<T>
    where T : class
{
    private bool _ended;
    private EtcdError? _refusal;

    public async ValueTask<T?> ReadAsync(CancellationToken cancellation)
    {
        if (_ended)
            return null;
        try
        {
            T? message = await body.ReadAsync(codec, method, call, cancellation);
            _ended = message is null;
            if (!_ended)
                metrics.Received.Increment();
            return message;
        }
        catch (RefusalException refusal)
        {
            _ended = true;
            if (!body.IsInvalid)
            {
                _refusal = refusal.Error;
                await call.EndUnreadableAsync(refusal.Error);
            }

            return null;
        }
    }

    public void ThrowIfRefused()
    {
        if (_refusal is not null)
            throw _refusal.ToException();
    }
}
