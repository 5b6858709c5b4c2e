using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline;
using Tenet.Offline.Output;
using Tenet.Utl.Doctor;

namespace Tenet.Utl.Commands;

/// <summary><c>doctor</c>.</summary>
internal static class DoctorCommand
{
    public static Command Create(IFileSystem files, GlobalFlags globals)
    {
        Command command = new("doctor <data-dir>", "Checks a data directory for damage and says what to do about it; changes nothing")
        {
            Description = """
                Checks the write-ahead log, the snapshots, and every page and record of the database of a member;
                whether they agree with each other; and which versions of etcd can use the directory.
                It only reads, and does not block a running member.

                The exit code is 0 for no findings or only notices, 1 for warnings, 2 for errors.
                """,
            Example = "tenetutl doctor /var/lib/tenet",
            Group = CommandGroups.Examine,
            CheckArguments = static arguments => arguments.Count == 1 ? null : $"accepts 1 arg(s), received {arguments.Count}",
        };
        Flag<string> wal = command.Flags.Text("wal-dir", "", "Path to the WAL directory (member/wal in the data directory if none given)");
        command.Run = invocation => Task.FromResult(Run(files, globals, invocation, wal.Value));
        return command;
    }

    private static int Run(IFileSystem files, GlobalFlags globals, Invocation invocation, string wal)
    {
        string format = globals.Format("simple", "json");
        DoctorReport report;
        using (ProgressLine progress = new(invocation.Console))
        {
            try
            {
                report = new DirectoryExamination(files, progress).Run(DataDirectory.Of(invocation.Arguments[0], wal));
            }
            catch (Exception failure) when (failure is OfflineException or IOException or UnauthorizedAccessException)
            {
                // Not 1, which means warnings.
                throw new CommandException(ExitCode.BadArguments, FileProblem.Text(failure), failure);
            }
        }

        if (format == "json")
            DoctorText.WriteJson(report, invocation.Console.Out);
        else
            DoctorText.WriteSimple(report, invocation.Console.Out);
        return report.ExitCode;
    }
}
