using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Calls;

/// <summary>The base class for server streams and duplex streams: starts, ends and counts their calls.</summary>
internal abstract class StreamHandler(MethodMetrics metrics) : CallHandler(metrics)
{
    public sealed override async ValueTask RunAsync(GrpcCall call)
    {
        long started = Metrics.Start();
        EtcdError? error;
        try
        {
            await HandleAsync(call);
            // A malformed message ends the call with its own status, even if the handler treated it as the end of the stream.
            error = call.ReadRefusal;
        }
        catch (Exception failure)
        {
            error = call.Judge(failure);
        }

        call.SendHeldBack();
        Metrics.Handled(error?.Code ?? StatusCode.Ok, started);
        if (error is null)
            call.Succeed();
        else
            call.Fail(error);
    }

    protected abstract Task HandleAsync(GrpcCall call);
}
