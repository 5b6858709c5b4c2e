using Tenet.CommandLine;

namespace Tenet.Ctl.Leases;

/// <summary><c>lease</c> and its sub-commands.</summary>
internal static class LeaseCommand
{
    public static Command Create(GlobalFlags globals) =>
        new Command("lease <subcommand>", "Manages leases, which delete their keys when they expire")
        {
            Group = CommandGroups.KeyValue,
        }.Add(
            LeaseGrantCommand.Create(globals),
            LeaseRevokeCommand.Create(globals),
            LeaseTimeToLiveCommand.Create(globals),
            LeaseListCommand.Create(globals),
            LeaseKeepAliveCommand.Create(globals));
}
