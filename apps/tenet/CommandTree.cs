using Tenet.App.Checking;
using Tenet.App.CommandLine;
using Tenet.App.Proxies;
using Tenet.App.Setup;
using Tenet.CommandLine;

namespace Tenet.App;

/// <summary>The program's commands. A member's own flags are not here, because they follow Go's rules (<see cref="CommandLine.FlagParser"/>).</summary>
internal static class CommandTree
{
    public static CommandProgram Create(MemberRunner runMember, Func<string, string>? errorEnding = null)
    {
        Command root = new("tenet [flags]", "Runs a member of a Tenet or etcd cluster")
        {
            Description = $"""
                {Product.About}

                Without a command, tenet runs a member. `tenetctl` works with the running cluster, and `tenetutl` with its files.

                A member takes etcd's flags, which `tenet --help` lists. Each flag a-b can also be the variable ETCD_A_B, but not both at once.
                With --config-file, a YAML or JSON file takes the place of all flags and variables.
                """,
            Example = """
                # A single member for development, with its data in ./default.etcd
                tenet

                # A member with settings
                tenet --name n1 --data-dir /var/lib/tenet
                tenet --config-file tenet.yaml

                # The first machine of a cluster for production
                tenet init
                """,
            Groups = CommandGroups.All,
            Run = _ => runMember([]),
        };
        root.Help.IsHidden = true;
        root.Add([.. SetupCommands.Create(runMember), .. ProxyCommands.Create(), CheckCommand.Create(), Version()]);
        return new CommandProgram(root, CommandGroups.Utility) { ErrorEnding = errorEnding ?? (static _ => "") };
    }

    private static Command Version() => new("version", "Prints the version")
    {
        Group = CommandGroups.Utility,
        Example = "tenet version",
        Run = static invocation =>
        {
            invocation.Console.Out.Line(HelpText.Version());
            return Task.FromResult(ExitCode.Success);
        },
    };
}
