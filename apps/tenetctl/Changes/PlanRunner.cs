using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Processes;
using Tenet.Foundation.Text;

namespace Tenet.Ctl.Changes;

/// <summary>Shows a plan, asks, writes it, and says what was done and how to undo it.</summary>
internal sealed class PlanRunner(Session session, GlobalFlags globals, PlanFlags flags)
{
    private bool IsJson => session.Display.Format == OutputFormat.Json;

    /// <summary>Refuses other formats than simple and JSON. A command calls it before it reads much.</summary>
    /// <exception cref="CommandException">The format is another one.</exception>
    public static void CheckFormat(Session session)
    {
        if (session.Display.Format is not (OutputFormat.Simple or OutputFormat.Json))
            throw OutputFormats.Unsupported(session.Display.Format);
    }

    /// <summary>Returns if all keys of the plan are as planned, or after a dry run.</summary>
    /// <exception cref="CommandException">The answer was no, keys were skipped, or the writing has stopped. The outcome has been printed.</exception>
    public async Task RunAsync(ChangePlan plan)
    {
        CheckFormat(session);
        plan.Complete();
        if (!IsJson)
            PlanReports.WritePreview(session.Console.Out, plan, session.Endpoints, flags.ShownMax);
        if (flags.DryRun.Value || plan.Count == 0)
        {
            ShowUnwritten(plan);
            return;
        }

        if (!flags.Yes.Value)
            Ask(plan);

        // Until the outcome is printed, Ctrl+C must not end the process.
        using Interruption interruption = new(hasPrinted: true, session.Cancellation);
        PlanOutcome outcome = await WriteAsync(plan, interruption.Token);
        Show(plan, outcome);
        if (outcome.Stop is { } stop)
            throw new CommandException(ExitCode.Error, $"{stop}. {outcome.Done:N0} of {PlanReports.Keys(plan.Count)} written. {plan.Repetition} for the rest");
        long open = outcome.Notes.Sum(static note => note.Count);
        if (open > 0)
            throw new CommandException(ExitCode.Error, $"{open:N0} of {PlanReports.Keys(plan.Count)} skipped or in doubt. {plan.Repetition} for a new preview");
    }

    private void ShowUnwritten(ChangePlan plan)
    {
        if (IsJson)
            PlanReports.WriteJson(session.Console.Out, plan, flags.ShownMax, null, null);
        else
            session.Console.Out.Line(plan.Count == 0 ? "Nothing to write." : "Dry run: nothing was written.");
    }

    private void Ask(ChangePlan plan)
    {
        CommandConsole console = session.Console;
        if (!console.InputIsTerminal)
            throw new CommandException(ExitCode.Error, "nothing was written, because there is no terminal to ask at. Add --yes to write, or --dry-run to see only the preview");

        // Whoever is asked must see the preview, also if the output goes to a file.
        if (IsJson || (console.ErrorIsTerminal && !console.OutputIsTerminal))
            PlanReports.WritePreview(console.Error, plan, session.Endpoints, flags.ShownMax);
        console.Error.Write($"Write {PlanReports.Keys(plan.Count)} in cluster {HexId.Text(plan.ClusterId)}? [y/N] ");
        console.Error.Flush();
        if (console.In.ReadLine()?.Trim().ToLowerInvariant() is not ("y" or "yes"))
            throw new CommandException(ExitCode.Error, "nothing was written, because the answer was not yes");
    }

    private async Task<PlanOutcome> WriteAsync(ChangePlan plan, CancellationToken interruption)
    {
        session.WritesWarnings = false;
        using ProgressLine progress = new(session.Console);
        PlanWriter writer = new(session.Calls, session.Bounded, plan, interruption);
        return await writer.RunAsync(reached => progress.Show($"Writing: {reached:N0} of {PlanReports.Keys(plan.Count)}"));
    }

    private void Show(ChangePlan plan, PlanOutcome outcome)
    {
        IEnumerable<string> commands = plan.UndoPrefixes.Select(prefix => UndoCommand.Text(globals, prefix.Span, outcome.RevisionBefore));
        string? undo = outcome.RevisionBefore == 0 ? null : string.Join('\n', commands);
        if (IsJson)
            PlanReports.WriteJson(session.Console.Out, plan, flags.ShownMax, outcome, undo);
        else
            PlanReports.WriteOutcome(session.Console.Out, plan, outcome, undo);
    }
}
