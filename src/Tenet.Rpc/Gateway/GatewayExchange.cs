using System.Net;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>One gateway request, over HTTP or a WebSocket.</summary>
internal sealed record GatewayExchange(
    GatewayMetadata Metadata,
    GatewayBody Body,
    GatewayReply Reply,
    IPEndPoint? Caller,
    CallServices Services,
    GatewayAccount Account,
    CancellationToken Aborted)
{
    /// <summary>Creates the call for this request.</summary>
    public GatewayCall Open(string method, bool endless)
    {
        GatewayCall call = new(method, Caller?.ToString() ?? "@", Metadata, Account, endless, Aborted, Services.Stopping);
        if (CallSpans.AreHeard)
            call.Span = CallSpans.Begin(call);
        return call;
    }

    /// <summary>Turns what a handler threw into a status.</summary>
    public EtcdError Judge(Exception failure, GatewayCall call)
    {
        EtcdError error = WhatOf(failure, call, Services.Log);
        call.Failure = error;
        return error;
    }

    public static EtcdError WhatOf(Exception failure, GatewayCall call, ILog log) => CauseOf(failure, call, log).After(call.Account.Effect);

    private static EtcdError CauseOf(Exception failure, GatewayCall call, ILog log)
    {
        if (call.Account.ShedReason is { } shed && failure is RefusalException or OperationCanceledException or IOException)
            return shed;
        switch (failure)
        {
            case CallRefusedException refused:
                return refused.Error;
            case RefusalException or OperationCanceledException or IOException when call.Cancellation.IsCancellationRequested:
                return call.WhyCanceled();
            case RefusalException refusal:
                return refusal.Error;
            case OperationCanceledException:
                return Refusals.Canceled;
            case OutOfMemoryException:
                return Refusals.NoMemory;
            default:
                log.Error("a call failed", new LogField("method", call.Method), new LogField("error", failure));
                return Refusals.HandlerFailed;
        }
    }
}
