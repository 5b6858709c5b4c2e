using System.Diagnostics;
using Tenet.Protocol.Calls;

namespace Tenet.Rpc.Calls;

/// <summary>
/// Creates the tracing span of a call, as a child of the caller's span if the <c>traceparent</c> header names one. Its child span <c>send</c> lasts
/// from when the response is ready until its last byte.
/// </summary>
internal static class CallSpans
{
    private static readonly ActivitySource Source = new("Tenet.Rpc");

    /// <summary>True if the activity source has a listener.</summary>
    public static bool AreHeard => Source.HasListeners();

    /// <summary>Starts the span of a call. It is the current span until it is disposed.</summary>
    public static Activity? Begin(CallContext call)
    {
        ActivityContext parent = default;
        if (call.RequestHeader("traceparent") is { } header)
            ActivityContext.TryParse(header, call.RequestHeader("tracestate"), isRemote: true, out parent);
        // Kestrel has its own span around each request. That span is not exported, so it must not become the parent.
        Activity.Current = null;
        string name = call.Method.TrimStart('/');
        Activity? span = Source.StartActivity(name, ActivityKind.Server, parent);
        if (span is not { IsAllDataRequested: true })
            return span;
        int slash = name.IndexOf('/', StringComparison.Ordinal);
        span.SetTag("rpc.system", "grpc");
        span.SetTag("rpc.service", slash < 0 ? name : name[..slash]);
        span.SetTag("rpc.method", slash < 0 ? "" : name[(slash + 1)..]);
        span.SetTag("client.address", call.Peer);
        return span;
    }

    /// <summary>Ends the span with the status of the call.</summary>
    public static void End(Activity span, int status, string? problem, DateTime? answeredAt)
    {
        if (answeredAt is { } from)
            Source.StartActivity("send", ActivityKind.Internal, span.Context, null, null, from)?.Dispose();
        span.SetTag("rpc.grpc.status_code", status);
        if (problem is not null)
            span.SetStatus(ActivityStatusCode.Error, problem);
    }
}
