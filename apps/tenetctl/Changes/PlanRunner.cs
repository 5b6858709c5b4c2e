using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Past.Plans;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Processes;
using Tenet.Foundation.Text;
using Tenet.Offline.Output;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Changes;

/// <summary>Shows a plan, asks, writes it, and says what was done and how to undo it.</summary>
internal sealed class PlanRunner(Session session, GlobalFlags globals, PlanFlags flags)
{
    /// <summary>True to write nothing, whatever the flags say.</summary>
    public bool IsPreviewOnly { get; init; }

    private bool IsJson => session.Display.Format == OutputFormat.Json;

    /// <summary>Refuses other formats than text and JSON. A command calls it before it reads much.</summary>
    /// <exception cref="CommandException">The format is another one.</exception>
    public static void CheckFormat(Session session)
    {
        session.Display.RequireOwnFormat();
    }

    /// <summary>Returns if all keys of the plan are as planned, or after a dry run.</summary>
    /// <exception cref="CommandException">The answer was no, keys were skipped, or the writing has stopped. The outcome has been printed.</exception>
    public async Task RunAsync(ShownPlan shown)
    {
        ChangePlan plan = shown.Plan;
        CheckFormat(session);
        plan.Complete();
        session.WritesWarnings = false;
        shown = shown with { NoWayBack = await NoWayBackAsync(shown) };
        if (!IsJson)
            PlanReports.WritePreview(session.Console.Out, shown, session.Endpoints, flags.ShownMax);
        if (shown.Warning is { } warning)
            Warn(warning);

        if (flags.DryRun.Value || IsPreviewOnly || plan.Count == 0)
        {
            ShowUnwritten(shown);
            return;
        }

        bool controllersMayRun = shown is { NeedsStoppedControllers: true, HasStoppedControllers: false };
        if (!flags.Yes.Value)
            Ask(shown, controllersMayRun);
        else if (controllersMayRun)
            throw new CommandException(ExitCode.Error, "nothing was written, because Kubernetes' controllers may be running. Stop the controller managers, and add --controllers-stopped");

        // Until the outcome is printed, Ctrl+C must not end the process.
        using Interruption interruption = new(hasPrinted: true, session.Cancellation);
        PlanOutcome outcome = await WriteAsync(plan, interruption.Token);
        Show(shown, outcome);
        if (outcome.Stop is { } stop)
            throw new CommandException(ExitCode.Error, $"{PlanReports.Reason(stop)}. {outcome.Done:N0} of {PlanReports.Keys(plan.Count)} written. {AfterStop(outcome, shown)}");
        long open = outcome.Notes.Sum(static note => note.Count);
        if (open > 0)
            throw new CommandException(ExitCode.Error, $"{open:N0} of {PlanReports.Keys(plan.Count)} skipped or in doubt. {shown.Repetition} for a new preview");
    }

    private static string AfterStop(PlanOutcome outcome, ShownPlan shown) => outcome switch
    {
        { Stop: CallException { Code: StatusCode.PermissionDenied } } => $"This user may not write all of them. {shown.Repetition} as a user who may, or select fewer keys",
        { IsStoppedByFullPrefix: true } => $"{shown.Repetition} once the prefix has space for the result",
        { Stop: NoSpaceException } => $"'tenetctl usage' says how to get space. {shown.Repetition} for the rest",
        _ => $"{shown.Repetition} for the rest",
    };

    private async Task<string?> NoWayBackAsync(ShownPlan shown) =>
        await UndoRisk.WarningAsync(new(session.Calls, session.Bounded, session.Cancellation), shown.Plan.Bytes, shown.Plan.ReplacedBytes) is { } warning
            ? $"{warning}. Save them first:\n  {UndoCommand.Text(globals, "export -o FILE", shown.Prefix.Span, [])}"
            : null;

    private void Warn(string warning)
    {
        session.Console.Error.Line($"Warning: {session.InAdvice(warning)}.");
        session.Console.Error.Flush();
    }

    private void ShowUnwritten(ShownPlan shown)
    {
        if (IsJson)
            PlanReports.WriteJson(session.Console.Out, shown, flags.ShownMax, null, null);
        else
            session.Console.Out.Line(shown.Plan.Count == 0 ? "Nothing to write." : "Dry run: nothing was written.");
    }

    private void Ask(ShownPlan shown, bool controllersMayRun)
    {
        CommandConsole console = session.Console;
        if (!console.InputIsTerminal)
            throw new CommandException(ExitCode.Error, "nothing was written, because there is no terminal to ask at. Add --yes to write, or --dry-run to see only the preview");

        // Whoever is asked must see the preview, also if the output goes to a file.
        if (IsJson || (console.ErrorIsTerminal && !console.OutputIsTerminal))
            PlanReports.WritePreview(console.Error, shown, session.Endpoints, flags.ShownMax);
        if (controllersMayRun)
            RequireYes(console, $"Are the controller managers stopped{session.ContextNote}?");
        RequireYes(console, $"Write {PlanReports.Keys(shown.Plan.Count)} in cluster {HexId.Text(shown.Plan.ClusterId)}{session.ContextNote}?");
    }

    private static void RequireYes(CommandConsole console, string question)
    {
        console.Error.Write($"{question} [y/N] ");
        console.Error.Flush();
        if (console.In.ReadLine()?.Trim().ToLowerInvariant() is not ("y" or "yes"))
            throw new CommandException(ExitCode.Error, "nothing was written, because the answer was not yes");
    }

    private async Task<PlanOutcome> WriteAsync(ChangePlan plan, CancellationToken interruption)
    {
        using ProgressLine progress = new(session.Console);
        PlanWriter writer = new(session.Calls, session.Bounded, plan, interruption) { Progress = reached => progress.Show($"Writing: {reached:N0} of {PlanReports.Keys(plan.Count)}") };
        return await writer.RunAsync();
    }

    private void Show(ShownPlan shown, PlanOutcome outcome)
    {
        WayBack? undo = WayBack.Of(shown, outcome, globals);
        if (IsJson)
            PlanReports.WriteJson(session.Console.Out, shown, flags.ShownMax, outcome, undo);
        else
            PlanReports.WriteOutcome(session.Console.Out, shown.Plan, outcome, undo);
    }
}
