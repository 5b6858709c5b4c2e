using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Foundation.Files;
using Tenet.Offline.Commands;

namespace Tenet.Ctl.Maintenance;

/// <summary><c>snapshot</c> and its sub-commands.</summary>
internal static class SnapshotCommands
{
    public static Command Create(GlobalFlags globals) => new Command("snapshot <subcommand>", "Saves the database of a member to a file")
    {
        Group = CommandGroups.Copies,
    }.Add(Save(globals), Status(globals), Restore());

    private static Command Status(GlobalFlags globals) => new("status <filename>", "[deprecated] Gets backend snapshot status of a given file")
    {
        ArgumentsWanted = "snapshot status requires exactly one argument",
        Example = "tenetctl snapshot status backup.db -w table",
        Run = invocation =>
        {
            Deprecation.Warn(invocation, "snapshot status");
            return Task.FromResult(OfflineCommands.ShowStatus(OsFileSystem.Instance, invocation, globals.WriteOut.Value, lockTimeout: null, asEtcd35: true));
        },
    };

    private static Command Restore()
    {
        Command restore = RestoreCommand.Create(OsFileSystem.Instance, CommandTree.Name);
        Func<Invocation, Task<int>> run = restore.Run!;
        restore.Run = invocation =>
        {
            Deprecation.Warn(invocation, "snapshot restore");
            return run(invocation);
        };
        return restore;
    }

    private static Command Save(GlobalFlags globals) => new("save <filename>", "Stores an etcd node backend snapshot to a given file")
    {
        ArgumentsWanted = "snapshot save expects one argument <filename>",
        Example = """
              # The database of one member, as it is now
              tenetctl --endpoints=127.0.0.1:2379 snapshot save /backup/etcd-snapshot.db

              # From a member that asks for certificates
              tenetctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/etcd/ca.crt --cert=/etc/etcd/etcd.crt --key=/etc/etcd/etcd.key snapshot save /backup/etcd-snapshot.db

              # No longer than a minute
              tenetctl --command-timeout=1m snapshot save /backup/etcd-snapshot.db
            """,
        Run = async invocation =>
        {
            string path = invocation.RequireArgument();
            await using Session session = await Session.OpenAsync(globals, invocation, isForOneMember: true);
            if (session.Endpoints.Count != 1)
                throw new CommandException(ExitCode.Interrupted, $"snapshot must be requested to one selected node, not multiple [{string.Join(' ', session.Endpoints)}]");
            await session.RequireMemberAsync(ExitCode.Interrupted);
            // There is no time limit for the transfer, unless the flag was given.
            TimeSpan? limit = globals.CommandTimeout.IsGiven ? globals.CommandTimeout.Value : null;
            string version = await new SnapshotDownload(session, path).RunAsync(new() { Timeout = limit });
            invocation.Console.Out.Line($"Snapshot saved at {path}");
            if (version.Length > 0)
                invocation.Console.Out.Line($"Server version {TerminalText.Safe(version)}");
            return ExitCode.Success;
        },
    };
}
