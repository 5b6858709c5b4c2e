using Google.Protobuf;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Reading;
using Tenet.CommandLine;
using Tenet.Ctl.Times;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;

namespace Tenet.Ctl.Undoing;

/// <summary>A list of changes as text and as JSON. Neither shows a value.</summary>
internal static class HistoryReports
{
    /// <summary>One long name does not widen all lines.</summary>
    private const int ColumnMax = 40;

    private static readonly string[] Titles = ["REVISION", "TIME", "AUTHOR", "KIND", "KEY"];

    /// <summary>Each line has all columns, so that grep finds whole changes.</summary>
    public static void WriteText(OutputWriter output, ChangeList list, string heading)
    {
        output.Line(heading);
        output.Line(list.From is { } from ? $"Points: {from} to {list.To}" : $"Point: {list.To}");
        output.Line();
        if (list.Count == 0)
        {
            output.Line(NoChanges(list));
            return;
        }

        IEnumerable<string[]> rows = list.Revisions.SelectMany(Rows).Prepend(Titles);
        int[] widths = rows.Aggregate(new int[Titles.Length - 1], static (widest, row) => [.. widest.Zip(row, static (width, cell) => Math.Clamp(cell.Length, width, ColumnMax))]);
        foreach (string[] row in rows)
            output.Line(string.Join("  ", row.Zip(widths.Append(0), static (cell, width) => cell.PadRight(width))));
        output.Line();
    }

    public static void WriteJson(OutputWriter output, ChangeList list, ulong clusterId)
    {
        GoJsonWriter head = new();
        head.BeginObject().Name("cluster_id").Text(HexId.Text(clusterId));
        if (list.From is { } from)
            head.Name("since").Text(from.ToString());
        head.Name("until").Text(list.To.ToString()).Name("complete").Truth(list.IsComplete).Name("complete_after").Number(list.Reached);
        if (list.Lack is { } lack)
            head.Name("error").Text(lack);
        output.Write(head.Name("revisions").BeginArray().ToString());
        foreach ((int index, ListedRevision revision) in list.Revisions.Index())
            WriteJson(output, revision, isFirst: index == 0);
        output.Line("]}");
    }

    /// <summary>People paste these times to go back before a change. Members apply it milliseconds apart, so on some a finer time would be after it.</summary>
    private static IEnumerable<string[]> Rows(ListedRevision revision)
    {
        Stamp stamp = revision.Stamp;
        string[] start = [$"{stamp.Revision}", stamp.Time is { } time ? PastText.Second(time) : "(unknown)", PastText.Author(stamp)];
        long[] unlisted = [.. revision.Counts];
        foreach ((ChangeKind kind, ByteString key) in revision.Keys)
        {
            unlisted[(int)kind]--;
            yield return [.. start, PastText.Word(kind), PrintedText.Name(key.Span)];
        }

        foreach (ChangeKind kind in ChangePlan.Kinds)
        {
            if (unlisted[(int)kind] is > 0 and long more)
                yield return [.. start, PastText.Word(kind), $"... and {more:N0} more (--show=0 lists all)"];
        }
    }

    /// <summary>One revision may have millions of keys, so each is written by itself.</summary>
    private static void WriteJson(OutputWriter output, ListedRevision revision, bool isFirst)
    {
        GoJsonWriter json = new();
        json.BeginObject().Name("revision").Number(revision.Stamp.Revision);
        if (revision.Stamp.Time is { } time)
            json.Name("time").Text(PastText.Millisecond(time));
        PastText.WriteAuthor(json, revision.Stamp);
        output.Write($"{(isFirst ? "" : ",")}{json.Name("count").Number(revision.Count).Name("changes").BeginArray()}");
        foreach ((int index, (ChangeKind kind, ByteString key)) in revision.Keys.Index())
            output.Write($"{(index > 0 ? "," : "")}{new GoJsonWriter().BeginObject().Name("kind").Text(PastText.Word(kind)).Name("key").Bytes(key.Span).EndObject()}");
        output.Write("]}");
    }

    /// <summary>Speaks only of the revisions that were read.</summary>
    private static string NoChanges(ChangeList list) => list switch
    {
        { IsComplete: true } => "No changes.",
        { EndsNow: true } => $"No changes after revision {list.Reached}.",
        _ when list.Reached < list.To.Revision => $"No changes in revisions {list.Reached + 1} to {list.To.Revision}.",
        _ => "No revision of this period was read.",
    };
}
