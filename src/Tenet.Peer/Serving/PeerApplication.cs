using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Transport.Listening;

namespace Tenet.Peer.Serving;

/// <summary>Passes requests to the handler of their path (docs/spec/consensus.md, 4.3).</summary>
internal sealed class PeerApplication(PeerTransport transport) : IHttpApplication<HttpContext>
{
    private const string StreamPrefix = "/raft/stream/";
    private const string PromotePrefix = "/members/promote/";

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public async Task ProcessRequestAsync(HttpContext context)
    {
        try
        {
            await AnswerAsync(context, context.Request.Path.Value ?? "");
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The caller has disconnected or stopped sending.
            context.Abort();
        }
        catch (Exception failure)
        {
            transport.Options.Log.Error("a peer's request failed", new("path", context.Request.Path.Value), new("error", failure));
            context.Abort();
        }
    }

    public void DisposeContext(HttpContext context, Exception? exception)
    {
        // Kestrel owns the features.
    }

    private Task AnswerAsync(HttpContext http, string path)
    {
        // No web page has business here, whatever its origin.
        if (WebPages.OriginOf(http.Request.Method, http.Request.Headers, http.Request.IsHttps).Length > 0)
            return Replies.ErrorAsync(http, StatusCodes.Status403Forbidden, "web pages may not call a peer URL");
        if (path == "/raft/probing")
            return Probing.AnswerAsync(http, transport.Options.Clock);
        if (path == StandingPages.StandingPath)
            return StandingPages.StandingAsync(http, transport);
        if (path == "/version" && transport.AnnouncesVersion)
            return MembershipPages.EarlyVersionAsync(http);
        if (transport.Context is not { } peers)
        {
            http.Abort();
            return Task.CompletedTask;
        }

        return path switch
        {
            _ when Routes.Peers.Find(path) is null => Replies.NotFoundAsync(http),
            "/raft" => new MessagePost(transport, peers).AnswerAsync(http),
            "/raft/snapshot" => new SnapshotPost(transport, peers).AnswerAsync(http),
            "/members" => MembershipPages.MembersAsync(http, peers),
            "/members/hashkv" => HashPage.AnswerAsync(http, peers),
            ReplacementPage.Path => ReplacementPage.AnswerAsync(http, peers),
            StandingPages.DatabasePath => StandingPages.DatabaseAsync(http, peers),
            PastPage.Path => PastPage.AnswerAsync(http, peers),
            "/leases" => LeasePages.RenewAsync(http, peers),
            "/leases/internal" => LeasePages.TimeToLiveAsync(http, peers),
            "/downgrade/enabled" => MembershipPages.DowngradeAsync(http, peers),
            "/version" => MembershipPages.VersionAsync(http, peers),
            _ when path.StartsWith(StreamPrefix, StringComparison.Ordinal) => new StreamRequest(transport, peers).AnswerAsync(http, path),
            _ when path.StartsWith(PromotePrefix, StringComparison.Ordinal) => MembershipPages.PromoteAsync(http, peers, path[PromotePrefix.Length..]),
            _ => Replies.NotFoundAsync(http),
        };
    }
}
