using Tenet.CommandLine;

namespace Tenet.Ctl.Changes;

/// <summary>The flags of every command that shows a plan and asks.</summary>
internal sealed class PlanFlags(FlagSet flags)
{
    public Flag<bool> Yes { get; } = flags.Switch("yes", 'y', false, "write without asking");

    public Flag<bool> DryRun { get; } = flags.Switch("dry-run", false, "show the preview and write nothing");

    public Flag<uint> Show { get; } = flags.Unsigned32("show", 20, "number of keys of each kind that the preview lists (0 lists all)");

    public long ShownMax => Show.Value == 0 ? long.MaxValue : Show.Value;
}
