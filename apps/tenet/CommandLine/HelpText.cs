using System.Text;
using Tenet.Hosting.Settings;

namespace Tenet.App.CommandLine;

/// <summary>The texts that <c>--help</c> and a wrong flag print.</summary>
internal static class HelpText
{
    public const string Usage = """
        Usage:

          tenet [flags]
            Start a member. The flags are etcd's: -name x, --name x, --name=x; switches as --flag or --flag=false.

          tenet --config-file <path>
            Start a member that is configured by a file, YAML or JSON. All other flags and environment variables are ignored.

          tenet init [flags]
            Found a cluster with TLS and users on this machine, and print the token for the others.

          tenet join <token> [flags]
            Make this machine a member of that cluster.

          tenet take-over [flags]
            Make the standby on this machine a cluster, after the loss of the main site.

          tenet reset [flags]
            Delete the keys, the configuration and the data of a machine that is no member any more.

          tenet grpc-proxy start [flags]
            Run the gRPC proxy.

          tenet gateway start [flags]
            Run the TCP gateway.

          tenet check-settings <file>...
            Check the settings in a systemd unit, an environment file, a Kubernetes manifest or a configuration file. Nothing is started.

          tenet --version
            Show the version.

          tenet -h | --help
            Show all flags.

        Each flag a-b can also be given as the environment variable ETCD_A_B, but not both ways at once.

        """;

    /// <summary>Formats all flags by group, each with its default and description.</summary>
    public static string Flags()
    {
        StringBuilder text = new();
        foreach (FlagGroup group in FlagTable.Groups)
        {
            text.Append(group.Title).Append(":\n");
            foreach (Flag flag in group.Flags)
                text.Append($"  --{flag.Name} '{flag.Default}'\n    {flag.Help}\n");
            text.Append('\n');
        }

        text.Append("Feature gates (--feature-gates <name>=true|false,…):\n").Append(FeatureGates.Help()).Append('\n');
        text.Append("Flag names of etcd 3.5, accepted with a warning:\n");
        foreach (Flag flag in FlagTable.All.Where(flag => (flag.AliasOf ?? flag.Gate) is not null))
            text.Append($"  --{flag.Name}\n    {(flag.AliasOf is null ? $"Use --feature-gates {flag.Gate}=true|false." : $"Use --{flag.AliasOf}.")}\n");
        text.Append("\nFlags of etcd 3.5 that have no effect and log a warning:\n");
        foreach (Flag flag in FlagTable.All.Where(static flag => flag.Standing == FlagStanding.Retired))
            text.Append($"  --{flag.Name}\n    {flag.Help}\n");
        text.Append("\nFlags that have no effect, as in etcd:\n");
        foreach (Flag flag in FlagTable.All.Where(flag => flag.Standing == FlagStanding.Ignored && flag.Help.Length == 0))
            text.Append($"  --{flag.Name}\n");
        return text.ToString();
    }
}
