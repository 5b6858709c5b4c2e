using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Http2;

/// <summary>Answers requests.</summary>
internal interface IHttp2Application
{
    /// <summary>True if the request must follow all of <see cref="HttpRules"/>. gRPC calls need not, as in etcd.</summary>
    bool IsPage(RequestHead head);

    /// <summary>
    /// Starts to handle a request, whose body may have arrived already. Called on the thread that reads the connection, so slow work must move to
    /// another thread. The application must call <see cref="Http2Stream.Release"/> at the end, now or later.
    /// </summary>
    void Begin(Http2Stream stream);

    /// <summary>Gets the end of a request that the server cuts off: its last header block, or else the code of a reset. Holds the connection's lock.</summary>
    (ResponseField[]? Fields, Http2Error Reset) EndOf(Http2Stream stream, EtcdError reason);
}
