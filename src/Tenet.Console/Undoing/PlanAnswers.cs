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
    public static async Task RollbackAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        using Rollback rollback = await PlannerOf(request, link).PlanAsync(request.Selection());
        await SendAsync(rollback, lines);
    }

    /// <summary>The way back from a part of a plan that the page has had written.</summary>
    public static async Task InverseAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        using Rollback rollback = await PlannerOf(request, link).InvertAsync(ChangesOf(request));
        await SendAsync(rollback, lines);
    }

    /// <summary>Writes a part of a plan. A key that the answer does not name was not written.</summary>
    public static async Task WriteAsync(PageRequest request, ClusterLink link, AnswerLines lines)
    {
        List<(ByteString Key, long? Revision)> settled = [];
        ResponseHeader preview = new() { ClusterId = request.Number<ulong>("cluster"), Revision = request.Number<long>("revision") };
        PlanOutcome outcome = await new PlanWriter(link.Calls, link.Bounded, preview, ChangesOf(request), link.Cancellation)
        {
            ReadsAtOnce = link.ReadsAtOnce,
            StopsAtConflict = request.Is("stopsAtConflict"),
            Settled = (change, revision) => settled.Add((change.Key, revision)),
        }.RunAsync(static _ => { });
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

    /// <summary>A part is so short that the notes name all of its keys.</summary>
    private static Change[] ChangesOf(PageRequest request)
    {
        Change[] changes = [.. request.List("changes").Take(KeyNote.KeysMax + 1).Select(ChangeOf)];
        return changes.Length is > 0 and <= KeyNote.KeysMax ? changes : throw new FormatException($"a request must have between 1 and {KeyNote.KeysMax} changes");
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
