using Tenet.CommandLine;
using Tenet.Ctl.Checks;
using Tenet.Ctl.Contexts;
using Tenet.Ctl.Files;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Leases;
using Tenet.Ctl.Mirroring;
using Tenet.Ctl.Recipes;
using Tenet.Ctl.Tool;
using Tenet.Ctl.Transactions;
using Tenet.Ctl.Undoing;
using Tenet.Ctl.Watching;

namespace Tenet.Ctl;

/// <summary>Commands on keys, leases and locks, and about the tool itself.</summary>
internal static class DataCommands
{
    public static Command[] Create(GlobalFlags globals) =>
    [
        GetCommand.Create(globals),
        ListCommand.Create(globals),
        PutCommand.Create(globals),
        DeleteCommand.Create(globals),
        TxnCommand.Create(globals),
        HistoryCommand.Create(globals),
        DiffCommand.Create(globals),
        RollbackCommand.Create(globals),
        CompactionCommand.Create(globals),
        ExportCommand.Create(globals),
        ImportCommand.Create(globals),
        WatchCommand.Create(globals),
        LeaseCommand.Create(globals),
        LockCommand.Create(globals),
        ElectCommand.Create(globals),
        MakeMirrorCommand.Create(globals),
        CheckCommand.Create(globals),
        ContextCommands.Create(globals),
        VersionCommand.Create(),
        OptionsCommand.Create(globals),
        CompletionCommand.Create(CommandTree.Name, CommandGroups.Utility),
    ];
}
