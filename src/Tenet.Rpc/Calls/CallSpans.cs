using System.Diagnostics;
using Tenet.Foundation.Guests;
using Tenet.Protocol.Calls;

namespace Tenet.Rpc.Calls;

/// <summary>
/// Creates the tracing span of a call, as a child of the caller's span if the <c>traceparent</c> header names one. Its child span <c>send</c> lasts
/// from when the response is ready until its last byte.
/// </summary>
internal static class CallSpans
{
    private static readonly SpanSource Source = new("Tenet.Rpc");

    /// <summary>True if the activity source has a listener.</summary>
    public static bool AreHeard => Source.IsHeard;

    /// <summary>Starts the span of a call. It is the current span for the rest of the calling async method.</summary>
    public static TraceSpan Begin(CallContext call)
    {
        ActivityContext parent = default;
        if (call.RequestHeader("traceparent") is { } header)
            ActivityContext.TryParse(header, call.RequestHeader("tracestate"), isRemote: true, out parent);
        string peer = call.Peer;
        return TraceSpan.Current = TraceSpan.OfCall(Source, call.Method.TrimStart('/'), parent, span => Describe(span, peer));
    }

    /// <summary>Ends the span with the status of the call.</summary>
    public static void End(TraceSpan span, int status, string? problem, DateTime? answeredAt)
    {
        if (answeredAt is { } from)
            span.Child(Source, "send", from).Dispose();
        span.End(ended =>
        {
            ended.SetTag("rpc.grpc.status_code", status);
            if (problem is not null)
                ended.SetStatus(ActivityStatusCode.Error, problem);
        });
    }

    private static void Describe(Activity span, string peer)
    {
        string name = span.OperationName;
        int slash = name.IndexOf('/', StringComparison.Ordinal);
        span.SetTag("rpc.system", "grpc");
        span.SetTag("rpc.service", slash < 0 ? name : name[..slash]);
        span.SetTag("rpc.method", slash < 0 ? "" : name[(slash + 1)..]);
        span.SetTag("client.address", peer);
    }
}
