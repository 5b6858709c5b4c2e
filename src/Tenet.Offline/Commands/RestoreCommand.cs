using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline.Output;

namespace Tenet.Offline.Commands;

/// <summary><c>snapshot restore</c> (docs/spec/api.md, 10.3).</summary>
internal static class RestoreCommand
{
    public static Command Create(IFileSystem files, string tool)
    {
        Command command = new("restore <filename> --data-dir {output dir} [options]", "Restores an etcd member snapshot to an etcd directory")
        {
            ArgumentsWanted = "snapshot restore requires exactly one argument",
            Example = $"{tool} snapshot restore backup.db --data-dir restored",
        };
        RestoreFlags flags = new(command);
        Flag<bool> skipHashCheck = command.Flags.Switch("skip-hash-check", false, "Ignore snapshot integrity hash value (required if copied from data directory)");
        Flag<string> sourceWal = command.Flags.Text("source-wal-dir", "", "Path to the WAL of the member whose own database is restored (the one beside it if none given)");
        command.Run = async invocation =>
        {
            invocation.RequireArgument();
            flags.Check();
            using ProgressLine progress = new(invocation.Console);
            return await flags.RunAsync(files, invocation, progress, invocation.Arguments[0], skipHashCheck.Value, sourceWal: sourceWal.Value);
        };
        return command;
    }
}
