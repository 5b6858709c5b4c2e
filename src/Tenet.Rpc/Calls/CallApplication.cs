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

    public ResponseField[]? FieldsOf(Http2Stream stream, EtcdError reason)
    {
        if (IsPage(stream.Head))
            return null;
        return stream.HasHeaders ? GrpcCall.StatusOf(reason) : [ResponseField.CallContentType, .. GrpcCall.StatusOf(reason)];
    }

    public bool IsPage(RequestHead head) => pages is not null && !pages.LeavesToGrpc(head.Find("content-type"));
}
