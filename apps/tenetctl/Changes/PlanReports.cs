using Tenet.Client.Calls;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Reading;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;

namespace Tenet.Ctl.Changes;

/// <summary>The preview of a plan and its outcome, as text and as JSON. Only the text can show values.</summary>
internal static class PlanReports
{
    public static string Keys(long count) => count == 1 ? "1 key" : $"{count:N0} keys";

    /// <summary>Says why a run has ended early.</summary>
    public static string Reason(Exception stop) => stop switch
    {
        OperationCanceledException => "interrupted",
        CallException call => ConnectionFailure.Text(call),
        _ => stop.Message,
    };

    public static void WritePreview(OutputWriter output, ShownPlan shown, IReadOnlyList<string> endpoints, long shownMax)
    {
        ChangePlan plan = shown.Plan;
        output.Line(shown.Title);
        output.Line($"Cluster {HexId.Text(plan.ClusterId)} at {PrintedText.Name(string.Join(',', endpoints))}, revision {plan.Revision}");
        if (shown.Point is { } point)
            output.Line($"Point: {point}");
        output.Line();
        foreach (ChangeKind kind in ChangePlan.Kinds)
        {
            foreach (Change change in Shown(plan, kind, shownMax))
            {
                output.Line($"  {Verb(kind)}  {PrintedText.Name(change.Key.Span)}{Details(change)}");
                foreach (string line in shown.ShowsValues && change.After is { } after ? ValueDifference.Lines(change.Key, change.Before?.Value, after.Value, showsSecrets: false) : [])
                    output.Line($"      {line}");
            }

            if (plan.CountOf(kind) > shownMax)
                output.Line($"  {Verb(kind)}  ... and {plan.CountOf(kind) - shownMax:N0} more (--show=0 lists all)");
        }

        if (plan.Count > 0)
            output.Line();
        foreach (KeyNote note in plan.Notes.Where(static note => note.Count > 0))
        {
            note.Write(output, shownMax);
            output.Line();
        }

        if (shown.IsRestricted)
            output.Line($"{Omissions.Restriction}.\n");
        if (shown is { NeedsStoppedControllers: true, HasStoppedControllers: false })
            output.Line($"{Rollback.ControllersWarning}.\n");
        if (shown.NoWayBack is { } warning)
            output.Line($"{warning}\n");
        output.Line($"{string.Join(", ", ChangePlan.Kinds.Select(kind => $"{plan.CountOf(kind):N0} to {Verb(kind)}"))}, {plan.EqualKeys:N0} equal.");
        output.Flush();
    }

    public static void WriteOutcome(OutputWriter output, ChangePlan plan, PlanOutcome outcome, WayBack? undo)
    {
        foreach (KeyNote note in outcome.Notes)
            note.Write(output, KeyNote.KeysMax);
        output.Line($"Created {outcome.DoneOf(ChangeKind.Create):N0}, changed {outcome.DoneOf(ChangeKind.Change):N0}, deleted {outcome.DoneOf(ChangeKind.Delete):N0}.");
        if (outcome.AlreadyDone > 0)
            output.Line($"Already as planned: {Keys(outcome.AlreadyDone)}.");
        if (plan.Count > outcome.Reached)
            output.Line($"Not written: {Keys(plan.Count - outcome.Reached)}.");
        if (undo is not null)
            output.Line($"{undo.Heading}:\n  {undo.Commands.ReplaceLineEndings("\n  ")}");
        output.Flush();
    }

    /// <summary>Writes one object. It has no outcome if nothing was tried.</summary>
    public static void WriteJson(OutputWriter output, ShownPlan shown, long shownMax, PlanOutcome? outcome, WayBack? undo)
    {
        ChangePlan plan = shown.Plan;
        GoJsonWriter json = new();
        json.BeginObject().Name("cluster_id").Text(HexId.Text(plan.ClusterId)).Name("revision").Number(plan.Revision);
        if (shown.Point is { } point)
            json.Name("point").Text(point.ToString());
        if (shown.IsRestricted)
            json.Name("restricted").Truth(true);
        if (shown.NeedsStoppedControllers)
            json.Name("needs_stopped_controllers").Truth(true);
        if (shown.NoWayBack is { } warning)
            json.Name("undo_at_risk").Text(warning);
        foreach (ChangeKind kind in ChangePlan.Kinds)
        {
            json.Name(Verb(kind)).BeginObject().Name("count").Number(plan.CountOf(kind)).Name("keys").BeginArray();
            foreach (Change change in Shown(plan, kind, shownMax))
                json.Bytes(change.Key.Span);
            json.EndArray().EndObject();
        }

        json.Name("equal").Number(plan.EqualKeys);
        plan.Notes.ForEach(note => note.Write(json));
        if (outcome is not null)
            WriteOutcome(json.Name("outcome"), plan, outcome, undo);
        output.Line(json.EndObject().ToString());
        output.Flush();
    }

    private static void WriteOutcome(GoJsonWriter json, ChangePlan plan, PlanOutcome outcome, WayBack? undo)
    {
        json.BeginObject();
        foreach (ChangeKind kind in ChangePlan.Kinds)
            json.Name(Verb(kind) + "d").Number(outcome.DoneOf(kind));
        json.Name("already_as_planned").Number(outcome.AlreadyDone).Name("not_written").Number(plan.Count - outcome.Reached);
        foreach (KeyNote note in outcome.Notes)
            note.Write(json);
        if (outcome.Stop is { } stop)
            json.Name("error").Text(Reason(stop));
        if (undo is not null)
            json.Name("revision_before").Number(outcome.RevisionBefore).Name("undo").Text(undo.Commands);
        json.EndObject();
    }

    private static IEnumerable<Change> Shown(ChangePlan plan, ChangeKind kind, long shownMax) => plan.Read(kind).Take((int)Math.Min(shownMax, int.MaxValue));

    private static string Verb(ChangeKind kind) => kind.ToString().ToLowerInvariant();

    private static string Details(Change change) => change.After switch
    {
        null => "",
        { Lease: 0 } after => $"  ({ByteCounts.Format(after.Value.Length)})",
        { } after => $"  ({ByteCounts.Format(after.Value.Length)}, lease {after.Lease:x16})",
    };
}
