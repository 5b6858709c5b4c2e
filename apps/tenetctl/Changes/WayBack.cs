using Tenet.Client.Past.Plans;
using Tenet.Foundation.Text;

namespace Tenet.Ctl.Changes;

/// <summary>How to undo a run: by its own revisions, which keeps what others have written. Any other cluster refuses the commands.</summary>
/// <param name="Heading">What the commands do, without a colon.</param>
/// <param name="Commands">One on each line. A run writes each key once, so their order does not matter.</param>
internal sealed record WayBack(string Heading, string Commands)
{
    /// <summary>Keeps a printed command below the 4,096 characters that a terminal takes in one line.</summary>
    private const int RangesMax = 150;

    /// <returns>Null if certainly nothing was written.</returns>
    public static WayBack? Of(ShownPlan shown, PlanOutcome outcome, GlobalFlags globals)
    {
        if (outcome.RevisionBefore == 0)
            return null;
        IEnumerable<string> lines = outcome.Revisions.Parts(RangesMax).Select(part => Line("rollback", $"--only {part} --cluster-id {HexId.Text(shown.Plan.ClusterId)}"));
        if (!outcome.HasLostAnswers)
            return new("To undo this", string.Join('\n', lines));
        return new(
            "To undo this, except for writes whose answer was lost. `history` shows their revisions",
            string.Join('\n', lines.Append(Line("history", $"--since {outcome.RevisionBefore} --limit 0 --show 1"))));

        string Line(string command, string changes) => UndoCommand.Text(globals, command, shown.Prefix.Span, [.. shown.KeyWords, changes]);
    }
}
