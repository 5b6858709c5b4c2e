using System.Text.Json;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Mvccpb;
using Tenet.Undo.Reading;

namespace Tenet.WebConsole.Undoing;

/// <summary>The routes that read the past.</summary>
internal static class PastAnswers
{
    private const int ListedRevisions = 50;
    private const int ListedKeys = 3;

    /// <summary>What a text means, without asking the cluster.</summary>
    public static Task MomentAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        PastMoment? moment = request.Moment("at");
        return lines.EndAsync(link.ClusterId, json =>
        {
            json.WriteTime(moment?.Time);
            if (moment is { Point: null, Revision: { } revision })
                json.WriteNumber("revision", revision);
            if (moment?.Ago is { } ago)
                json.WriteNumber("agoSeconds", ago.TotalSeconds);
        });
    }

    public static async Task PointAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        PastPoint point = await FindAsync(request, link, request.Keys());
        await lines.EndAsync(link.ClusterId, json => json.WriteState("at", new(point, Written: null, IsArchived: false)));
    }

    /// <summary>The keys as they were, in order.</summary>
    public static async Task StateAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        KeySelector keys = request.Keys();
        PastPoint point = await FindAsync(request, link, keys);
        using StateReader state = new(link, keys, point.Revision);
        await state.ReachAsync();
        await foreach (KeyValue pair in state.ReadAsync())
            await lines.ItemAsync(json => json.WriteKey(pair));
        await lines.EndAsync(link.ClusterId, json => json.WriteState("at", new(point, Written: null, state.IsArchived)));
    }

    public static async Task HistoryAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        using ChangeList list = await ChangeList.ReadAsync(link, request.Selection(), ListedRevisions, ListedKeys);
        await lines.EndAsync(link.ClusterId, json =>
        {
            json.WriteObjects("revisions", list.Revisions, revision => WriteRevision(json, revision));
            json.WriteString("since", list.From?.ToString());
            json.WriteString("until", list.To.ToString());
            json.WriteNumber("newest", list.To.Revision);
            json.WriteNumber("reached", list.Reached);
            json.WriteBoolean("isComplete", list.IsComplete);
            json.WriteString("lack", list.Lack);
            json.WriteOmissions(list.Omissions);
        });
    }

    public static async Task DifferenceAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        using Difference difference = await Difference.ReadAsync(link, request.Selection(), dropsValues: false);
        foreach ((Change change, Stamp stamp) in difference.Read())
        {
            await lines.ItemAsync(json =>
            {
                json.WriteChange(change);
                json.WriteStamp(stamp);
            });
        }

        await lines.EndAsync(link.ClusterId, json =>
        {
            json.WriteState("from", difference.From);
            json.WriteState("to", difference.To);
            json.WriteNumber("equal", difference.CountOf(ChangeKind.Equal));
            json.WriteOmissions(difference.Omissions);
        });
    }

    private static async Task<PastPoint> FindAsync(PageRequest request, ClusterLink link, KeySelector keys) =>
        await new PointFinder(link, keys, await link.HeaderAsync(keys)).FindAsync(request.Moment("at"));

    private static void WriteRevision(Utf8JsonWriter json, ListedRevision revision)
    {
        json.WriteStamp(revision.Stamp);
        foreach (ChangeKind kind in ChangePlan.Kinds)
            json.WriteNumber(WordOf(kind), revision.CountOf(kind));
        json.WriteObjects("keys", revision.Keys, each =>
        {
            json.WriteString("kind", WordOf(each.Kind));
            json.WriteBase64String("key", each.Key.Span);
        });
    }

    private static string WordOf(ChangeKind kind) => kind switch
    {
        ChangeKind.Create => "created",
        ChangeKind.Delete => "deleted",
        _ => "changed",
    };
}
