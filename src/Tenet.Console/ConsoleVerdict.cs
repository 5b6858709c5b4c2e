using System.Buffers;
using Google.Protobuf;
using Tenet.Client.Health;
using Tenet.Json;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.WebConsole;

/// <summary>Judges the page's survey with the code of <c>tenetctl status</c>. The page asks the members itself, so it learns only what its user may.</summary>
internal static class ConsoleVerdict
{
    public const string Path = ConsoleSite.Root + "verdict";

    private const int MembersMax = 64;

    private static ConsoleReply TooLarge => ConsoleReply.Refusal(413, 8, "The members have said too much for the console. Run tenetctl status.");

    /// <param name="json">A <see cref="HealthSurvey"/>; null if the request was too large.</param>
    public static ConsoleReply Reply(byte[]? json)
    {
        try
        {
            return json is not null && Read(json) is { Members.Count: <= MembersMax } survey ? Write(ClusterVerdict.Of(survey)) : TooLarge;
        }
        catch (Exception malformed) when (malformed is JsonRefusedException or InvalidProtocolBufferException)
        {
            return ConsoleReply.Refusal(400, 3, malformed.Message);
        }
    }

    private static HealthSurvey Read(byte[] json)
    {
        using WireBuffer message = new();
        JsonMessageReader reader = new(MessageShape.Of(HealthSurvey.Descriptor), message);
        if (!reader.Feed(new JsonScanner(), json, out _))
            throw new JsonRefusedException("unexpected EOF");
        reader.End();
        HealthSurvey survey = HealthSurvey.Parser.ParseChecked(message.Written.Span);
        bool isWhole = survey is { Members.Count: > 0, Strays.Count: 0 } && survey.Members.All(static one => one.Listed is not null && (one.Status is null) != (one.Gap is null));
        return isWhole ? survey : throw new JsonRefusedException("a survey needs members, each with its entry of the member list and either a status or a gap");
    }

    private static ConsoleReply Write(HealthVerdict verdict)
    {
        using JsonOutput output = new();
        using JsonMessageWriter writer = new(output);
        writer.Begin(MessageShape.Of(HealthVerdict.Descriptor), html: false);
        writer.Write(verdict.ToByteArray());
        writer.End();
        return new ConsoleReply(200, "application/json", output.ToArray(), IsGzip: false);
    }
}
