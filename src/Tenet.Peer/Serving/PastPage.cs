using Microsoft.AspNetCore.Http;
using Tenet.Peer.Sending;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Peer.Serving;

/// <summary>Tells a peer when revisions were written and by whom (docs/spec/consensus.md, 4.3). Only Tenet has this path.</summary>
internal static class PastPage
{
    public const string Path = "/members/past";

    public static async Task AnswerAsync(HttpContext http, PeerContext peers)
    {
        if (!HttpMethods.IsPost(http.Request.Method))
        {
            await Replies.WrongMethodAsync(http, "POST");
            return;
        }

        if (await ProtobufPages.ReadAsync(http, peers, PeerPastRequest.Parser) is not { } request)
            return;
        try
        {
            await ProtobufPages.AnswerAsync(http, await peers.Local.GetPastAsync(request, http.RequestAborted));
        }
        catch (RefusalException refusal)
        {
            await Replies.ErrorAsync(http, StatusCodes.Status412PreconditionFailed, refusal.Message);
        }
    }
}
