using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Gateway;

/// <summary>The refusals of the JSON gateway.</summary>
internal static class GatewayRefusals
{
    /// <summary>The gateway has no such path. Its paths look like <c>/v3/kv/range</c>.</summary>
    public static EtcdError NotFound { get; } = new(StatusCode.NotFound, "Not Found");

    /// <summary>The path exists, but not for this HTTP method. Use POST.</summary>
    public static EtcdError MethodNotAllowed { get; } = new(StatusCode.Unimplemented, "Method Not Allowed");

    /// <summary>The JSON text is too long for a request. Send less at once, or raise <c>--max-request-bytes</c>.</summary>
    public static EtcdError MessageTooLarge(long limit) => new(StatusCode.ResourceExhausted, $"gateway: a message in JSON is larger than max {limit}");

    /// <summary>The body ends inside a JSON value. Check its brackets, quotes and <c>Content-Length</c>.</summary>
    public static EtcdError CutBody { get; } = new(StatusCode.InvalidArgument, "unexpected EOF");

    /// <summary>The body is not JSON, or a value does not fit its field. Correct the place that the text names. Keys and values must be base64.</summary>
    public static EtcdError InvalidJson(string jsonError) => new(StatusCode.InvalidArgument, jsonError);

    /// <summary>The JSON is well-formed, but it makes no valid protobuf message. Compare it with the method's request type.</summary>
    public static EtcdError InvalidMessage(string cause) => new(StatusCode.InvalidArgument, $"proto: {cause}");

    /// <summary>A metadata header whose name ends in <c>-Bin</c> needs a value in base64.</summary>
    public static EtcdError InvalidBinaryHeader(string name, int offset) =>
        new(StatusCode.InvalidArgument, $"invalid binary header {name}: illegal base64 data at input byte {offset}");

    /// <summary>Write the header <c>Grpc-Timeout</c> as a number and one of the units H, M, S, m, u and n, such as <c>5S</c>.</summary>
    public static EtcdError InvalidTimeout(string value) => new(StatusCode.InvalidArgument, $"invalid grpc-timeout: {value}");
}
