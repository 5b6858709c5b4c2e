using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Peer.Sending;
using Tenet.Protocol.Errors;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Peer.Serving;

/// <summary>
/// Replaces a member that has lost its data (docs/adr/0014). Only Tenet has this path. etcd answers it with status 404, but with a different text
/// than this page's 404.
/// </summary>
internal static class ReplacementPage
{
    public const string Path = "/members/replace";
    public const string NotFound = "membership: ID not found";

    public static async Task AnswerAsync(HttpContext http, PeerContext peers)
    {
        if (!HttpMethods.IsPost(http.Request.Method))
        {
            await Replies.WrongMethodAsync(http, "POST");
            return;
        }

        Replies.NameCluster(http, peers);
        await using RequestBody body = new(http, peers.Options);
        if (await body.ReadAllAsync() is not { } bytes || Read(bytes) is not { } lost)
        {
            await Replies.ErrorAsync(http, StatusCodes.Status400BadRequest, "error unmarshalling request");
            return;
        }

        try
        {
            PeerReplacement replacement = await peers.Local.ReplaceAsync(lost, http.RequestAborted);
            await Replies.BodyAsync(http, StatusCodes.Status200OK, "application/json", Write(replacement));
        }
        catch (RefusalException refusal)
        {
            peers.Log.Warn("failed to replace a member", new("member-id", HexId.Text(lost.Id)), new("error", refusal));
            int status = refusal.Error == EtcdErrors.MemberNotFound ? StatusCodes.Status404NotFound
                : refusal.Error.Code == StatusCode.FailedPrecondition ? StatusCodes.Status412PreconditionFailed
                : refusal.Error.Code == StatusCode.AlreadyExists ? StatusCodes.Status409Conflict
                : StatusCodes.Status500InternalServerError;
            await Replies.ErrorAsync(http, status, refusal.Error == EtcdErrors.MemberNotFound ? NotFound : refusal.Message);
        }
    }

    /// <summary>Writes the body of a request.</summary>
    public static byte[] Write(LostMember lost) => Write(json =>
    {
        json.WriteNumber("id", lost.Id);
        json.WriteNumber("clusterID", lost.ClusterId);
        json.WriteStartArray("peerURLs");
        foreach (string url in lost.PeerUrls)
            json.WriteStringValue(url);
        json.WriteEndArray();
        json.WriteBoolean("wasAsked", lost.WasAsked);
        json.WriteBoolean("isLearner", lost.IsLearner);
        json.WriteBoolean("isEmpty", lost.IsEmpty);
        json.WriteNumber("process", lost.Process);
    });

    private static byte[] Write(PeerReplacement replacement) => Write(json =>
    {
        json.WriteNumber("id", replacement.MemberId);
        json.WriteStartArray("members");
        foreach (ClusterMember member in replacement.Members)
            json.WriteRawValue(MemberJson.Write(member));
        json.WriteEndArray();
    });

    /// <summary>Writes a JSON object.</summary>
    public static byte[] Write(Action<Utf8JsonWriter> content)
    {
        using MemoryStream bytes = new();
        using (Utf8JsonWriter json = new(bytes))
        {
            json.WriteStartObject();
            content(json);
            json.WriteEndObject();
        }

        return bytes.ToArray();
    }

    private static LostMember? Read(byte[] body)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(body);
            JsonElement root = document.RootElement;
            string[] urls = [.. root.GetProperty("peerURLs").EnumerateArray().Select(static url => url.GetString() ?? "")];
            return urls.Length > 0 && urls.All(PeerTransport.CanDial)
                ? new LostMember(root.GetProperty("id").GetUInt64(), root.GetProperty("clusterID").GetUInt64(), urls, root.GetProperty("wasAsked").GetBoolean())
                {
                    // Older members do not send these.
                    IsLearner = root.TryGetProperty("isLearner", out JsonElement learner) && learner.GetBoolean(),
                    IsEmpty = root.TryGetProperty("isEmpty", out JsonElement empty) && empty.GetBoolean(),
                    Process = root.TryGetProperty("process", out JsonElement process) ? process.GetUInt64() : 0,
                }
                : null;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or FormatException or KeyNotFoundException)
        {
            return null;
        }
    }
}
