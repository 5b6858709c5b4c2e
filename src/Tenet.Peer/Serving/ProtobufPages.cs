using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Tenet.Peer.Sending;
using Tenet.Protocol.Calls;

namespace Tenet.Peer.Serving;

/// <summary>The paths at which a peer posts one protobuf message, and gets another.</summary>
internal static class ProtobufPages
{
    /// <summary>Reads the request; null if it is malformed and the error was sent.</summary>
    public static async ValueTask<T?> ReadAsync<T>(HttpContext http, PeerContext peers, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        if (!HttpMethods.IsPost(http.Request.Method))
        {
            await Replies.WrongMethodAsync(http, null);
            return null;
        }

        await using RequestBody body = new(http, peers.Options);
        if (await body.ReadAllAsync() is not { } bytes)
        {
            await Replies.ErrorAsync(http, StatusCodes.Status413PayloadTooLarge, "request body too large");
            return null;
        }

        try
        {
            return parser.ParseChecked(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            await Replies.ErrorAsync(http, StatusCodes.Status400BadRequest, "error unmarshalling request");
            return null;
        }
    }

    public static Task AnswerAsync(HttpContext http, IMessage message) =>
        Replies.BodyAsync(http, StatusCodes.Status200OK, "application/protobuf", message.ToByteArray());
}
