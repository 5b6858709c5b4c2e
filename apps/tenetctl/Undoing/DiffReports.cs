using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Reading;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Output;
using Tenet.Ctl.Times;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;
using Tenet.Undo.Reading;
using AuthorKind = Tenet.Protocol.Tenetpb.Author.Types.Kind;

namespace Tenet.Ctl.Undoing;

/// <summary>A difference as text and as JSON. Both are written key by key, so they may have any length.</summary>
internal static class DiffReports
{
    public static void WriteText(OutputWriter output, Difference difference, string heading, bool keysOnly, bool showsSecrets)
    {
        output.Line(heading);
        output.Line($"from {difference.From.Describe()} to {difference.To.Describe()}");
        output.Line($"Points: {difference.From.Point} to {difference.To.Point}");
        output.Line();
        bool hasAny = false;
        foreach ((Change change, Stamp stamp) in difference.Read())
        {
            hasAny = true;
            output.Line($"{PastText.Word(change.WrittenKind)}  {PrintedText.Name(change.Key.Span)}{When(stamp)}{Who(stamp)}");
            foreach (string line in keysOnly ? [] : Details(change, showsSecrets))
                output.Line($"    {line}");
        }

        if (hasAny)
            output.Line();
        output.Line($"{string.Join(", ", Enum.GetValues<ChangeKind>().Select(kind => $"{difference.CountOf(kind):N0} {PastText.Word(kind)}"))}.");
    }

    public static void WriteJson(OutputWriter output, Difference difference)
    {
        GoJsonWriter head = new();
        head.BeginObject().Name("cluster_id").Text(HexId.Text(difference.ClusterId));
        WriteState(head.Name("from"), difference.From);
        WriteState(head.Name("to"), difference.To);
        foreach (ChangeKind kind in Enum.GetValues<ChangeKind>())
            head.Name(PastText.Word(kind)).Number(difference.CountOf(kind));
        output.Write(head.Name("changes").BeginArray().ToString());
        string separator = "";
        foreach ((Change change, Stamp stamp) in difference.Read())
        {
            output.Write(separator + Json(change, stamp));
            separator = ",";
        }

        output.Line("]}");
    }

    private static string When(Stamp stamp) => stamp switch
    {
        { Revision: 0 } => "",
        { Time: { } time } => $"  (revision {stamp.Revision}, {PastText.Second(time)})",
        _ => $"  (revision {stamp.Revision})",
    };

    private static string Who(Stamp stamp) => stamp.AuthorKind switch
    {
        AuthorKind.Named => $"  by {PastText.Author(stamp)}",
        AuthorKind.LeaseExpired or AuthorKind.LeaseEnded => $"  {stamp.AuthorKindText}",
        _ => "",
    };

    private static IEnumerable<string> Details(Change change, bool showsSecrets)
    {
        IEnumerable<string> lines = change.Before?.Value == change.After?.Value ? [] : ValueDifference.Lines(change.Key, change.Before?.Value, change.After?.Value, showsSecrets);
        return (change.Before?.Lease, change.After?.Lease) switch
        {
            (long before, long after) when before != after => lines.Prepend($"lease {Lease(before)} -> {Lease(after)}"),
            (long before and not 0, null) => lines.Prepend($"lease {Lease(before)}"),
            (null, long after and not 0) => lines.Prepend($"lease {Lease(after)}"),
            _ => lines,
        };
    }

    private static string Lease(long id) => id == 0 ? "none" : $"{id:x16}";

    private static void WriteState(GoJsonWriter json, PastState state)
    {
        WriteWhen(json.BeginObject(), state.Revision, state.Written);
        json.Name("from_archive").Truth(state.IsArchived).Name("point").Text(state.Point.ToString()).EndObject();
    }

    private static void WriteWhen(GoJsonWriter json, long revision, DateTimeOffset? written)
    {
        if (revision > 0)
            json.Name("revision").Number(revision);
        if (written is { } time)
            json.Name("time").Text(PastText.Second(time));
    }

    private static string Json(Change change, Stamp stamp)
    {
        GoJsonWriter json = new();
        json.BeginObject().Name("kind").Text(PastText.Word(change.WrittenKind)).Name("key").Bytes(change.Key.Span);
        WriteWhen(json, stamp.Revision, stamp.Time);
        PastText.WriteAuthor(json, stamp);
        if (change.Before is { } before)
            GoJson.Write(json.Name("before"), before);
        if (change.After is { } after)
            GoJson.Write(json.Name("after"), after);
        return json.EndObject().ToString();
    }
}
