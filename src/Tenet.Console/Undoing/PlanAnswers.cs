using Google.Protobuf;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Reading;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;

namespace Tenet.WebConsole.Undoing;

/// <summary>The routes that make and write plans.</summary>
internal static class PlanAnswers
{
    /// <summary>The page cannot stop a request that is under way, so it sends no plan at once that is far beyond a transaction.</summary>
    private const int WholeBytesMax = 8 << 20;

    /// <summary>Each is a count of its keys.</summary>
    private const int CountedPrefixesMax = 16;

    public static async Task RollbackAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        using Rollback rollback = await PlannerOf(request, link).PlanAsync(request.Selection());
        await SendAsync(rollback, lines);
    }

    /// <summary>The way back from a part of a plan that the page has had written.</summary>
    public static async Task InverseAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        using Rollback rollback = await PlannerOf(request, link).InvertAsync(ChangesOf(request, KeyNote.KeysMax));
        await SendAsync(rollback, lines);
    }

    /// <summary>What the page needs before it offers a plan: whether that can be undone, and how much of it one request may have.</summary>
    public static async Task OutlookAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        // The page reads no values for a deletion, so it names the prefixes.
        long replacedBytes = request.Number<long>("replacedBytes");
        foreach (PageRequest deleted in request.List("deleted").Take(CountedPrefixesMax))
            replacedBytes += (await UndoRisk.SpaceAsync(link, deleted.Bytes("prefix")))?.Total?.LiveBytes ?? 0;
        string? warning = await UndoRisk.WarningAsync(link, request.Number<long>("writtenBytes"), replacedBytes);
        await lines.EndAsync(link.ClusterId, json =>
        {
            json.WriteString("noWayBack", warning);
            json.WriteNumber("bytesMax", Math.Min(request.Limits.BodyBytesMax, WholeBytesMax));
            json.WriteNumber("changesMax", request.Limits.ChangesMax);
        });
    }

    /// <summary>Writes a plan or a part of it. A key that the answer does not name was not written.</summary>
    public static async Task WriteAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        List<(ByteString Key, long? Revision)> settled = [];
        ResponseHeader preview = new() { ClusterId = request.Number<ulong>("cluster"), Revision = request.Number<long>("revision") };
        PlanOutcome outcome = await new PlanWriter(link.Calls, link.Bounded, preview, ChangesOf(request, request.Limits.ChangesMax), link.Cancellation)
        {
            ReadsAtOnce = link.ReadsAtOnce,
            NamedKeysMax = request.Limits.ChangesMax,
            StopsAtConflict = request.Is("stopsAtConflict"),
            Settled = (change, revision) => settled.Add((change.Key, revision)),
        }.RunAsync();
        await lines.EndAsync(link.ClusterId, json =>
        {
            json.WriteObjects("settled", settled, each =>
            {
                json.WriteBase64String("key", each.Key.Span);
                if (each.Revision is { } revision)
                    json.WriteNumber("revision", revision);
            });
            json.WriteNotes("skipped", outcome.Notes);
            json.WriteNumber("revisionBefore", outcome.RevisionBefore);
            json.WriteString("stop", outcome.Stop?.Message);
            json.WriteBoolean("isPrefixFull", outcome.IsStoppedByFullPrefix);
        });
    }

    private static RollbackPlanner PlannerOf(PageRequest request, ClusterLink link) =>
        new(link) { KeepsLeased = request.Is("keepsLeased"), ChangesLocks = request.Is("changesLocks"), RestoresExpired = request.Is("restoresExpired"), KeepsLiveValues = true };

    /// <summary>The changes go in the order of writing.</summary>
    private static async Task SendAsync(Rollback rollback, AnswerLines lines)
    {
        ChangePlan plan = rollback.Plan;
        foreach (Change change in ChangePlan.Kinds.SelectMany(plan.Read))
            await lines.ItemAsync(json => json.WriteChange(change));
        KeyNote[] leftOut = [rollback.WrittenSince, rollback.Expired, rollback.Leased, rollback.Locks, rollback.Protection];
        await lines.EndAsync(plan.ClusterId, json =>
        {
            json.WriteState("from", rollback.From);
            json.WriteState("to", rollback.To);
            json.WriteNumber("revision", plan.Revision);
            json.WriteNumber("equal", plan.EqualKeys);
            json.WriteNotes("leftOut", leftOut);
            json.WriteNotes("warnings", plan.Notes.Except(leftOut));
            json.WriteOmissions(rollback.Omissions);
            json.WriteString("controllers", rollback.NeedsStoppedControllers ? Rollback.ControllersWarning : null);
        });
    }

    /// <summary>A request has no more changes than the notes of its answer can name.</summary>
    private static Change[] ChangesOf(PageRequest request, int changesMax)
    {
        Change[] changes = [.. request.List("changes").Take(changesMax + 1).Select(ChangeOf)];
        return changes.Length > 0 && changes.Length <= changesMax ? changes : throw new FormatException($"a request must have between 1 and {changesMax} changes");
    }

    private static Change ChangeOf(PageRequest fields)
    {
        ByteString key = fields.Bytes("key");
        Change change = new(KeyOf(key, fields.Part("before")), KeyOf(key, fields.Part("after"))) { IsTied = fields.Is("isTied") };
        return key.IsEmpty || change is (null, null) ? throw new FormatException("a change needs a key, and what it is before or after") : change;
    }

    private static KeyValue? KeyOf(ByteString key, PageRequest? side) => side is { } fields
        ? new() { Key = key, Value = fields.Bytes("value"), Lease = fields.Number<long>("lease"), ModRevision = fields.Number<long>("revision") }
        : null;
}
