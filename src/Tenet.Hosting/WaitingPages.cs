using Tenet.Rpc.Http;

namespace Tenet.Hosting;

/// <summary>The health pages of a start that reads its data or waits for its cluster. The process is alive, and a restart would not help.</summary>
internal sealed class WaitingPages
{
    private volatile string _reason = "the member starts";

    public IReadOnlyList<HttpEndpoint> All =>
    [
        new("/livez", static _ => new(EndpointReply.Text(200, "ok\n"))),
        new("/health", request => new(Health(request))),
        new("/readyz", _ => new(EndpointReply.Error(503, $"[-]start failed: {_reason}"))),
    ];

    public void Say(string reason) => _reason = reason;

    /// <summary>The serializable form is the liveness probe of older manifests.</summary>
    private EndpointReply Health(EndpointRequest request) =>
        request.QueryValues("serializable") is ["true", ..] ? EndpointReply.Text(200, HealthText.Of(null)) : EndpointReply.Error(503, HealthText.Of(_reason));
}
