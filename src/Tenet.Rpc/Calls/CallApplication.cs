using Tenet.Protocol.Errors;
using Tenet.Rpc.Http;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Calls;

/// <summary>Handles HTTP/2 requests: gRPC calls, and with TLS also pages, because browsers and scrapers negotiate HTTP/2 there.</summary>
/// <param name="services">The objects that all calls share.</param>
/// <param name="pages">The pages; null where there are only calls.</param>
internal sealed class CallApplication(CallServices services, PageTable? pages) : IHttp2Application
{
    public void Begin(Http2Stream stream)
    {
        if (IsPage(stream.Head))
            PageExchange.Begin(stream, pages!, services.Log);
        else
            ((GrpcCall)(stream.State ??= new GrpcCall(stream, services))).Begin();
    }

    public (ResponseField[]? Fields, Http2Error Reset) EndOf(Http2Stream stream, EtcdError reason)
    {
        if (IsPage(stream.Head))
            return (null, Http2Error.EnhanceYourCalm);

        // Clients ignore the status of trailers inside a message, and report "unexpected EOF".
        if (stream.IsInMessage)
            return (null, ResetFor(reason.Code, stream.Account.IsRepeatable));
        return (stream.HasHeaders ? GrpcCall.StatusOf(reason) : [ResponseField.CallContentType, .. GrpcCall.StatusOf(reason)], Http2Error.None);
    }

    public bool IsPage(RequestHead head) => pages is not null && !pages.LeavesToGrpc(head.Find("content-type"));

    /// <summary>Gets the reset that gRPC clients turn into this status, or into the nearest one that is safe.</summary>
    private static Http2Error ResetFor(StatusCode status, bool isRepeatable) => status switch
    {
        StatusCode.DeadlineExceeded or StatusCode.Cancelled => Http2Error.Cancel,

        // A write whose answer has begun was carried out. The codes below would say that it was refused, and gRPC itself repeats a refused stream.
        _ when !isRepeatable => Http2Error.Internal,
        StatusCode.Unavailable => Http2Error.RefusedStream,
        StatusCode.ResourceExhausted => Http2Error.EnhanceYourCalm,
        StatusCode.PermissionDenied => Http2Error.InadequateSecurity,
        _ => Http2Error.Internal,
    };
}
