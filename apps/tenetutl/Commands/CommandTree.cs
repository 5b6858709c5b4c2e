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
        Command root = new(Name, "Works with the files of Tenet or etcd")
        {
            Description = $"""
                {Product.About}

                tenetutl works with its files, and needs no cluster: snapshots, archives and data directories. It has the commands of etcdutl, and more.
                """,
            Example = """
                tenetutl snapshot restore backup.db --data-dir restored
                tenetutl doctor /var/lib/tenet
                """,
            Groups = CommandGroups.All,
        };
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
            CompletionCommand.Create(Name, CommandGroups.Utility));
        return new CommandProgram(root, CommandGroups.Utility) { EtcdVersion = MemberOptions.ServerVersion };
    }

    private static Command Snapshot(IFileSystem files, GlobalFlags globals) => new Command("snapshot <subcommand>", "Checks, restores and salvages snapshots")
    {
        Group = CommandGroups.Restore,
    }.Add(
        new Command("status <filename>", "Gets backend snapshot status of a given file")
        {
            ArgumentsWanted = "snapshot status requires exactly one argument",
            Description = """
                When --write-out is set to simple, this command prints out comma-separated status lists for each endpoint.
                The items in the lists are hash, revision, total keys, total size, version.
                """,
            Example = "tenetutl snapshot status backup.db -w table",
            Run = invocation => Task.FromResult(OfflineCommands.ShowStatus(files, invocation, globals.WriteOut.Value, globals.LockTimeout, asEtcd35: false)),
        },
        RestoreCommand.Create(files, Name),
        SalvageCommand.Create(files, globals));
}
