using Tenet.Client.Discovery;
using Tenet.CommandLine;

namespace Tenet.Ctl;

/// <summary>Creates the tool with its commands and common flags.</summary>
internal static class CommandTree
{
    public const string Name = "tenetctl";

    /// <param name="records">Finds the endpoints of a cluster in DNS; null for the system's DNS servers.</param>
    public static CommandProgram Create(SrvRecords? records = null)
    {
        Command root = new(Name, "Works with a running cluster of Tenet or etcd")
        {
            Description = $"""
                {Product.About}

                tenetctl works with a running cluster of Tenet or etcd. It has the commands of etcdctl, and adds history, undo, backups and more.
                """,
            Example = """
                tenetctl put /app/name shop
                tenetctl get /app/ --prefix
                tenetctl history /app/
                tenetctl status
                """,
            Groups = CommandGroups.All,
        };
        root.Help.IsHidden = true;
        GlobalFlags globals = new(root.PersistentFlags, () => records ?? SrvRecords.OfSystem());
        root.Add(DataCommands.Create(globals));
        root.Add(AdministrationCommands.Create(globals));
        return new CommandProgram(root, CommandGroups.Utility)
        {
            EtcdVersion = Tool.VersionCommand.Version,
            HelpEnding = $"Use \"{Name} options\" for a list of global command-line options (applies to all commands).\n",
        };
    }
}
