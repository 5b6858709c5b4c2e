using Tenet.Rpc.Http;

namespace Tenet.Hosting;

/// <summary>The health pages of a start that waits for its cluster. The process is alive, and a restart would not help.</summary>
internal sealed class WaitingPages
{
    private volatile string _reason = "the member starts";

    public IReadOnlyList<HttpEndpoint> All =>
    [
        new("/livez", static _ => new(EndpointReply.Text(200, "ok\n"))),
        new("/readyz", _ => new(EndpointReply.Error(503, $"[-]start failed: {_reason}"))),
    ];

    public void Say(string reason) => _reason = reason;
}
