using System.Collections;
using Tenet.Client.Discovery;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;

namespace Tenet.Ctl;

/// <summary>Creates the tool with its commands and common flags.</summary>
internal static class CommandTree
{
    public const string Name = "tenetctl";

    /// <param name="records">Finds the endpoints of a cluster in DNS; null for the system's DNS servers.</param>
    /// <param name="contexts">The user's contexts; null for none.</param>
    /// <param name="variables">The environment; null for that of the process.</param>
    public static CommandProgram Create(SrvRecords? records = null, ContextStore? contexts = null, IDictionary? variables = null)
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
        GlobalFlags globals = new(root.PersistentFlags, () => records ?? SrvRecords.OfSystem(), contexts) { Variables = variables ?? Environment.GetEnvironmentVariables() };
        root.Add(DataCommands.Create(globals));
        root.Add(AdministrationCommands.Create(globals));
        PrintedConnection.AdviseInErrors(root, globals);
        return new CommandProgram(root, CommandGroups.Utility)
        {
            EtcdVersion = Tool.VersionCommand.Version,
            HelpEnding = $"Use \"{Name} options\" for a list of global command-line options (applies to all commands).\n",
        };
    }
}
