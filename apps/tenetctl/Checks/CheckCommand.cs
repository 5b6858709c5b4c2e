using Tenet.CommandLine;

namespace Tenet.Ctl.Checks;

/// <summary><c>check</c> and its sub-commands.</summary>
internal static class CheckCommand
{
    public static Command Create(GlobalFlags globals) =>
        new Command("check <subcommand>", "Measures the cluster under a test load")
        {
            Group = CommandGroups.Health,
        }.Add(
            CheckPerformanceCommand.Create(globals),
            CheckDataScaleCommand.Create(globals));
}
