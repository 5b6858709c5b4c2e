using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline.Commands;
using Tenet.Utl.Wal;

namespace Tenet.Utl.Commands;

/// <summary><c>wal dump</c>.</summary>
internal static class WalCommands
{
    public static Command Create(IFileSystem files, GlobalFlags globals) => new Command("wal <subcommand>", "Inspects write-ahead logs")
    {
        Group = CommandGroups.Examine,
    }.Add(Dump(files, globals));

    private static Command Dump(IFileSystem files, GlobalFlags globals)
    {
        Command command = new("dump <wal-dir|data-dir>", "Prints the records of a write-ahead log; takes no lock and changes nothing")
        {
            Example = "tenetutl wal dump /var/lib/tenet --start-index 4711",
            CheckArguments = static arguments => arguments.Count == 1 ? null : $"accepts 1 arg(s), received {arguments.Count}",
        };
        Flag<ulong> start = command.Flags.Unsigned("start-index", 0, "skip entries before this index");
        Flag<string> types = command.Flags.Text("entry-type", "", $"print only entries of these comma-separated types: {string.Join(", ", EntryKind.All)}");
        command.Run = invocation => Task.FromResult(OfflineCommands.Guarded(() =>
        {
            WalDumpOptions options = new() { StartIndex = start.Value, EntryKinds = Kinds(types.Value), Json = globals.Format("simple", "json") == "json" };
            new WalDump(files, invocation.Console.Out, options).Run(invocation.Arguments[0]);
            return ExitCode.Success;
        }));
        return command;
    }

    private static IReadOnlySet<string>? Kinds(string text)
    {
        try
        {
            return text.Length == 0 ? null : EntryKind.ParseList(text);
        }
        catch (FormatException unknown)
        {
            throw new CommandException(ExitCode.BadArguments, unknown.Message, unknown);
        }
    }
}
