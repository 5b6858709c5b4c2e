using System.Runtime.InteropServices;
using System.Text;
using Tenet.Foundation;
using Tenet.Hosting.Settings;
using Tenet.Server;

namespace Tenet.App.CommandLine;

/// <summary>The texts that <c>--help</c> and <c>--version</c> print.</summary>
internal static class HelpText
{
    /// <summary>Scripts find etcd's lines by their position, so Tenet's version comes last.</summary>
    public static string Version() => $"""
        etcd Version: {MemberOptions.ServerVersion}
        Git SHA: {ProductVersion.Commit}
        Tenet on {RuntimeInformation.FrameworkDescription}
        OS/Arch: {(OperatingSystem.IsLinux() ? "linux" : RuntimeInformation.OSDescription)}/{RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()}
        Tenet Version: {ProductVersion.Text}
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
