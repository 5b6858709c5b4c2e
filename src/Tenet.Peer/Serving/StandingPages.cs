using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Tenet.Foundation;
using Tenet.Foundation.Text;
using Tenet.Peer.Sending;
using Tenet.Protocol.Errors;
using Tenet.Server;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Peer.Serving;

/// <summary>Tells a peer about this member's data, and sends the database on request (docs/spec/healing.md). Only Tenet has these paths.</summary>
internal static class StandingPages
{
    public const string StandingPath = "/members/standing";
    public const string DatabasePath = "/members/database";

    /// <summary>Answers also before a member runs, for a start that waits for its peers.</summary>
    public static Task StandingAsync(HttpContext http, PeerTransport transport)
    {
        if (!HttpMethods.IsGet(http.Request.Method))
            return Replies.WrongMethodAsync(http, "GET");
        string? name = http.Request.Query["name"];
        HealingPeer? asker = name is not null && HealingStates.Parse(http.Request.Query["state"]) is { } state ? new HealingPeer(name, state) : null;
        if ((transport.Context?.Local.Standing(asker) ?? transport.Announced) is { } standing)
            return Replies.BodyAsync(http, StatusCodes.Status200OK, "application/json", Write(standing));
        http.Abort();
        return Task.CompletedTask;
    }

    public static Task DatabaseAsync(HttpContext http, PeerContext peers)
    {
        if (!HttpMethods.IsPost(http.Request.Method))
            return Replies.WrongMethodAsync(http, "POST");
        if (!HexId.TryParse(http.Request.Query["to"], out ulong to) || !HexId.TryParse(http.Request.Query["index"], out ulong index))
            return Replies.ErrorAsync(http, StatusCodes.Status400BadRequest, "expected the parameters to and index, in hexadecimal");
        try
        {
            peers.Local.SendDatabase(to, index);
            http.Response.StatusCode = StatusCodes.Status202Accepted;
            return Task.CompletedTask;
        }
        catch (RefusalException refusal)
        {
            return Replies.ErrorAsync(http, StatusCodes.Status412PreconditionFailed, refusal.Message);
        }
    }

    public static string StandingQuery(HealingPeer? asker) => asker is null ? "" : $"?name={Uri.EscapeDataString(asker.Name)}&state={asker.State.Name()}";

    public static string DatabaseQuery(ulong to, ulong index) => $"?to={HexId.Text(to)}&index={HexId.Text(index)}";

    /// <exception cref="CorruptionException">A member is malformed. Other faults throw as <see cref="JsonElement"/> does.</exception>
    public static PeerStanding Read(JsonElement root) => new()
    {
        Kind = PeerKind.Tenet,
        MemberId = root.GetProperty("id").GetUInt64(),
        ClusterId = root.GetProperty("clusterID").GetUInt64(),
        Members = [.. root.GetProperty("members").EnumerateArray().Select(ReadMember)],
        Awaited = root.TryGetProperty("awaited", out JsonElement awaited) ? ReadMember(awaited) : null,
        Position = root.TryGetProperty("position", out JsonElement position) ? ReadPosition(position) : null,
        HasForgotten = root.TryGetProperty("forgotten", out JsonElement forgotten) && forgotten.GetBoolean(),
        Process = root.GetProperty("process").GetUInt64(),
        SeeksPlace = root.TryGetProperty("empty", out JsonElement empty),
        IsEmpty = empty.ValueKind == JsonValueKind.True,
        RecordVersion = root.TryGetProperty("record", out JsonElement record) ? record.GetUInt32() : 0,
        Heals = root.GetProperty("heals").GetBoolean(),
        IsDamaged = root.GetProperty("damaged").GetBoolean(),
        IsStarting = root.TryGetProperty("starting", out JsonElement starting) && starting.GetBoolean(),
        RecordRevision = root.TryGetProperty("recordRevision", out JsonElement revision) ? revision.GetUInt64() : 0,
        IsDefragmenting = root.TryGetProperty("defragmenting", out JsonElement defragmenting) && defragmenting.GetBoolean(),
        IsStalled = root.TryGetProperty("stalled", out JsonElement stalled) && stalled.GetBoolean(),
        IsSending = root.GetProperty("sending").GetBoolean(),
        Sent = root.TryGetProperty("sent", out JsonElement sent) ? new HistoryRange(sent.GetProperty("compactRevision").GetInt64(), sent.GetProperty("revision").GetInt64()) : null,
        DatabaseBytes = root.GetProperty("databaseBytes").GetInt64(),
        AppliedIndex = root.TryGetProperty("applied", out JsonElement applied) || root.TryGetProperty("standbyApplied", out applied) ? applied.GetUInt64() : null,
        IsStandby = root.TryGetProperty("standby", out JsonElement standby) && standby.GetBoolean(),
        Markers = History.Parse(root.TryGetProperty("markers", out JsonElement markers) ? markers.GetString() : null),
        History = root.GetProperty("history").GetUInt64(),
        IsIndependent = root.GetProperty("independent").GetBoolean(),
    };

    public static ClusterMember ReadMember(JsonElement member) => MemberJson.ReadContext(Encoding.UTF8.GetBytes(member.GetRawText()), "an answer").Member;

    private static LogPosition ReadPosition(JsonElement position)
    {
        ulong Number(string name) => position.GetProperty(name).GetUInt64();
        return new LogPosition(Number("term"), new(Number("lastTerm"), Number("lastIndex")), new(Number("commitTerm"), Number("commitIndex")), Number("changeIndex"));
    }

    private static void WritePosition(Utf8JsonWriter json, LogPosition position)
    {
        json.WriteStartObject("position");
        json.WriteNumber("term", position.Term);
        json.WriteNumber("lastTerm", position.Last.Term);
        json.WriteNumber("lastIndex", position.Last.Index);
        json.WriteNumber("commitTerm", position.Committed.Term);
        json.WriteNumber("commitIndex", position.Committed.Index);
        json.WriteNumber("changeIndex", position.ChangeIndex);
        json.WriteEndObject();
    }

    private static void WriteSent(Utf8JsonWriter json, HistoryRange sent)
    {
        json.WriteStartObject("sent");
        json.WriteNumber("compactRevision", sent.CompactRevision);
        json.WriteNumber("revision", sent.Revision);
        json.WriteEndObject();
    }

    private static byte[] Write(PeerStanding standing) => ReplacementPage.Write(json =>
    {
        json.WriteNumber("id", standing.MemberId);
        json.WriteNumber("clusterID", standing.ClusterId);
        json.WriteStartArray("members");
        foreach (ClusterMember member in standing.Members)
            json.WriteRawValue(MemberJson.Write(member));
        json.WriteEndArray();
        if (standing.Awaited is { } awaited)
        {
            json.WritePropertyName("awaited");
            json.WriteRawValue(MemberJson.Write(awaited));
        }

        if (standing.Position is { } position)
            WritePosition(json, position);
        json.WriteBoolean("forgotten", standing.HasForgotten);
        json.WriteNumber("process", standing.Process);
        if (standing.SeeksPlace)
            json.WriteBoolean("empty", standing.IsEmpty);
        if (standing.RecordVersion > 0)
            json.WriteNumber("record", standing.RecordVersion);
        if (standing.RecordRevision > 0)
            json.WriteNumber("recordRevision", standing.RecordRevision);
        if (standing.IsDefragmenting)
            json.WriteBoolean("defragmenting", true);
        if (standing.IsStalled)
            json.WriteBoolean("stalled", true);
        json.WriteBoolean("heals", standing.Heals);
        json.WriteBoolean("damaged", standing.IsDamaged);
        json.WriteBoolean("starting", standing.IsStarting);
        json.WriteBoolean("sending", standing.IsSending);
        if (standing.Sent is { } sent)
            WriteSent(json, sent);
        json.WriteNumber("databaseBytes", standing.DatabaseBytes);
        if (standing.IsStandby)
            json.WriteBoolean("standby", true);

        // A leader that knows no standbys promotes a planned learner only if it finds "applied".
        if (standing.AppliedIndex is { } applied)
            json.WriteNumber(standing.IsStandby ? "standbyApplied" : "applied", applied);
        if (standing.Markers.Last.Term > 0)
            json.WriteString("markers", standing.Markers.ToString());
        json.WriteNumber("history", standing.History);
        json.WriteBoolean("independent", standing.IsIndependent);
    });
}
