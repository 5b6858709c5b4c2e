using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline.Commands;
using Tenet.Server;
using Tenet.Utl.Backups;

namespace Tenet.Utl.Commands;

/// <summary>Creates the tool with its commands and common flags.</summary>
internal static class CommandTree
{
    public const string Name = "tenetutl";

    public static CommandProgram Create(IFileSystem files)
    {
        Command root = new(Name, "An administrative command line tool for etcd3.");
        GlobalFlags globals = new(root.PersistentFlags);
        root.Add(
            Snapshot(files, globals),
            DatabaseCommands.Defrag(files, globals),
            DatabaseCommands.HashKv(files, globals),
            DatabaseCommands.Migrate(files, globals),
            BackupCommands.Create(files, globals.WriteOut),
            BoltCommandTree.Create(files, globals),
            WalCommands.Create(files, globals),
            DoctorCommand.Create(files, globals),
            SpaceCommand.Create(files, globals),
            VersionCommand.Create(),
            CompletionCommand.Create(Name));
        return new CommandProgram(root) { DescribesInHelp = false, EtcdVersion = MemberOptions.ServerVersion };
    }

    private static Command Snapshot(IFileSystem files, GlobalFlags globals) => new Command("snapshot <subcommand>", "Manages etcd node snapshots").Add(
        new Command("status <filename>", "Gets backend snapshot status of a given file")
        {
            Description = """
                When --write-out is set to simple, this command prints out comma-separated status lists for each endpoint.
                The items in the lists are hash, revision, total keys, total size, version.
                """,
            Run = invocation => Task.FromResult(OfflineCommands.ShowStatus(files, invocation, globals.WriteOut.Value, globals.LockTimeout, asEtcd35: false)),
        },
        RestoreCommand.Create(files),
        SalvageCommand.Create(files, globals));
}
