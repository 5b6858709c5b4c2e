using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Output;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;

namespace Tenet.Ctl.Undoing;

/// <summary>A difference as text and as JSON. Both are written key by key, so they may have any length.</summary>
internal static class DiffReports
{
    public static void WriteText(OutputWriter output, Difference difference, ByteString prefix, bool keysOnly)
    {
        RevisionTimes times = difference.Times;
        output.Line($"{(prefix.IsEmpty ? "All keys" : $"Prefix {GoQuote.Bytes(prefix.Span)}")} in cluster {HexId.Text(difference.ClusterId)}");
        output.Line($"from {difference.From.Describe(times.Of(difference.From.Revision))} to {difference.To.Describe(times.Of(difference.To.Revision))}");
        output.Line();
        bool hasAny = false;
        foreach (Change change in difference.Read())
        {
            hasAny = true;
            output.Line($"{Word(change.WrittenKind)}  {PrintedText.Name(change.Key.Span)}{When(difference.RevisionOf(change), times)}");
            foreach (string line in keysOnly ? [] : Details(change))
                output.Line($"    {line}");
        }

        if (hasAny)
            output.Line();
        output.Line($"{string.Join(", ", Enum.GetValues<ChangeKind>().Select(kind => $"{difference.CountOf(kind):N0} {Word(kind)}"))}.");
    }

    public static void WriteJson(OutputWriter output, Difference difference)
    {
        GoJsonWriter head = new();
        head.BeginObject().Name("cluster_id").Text(HexId.Text(difference.ClusterId));
        WriteState(head.Name("from"), difference.From, difference.Times);
        WriteState(head.Name("to"), difference.To, difference.Times);
        foreach (ChangeKind kind in Enum.GetValues<ChangeKind>())
            head.Name(Word(kind)).Number(difference.CountOf(kind));
        output.Write(head.Name("changes").BeginArray().ToString());
        string separator = "";
        foreach (Change change in difference.Read())
        {
            output.Write(separator + Json(change, difference));
            separator = ",";
        }

        output.Line("]}");
    }

    private static string Word(ChangeKind kind) => kind == ChangeKind.Equal ? "equal" : $"{kind.ToString().ToLowerInvariant()}d";

    private static string When(long revision, RevisionTimes times) => (revision, times.Of(revision)) switch
    {
        (0, _) => "",
        (_, null) => $"  (revision {revision})",
        (_, string time) => $"  (revision {revision}, {time})",
    };

    private static IEnumerable<string> Details(Change change)
    {
        IEnumerable<string> lines = change.Before?.Value == change.After?.Value ? [] : ValueDifference.Lines(change.Key, change.Before?.Value, change.After?.Value, showsSecrets: false);
        return (change.Before?.Lease, change.After?.Lease) switch
        {
            (long before, long after) when before != after => lines.Prepend($"lease {Lease(before)} -> {Lease(after)}"),
            (long before and not 0, null) => lines.Prepend($"lease {Lease(before)}"),
            (null, long after and not 0) => lines.Prepend($"lease {Lease(after)}"),
            _ => lines,
        };
    }

    private static string Lease(long id) => id == 0 ? "none" : $"{id:x16}";

    private static void WriteState(GoJsonWriter json, PrefixState state, RevisionTimes times)
    {
        WriteWhen(json.BeginObject(), state.Revision, times);
        json.Name("from_archive").Truth(state.Archived is not null).EndObject();
    }

    private static void WriteWhen(GoJsonWriter json, long revision, RevisionTimes times)
    {
        if (revision > 0)
            json.Name("revision").Number(revision);
        if (times.Of(revision) is { } time)
            json.Name("time").Text(time);
    }

    private static string Json(Change change, Difference difference)
    {
        GoJsonWriter json = new();
        json.BeginObject().Name("kind").Text(Word(change.WrittenKind)).Name("key").Bytes(change.Key.Span);
        WriteWhen(json, difference.RevisionOf(change), difference.Times);
        if (change.Before is { } before)
            GoJson.Write(json.Name("before"), before);
        if (change.After is { } after)
            GoJson.Write(json.Name("after"), after);
        return json.EndObject().ToString();
    }
}
