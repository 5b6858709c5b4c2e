using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;

namespace Tenet.Rpc;

/// <summary>The refusals of the transport itself, with grpc-go's texts (captured; docs/spec/api.md, 1 and 3.1).</summary>
internal static class Refusals
{
    /// <summary>A unary call ended without a request. Send exactly one message.</summary>
    public static EtcdError NoMessage { get; } = new(StatusCode.Unknown, "EOF");

    /// <summary>A unary call ended inside its message. Check the length prefix, and any proxy in between.</summary>
    public static EtcdError CutMessage { get; } = new(StatusCode.Unknown, "unexpected EOF");

    /// <summary>A stream ended inside a message. Check the length prefix, and any proxy in between.</summary>
    public static EtcdError CutStreamMessage { get; } = new(StatusCode.Internal, "unexpected EOF");

    /// <summary>A call with a stream of responses ended without a request. Send exactly one message.</summary>
    public static EtcdError NoStreamMessage { get; } =
        new(StatusCode.Internal, "cardinality violation: received no request message from non-client-streaming RPC");

    /// <summary>A message is marked as compressed, but the call names no compression. Send <c>grpc-encoding: gzip</c>, or clear the flag.</summary>
    public static EtcdError CompressedWithoutEncoding { get; } =
        new(StatusCode.Internal, "grpc: compressed flag set with identity or empty encoding");

    /// <summary>A compressed message is not valid gzip. Check the client's compressor, or turn it off.</summary>
    public static EtcdError BrokenCompression { get; } = new(StatusCode.Internal, "grpc: failed to decompress the message: unexpected EOF");

    /// <summary>The call's <c>grpc-timeout</c> has passed. A write may still be applied. Allow more time, or check the cluster's health.</summary>
    public static EtcdError DeadlineExceeded { get; } = new(StatusCode.DeadlineExceeded, "context deadline exceeded");

    /// <summary>The client cancelled the call or closed its connection. A write may still be applied.</summary>
    public static EtcdError Canceled { get; } = new(StatusCode.Cancelled, "context canceled");

    /// <summary>The server met a failure that it did not expect. A write may still be applied. Report it with the line from the log.</summary>
    public static EtcdError HandlerFailed { get; } = new(StatusCode.Unknown, "internal error, see the member's log");

    /// <summary>The request is no valid protobuf message of the method's type. Generate the client from etcd's <c>.proto</c> files.</summary>
    public static EtcdError Undecodable { get; } =
        new(StatusCode.Internal, "grpc: error unmarshalling request: proto: cannot parse invalid wire-format data");

    /// <summary>A message on a stream is no valid protobuf message of the method's type. Generate the client from etcd's <c>.proto</c> files.</summary>
    public static EtcdError UndecodableOnStream { get; } =
        new(StatusCode.Internal, "grpc: failed to unmarshal the received message: proto: cannot parse invalid wire-format data");

    /// <summary>The message is too long to be read. Send less at once, or raise <c>--max-request-bytes</c>.</summary>
    public static EtcdError MessageTooLarge(uint length, int bytesMax) =>
        new(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({length} vs. {bytesMax})");

    /// <summary>The limit holds for the size without compression. Send less at once, or raise <c>--max-request-bytes</c>.</summary>
    public static EtcdError TooLargeDecompressed(int bytesMax) =>
        new(StatusCode.ResourceExhausted, $"grpc: received message after decompression larger than max {bytesMax}");

    /// <summary>The response is too long for one gRPC message. Read in pages.</summary>
    public static EtcdError ResponseTooLarge(long length, int bytesMax) =>
        new(StatusCode.ResourceExhausted, $"grpc: trying to send message larger than max ({length} vs. {bytesMax})");

    /// <summary>The server has not enough memory for the answer, and goes on serving. Read in pages, or raise <c>--memory-limit</c>.</summary>
    public static EtcdError NoMemory { get; } =
        new(StatusCode.ResourceExhausted, "etcdserver: the response does not fit into the memory of this member: ask for fewer keys at a time, with a limit");

    /// <summary>The first byte of a gRPC message must be 0 or 1. Put the prefix of five bytes before each message.</summary>
    public static EtcdError PayloadFormat(byte flag) => new(StatusCode.Internal, $"grpc: received unexpected payload format {flag}");

    /// <summary>The server does not know this compression. Use gzip or none.</summary>
    public static EtcdError UnknownEncoding(string encoding) =>
        new(StatusCode.Unimplemented, $"grpc: Decompressor is not installed for grpc-encoding {GoText.Quote(encoding)}");

    /// <summary>A gRPC call needs the content type <c>application/grpc</c>. Send JSON to the paths below <c>/v3/</c>.</summary>
    public static EtcdError ContentType(string? contentType) =>
        new(StatusCode.InvalidArgument, $"invalid gRPC request content-type {GoText.Quote(contentType ?? "")}");

    /// <summary>A gRPC call must use POST. Check the client, and any proxy in between.</summary>
    public static EtcdError HttpMethod(string method) =>
        new(StatusCode.Internal, $"Received a HEADERS frame with :method {GoText.Quote(method)} which should be POST");

    /// <summary>Write the timeout as at most eight digits and one of the units H, M, S, m, u and n, such as <c>5S</c>.</summary>
    public static EtcdError Timeout(string reason) => new(StatusCode.Internal, $"malformed grpc-timeout: {reason}");

    /// <summary>Metadata whose name ends in <c>-bin</c> needs a value in base64.</summary>
    public static EtcdError BinaryMetadata(string name, string value, int offset) =>
        new(
            StatusCode.Internal,
            $"malformed binary metadata {GoText.Quote(value)} in header {GoText.Quote(name)}: illegal base64 data at input byte {offset}");

    /// <summary>The request names its host more than once. Check the client, and any proxy in between.</summary>
    public static EtcdError Hosts(int authorities, int hosts) =>
        new(StatusCode.Internal, $"num values of :authority: {authorities}, num values of host: {hosts}, both must only have 1 value as per HTTP/2 spec");

    /// <summary>The path of a gRPC call must name a service and a method, such as <c>/etcdserverpb.KV/Range</c>.</summary>
    public static EtcdError MalformedPath(string path) => new(StatusCode.Unimplemented, $"malformed method name: {GoText.Quote(path)}");

    /// <summary>This server has no such service. Check the name, the port and the server's version.</summary>
    public static EtcdError UnknownService(string service) => new(StatusCode.Unimplemented, $"unknown service {service}");

    /// <summary>The service has no such method here. Check the name and the server's version.</summary>
    public static EtcdError UnknownMethod(string service, string method) => new(StatusCode.Unimplemented, $"unknown method {method} for service {service}");

    /// <summary>A request for server reflection is empty. Ask for a file, a symbol or the list of services.</summary>
    public static EtcdError EmptyReflectionRequest { get; } = new(StatusCode.InvalidArgument, "invalid MessageRequest: nothing is asked for");

    /// <summary>Server reflection has no such file, symbol or extension. Use a full name, such as <c>etcdserverpb.KV</c>.</summary>
    public static EtcdError UnknownToReflection(string name) => new(StatusCode.NotFound, $"{name} is not known here");
}
