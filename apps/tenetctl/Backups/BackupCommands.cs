using Tenet.Client.Backups;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Usage;

namespace Tenet.Ctl.Backups;

/// <summary><c>backup</c> and its sub-commands.</summary>
internal static class BackupCommands
{
    private const string Search = """
        The member that writes the archive is looked for at the given endpoints, and then at the client URLs of the other members.
        If authentication is enabled, it needs the root role. Members of etcd have no archive.
        """;

    public static Command Create(GlobalFlags globals) => new Command("backup <subcommand>", "Checks the continuous archive, or adds a copy to it")
    {
        Group = CommandGroups.Copies,
        Description = "Checks the archive that members write with --backup-url, or adds a copy to it. `tenetutl backup` reads and restores it.",
    }.Add(Status(globals), Now(globals));

    private static Command Status(GlobalFlags globals) => new("status", "Shows whether the archive is well, and what can be restored")
    {
        Description = $"""
            Shows whether the archive is well, and what can be restored.

            The exit code is 0 only if the writer has no problems, and every member confirms that it could continue the archive.

            {Search}
            """,
        Example = "tenetctl backup status",
        Run = invocation => RunAsync(globals, invocation, static async (session, calls) =>
        {
            ArchiveSurvey survey = await TakeoverSurvey.RunAsync(ArchiveCalls.Link(session, calls), ArchiveCalls.ForTerminal);
            ArchiveVerdict verdict = ArchiveVerdict.Of(survey);
            session.Display.Show(BackupReports.Status(survey, verdict));
            if (survey.Writers.Count == 0)
                throw new CommandException(ExitCode.Error, verdict.Text);
            return verdict.IsWell ? ExitCode.Success : ExitCode.Error;
        }),
    };

    private static Command Now(GlobalFlags globals) => new("now", "Copies the database into the archive, and waits until the copy is durable")
    {
        ArgumentsWanted = "backup now command takes no arguments",
        Description = $"""
            Copies the database into the archive, and waits until the copy is durable.

            That can take many minutes, and has no time limit unless --command-timeout is given.

            {Search}
            """,
        Example = "tenetctl backup now",
        Run = invocation => RunAsync(globals, invocation, async (session, calls) =>
        {
            session.Display.Show(await CopyOnDemand.RunAsync(session, calls, globals.CommandTimeout.IsGiven ? session.Bounded : new()));
            return ExitCode.Success;
        }),
    };

    private static async Task<int> RunAsync(GlobalFlags globals, Invocation invocation, Func<Session, Invocation, Task<int>> run)
    {
        await using Session session = await Session.OpenAsync(globals, invocation);
        // Checked first, so that no copy is made for nothing.
        session.Display.RequireOwnFormat();
        return await run(session, globals.Debug.Value ? invocation : UsageErrors.WithoutWarnings(invocation, invocation.Cancellation));
    }
}
