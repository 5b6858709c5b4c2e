using System.Text;
using Microsoft.AspNetCore.Http;
using Tenet.Foundation.Text;
using Tenet.Peer.Sending;
using Tenet.Server;
using Tenet.Server.Errors;

namespace Tenet.Peer.Serving;

/// <summary>Writes responses with the headers of Go's HTTP server (docs/spec/consensus.md, 4.1).</summary>
internal static class Replies
{
    /// <summary>Sends an error as text.</summary>
    public static Task ErrorAsync(HttpContext http, int status, string text)
    {
        http.Response.Headers.XContentTypeOptions = "nosniff";
        return BodyAsync(http, status, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(text + "\n"));
    }

    /// <summary>Sends status 404.</summary>
    public static Task NotFoundAsync(HttpContext http) => ErrorAsync(http, StatusCodes.Status404NotFound, "404 page not found");

    /// <summary>Sends status 405: the path exists, but not for this method.</summary>
    public static Task WrongMethodAsync(HttpContext http, string? allow)
    {
        if (allow is not null)
            http.Response.Headers.Allow = allow;
        return ErrorAsync(http, StatusCodes.Status405MethodNotAllowed, "Method Not Allowed");
    }

    /// <summary>Sends a complete body.</summary>
    public static async Task BodyAsync(HttpContext http, int status, string type, ReadOnlyMemory<byte> body)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = type;
        http.Response.ContentLength = body.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
            await http.Response.BodyWriter.WriteAsync(body);
    }

    /// <summary>Adds the cluster ID to the response.</summary>
    public static void NameCluster(HttpContext http, PeerContext peers) => http.Response.Headers[PeerHeaders.ClusterId] = HexId.Text(peers.Local.ClusterId);

    /// <summary>
    /// Checks that the caller has a compatible version and belongs to this cluster and its history. Otherwise it sends the error and returns false
    /// (docs/spec/consensus.md, 4.2).
    /// </summary>
    public static async ValueTask<bool> IsOfThisClusterAsync(HttpContext http, PeerContext peers)
    {
        IHeaderDictionary headers = http.Request.Headers;
        if (!PeerVersion.TryParse(headers[PeerHeaders.ServerVersion], out Version server)
            || !PeerVersion.TryParse(headers[PeerHeaders.MinClusterVersion], out Version minCluster))
        {
            // etcd closes the connection if the version is malformed.
            http.Abort();
            return false;
        }

        string? problem = !PeerVersion.IsCompatible(server, minCluster) ? "incompatible version"
            : headers[PeerHeaders.ClusterId] != HexId.Text(peers.Local.ClusterId) ? "cluster ID mismatch"
            : !Admit(http, peers) ? PeerErrors.SenderForked.Message
            : null;
        if (problem is null)
            return true;
        await ErrorAsync(http, StatusCodes.Status412PreconditionFailed, problem);
        return false;
    }

    /// <summary>Stores the URLs of the caller, in case it is not in the configuration applied here.</summary>
    public static void Remember(HttpContext http, PeerTransport transport)
    {
        string? urls = http.Request.Headers[PeerHeaders.PeerUrls];
        if (HexId.TryParse(http.Request.Headers[PeerHeaders.From], out ulong from) && !string.IsNullOrEmpty(urls))
            transport.AddRemote(from, urls.Split(','));
    }

    /// <summary>Exchanges histories. A caller that has sent none gets the same answer as from etcd.</summary>
    private static bool Admit(HttpContext http, PeerContext peers)
    {
        string? history = http.Request.Headers[PeerHeaders.History];
        if (history is not null)
            http.Response.Headers[PeerHeaders.History] = PeerHeaders.HistoryOf(peers.Local);
        return !HexId.TryParse(http.Request.Headers[PeerHeaders.From], out ulong from) || peers.Local.Admit(from, History.Parse(history));
    }
}
