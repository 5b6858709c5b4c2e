using System.Globalization;
using Tenet.Protocol.Errors;

namespace Tenet.Proxy.Calls;

/// <summary>The refusals of the gRPC proxy.</summary>
internal static class ProxyErrors
{
    /// <summary>The answer does not fit into the proxy's memory. Read in pages, or call a member directly.</summary>
    public static EtcdError AnswerTooLarge(long bytes, long most) => new(
        StatusCode.ResourceExhausted,
        string.Create(CultureInfo.InvariantCulture, $"grpc-proxy: the request was executed, but its answer has {bytes} bytes and this proxy can hold {most}; ")
        + "with a namespace, leasing or the log of calls it needs whole answers, so ask for less at once or give it more memory");

    /// <summary>
    /// The proxy listens beyond loopback with a <c>--cert</c>, and the cluster has no authentication. Enable it and log in, or give the proxy
    /// <c>--trusted-ca-file</c> and each caller a certificate.
    /// </summary>
    public static EtcdError LoginNeeded { get; } = new(
        StatusCode.PermissionDenied,
        "grpc-proxy: a caller needs a login or a certificate of its own; enable authentication in the cluster, or start the proxy with --cert-file, --key-file and --trusted-ca-file");

    /// <summary>A member refused the call, or the proxy could not reach one. Look up the text, or check the proxy's <c>--endpoints</c>.</summary>
    public static EtcdError Forwarded(StatusCode code, string upstreamError) => new(code, upstreamError);

    /// <summary>
    /// With <c>--experimental-serializable-ordering</c>, every member answered with older data than the proxy has seen. Try again. After a restore,
    /// restart the proxy.
    /// </summary>
    public static EtcdError AllMembersBehind { get; } =
        new(StatusCode.Unknown, "etcdclient: no cluster members have a revision higher than the previously received revision");

    /// <summary>A member cancelled the watch with which a leasing proxy follows the owner of a key. Look up the reason, and repeat the call.</summary>
    public static EtcdError OwnershipWatchCanceled(string cancelReason) => new(StatusCode.Aborted, cancelReason);

    /// <summary>The proxy reconnected, and found another cluster ID or a lower revision. Read the current state, and watch from there.</summary>
    public static EtcdError MayBeRestored { get; } = new(StatusCode.Unavailable, "grpc-proxy: the cluster may have been restored; watch again");

    /// <summary>The events of one response exceed what the proxy can receive. Watch a smaller range, or at a member.</summary>
    public static EtcdError WatchResponseTooLarge(string cause) => new(
        StatusCode.ResourceExhausted,
        $"grpc-proxy: a watch response is larger than this proxy can hold; watch at a member, or give the proxy more memory: {cause}");

    /// <summary>The client fell so far behind that the stream's queue filled. Watch again after the last revision received, and read faster.</summary>
    public static EtcdError WatchNotRead { get; } = new(StatusCode.Unavailable, "grpc-proxy: watch events were not read in time");
}
