using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline.Commands;
using Tenet.Offline.Salvage;

namespace Tenet.Utl.Commands;

/// <summary><c>snapshot salvage</c>.</summary>
internal static class SalvageCommand
{
    /// <summary>Not 0, so that a script does not serve a part of the data before a person has seen what is missing.</summary>
    private const int Incomplete = 2;

    public static Command Create(IFileSystem files, GlobalFlags globals)
    {
        Command command = new("salvage <data-dir or file> <new snapshot>", "Saves what is readable of a damaged member as a snapshot, and names the lost keys")
        {
            YieldsAbbreviations = true,
            Description = """
                Reads the database and the write-ahead log of a stopped member, and changes neither.
                The snapshot gets only values that are known to be current. Other keys are listed:
                "lost" ones have no readable value, and "doubtful" ones may be damaged, replaced or deleted.

                The exit code is 0 if nothing is missing, 2 if something is missing or in doubt, 1 if no snapshot was written.
                """,
            Example = "tenetutl snapshot salvage /var/lib/tenet salvaged.db",
            CheckArguments = static arguments => arguments is [{ Length: > 0 }, { Length: > 0 }] ? null : "give a data directory or a file, and the name of the new snapshot",
        };
        Flag<string> wal = command.Flags.Text("wal-dir", "", "Path to the member's WAL directory (the one beside the database if none given)");
        Flag<bool> keys = command.Flags.Switch("keep-doubtful-keys", false, "Also save the doubtful keys, which can bring back old, damaged or deleted values");
        Flag<bool> users = command.Flags.Switch("keep-doubtful-users", false, "Also save doubtful users and roles, which can give rights that nobody had");
        command.Run = invocation => Task.FromResult(OfflineCommands.Guarded(() =>
        {
            bool isJson = globals.Format("simple", "json") == "json";
            SalvageOptions options = new(invocation.Arguments[0], invocation.Arguments[1]) { WalDirectory = wal.Value, KeepsDoubtfulKeys = keys.Value, KeepsDoubtfulUsers = users.Value };
            SalvageReport report = new SnapshotSalvage(files, options).Run();
            if (isJson)
                WriteJson(report, options, invocation.Console.Out);
            else
                WriteSimple(report, options, invocation.Console.Out);
            return report.IsComplete ? ExitCode.Success : Incomplete;
        }));
        return command;
    }

    private static void WriteSimple(SalvageReport report, SalvageOptions options, OutputWriter output)
    {
        report.Lost.ForEach(key => output.Line($"lost      {GoQuote.Bytes(key)}"));
        report.Doubtful.ForEach(key => output.Line($"doubtful  {GoQuote.Bytes(key)}"));
        report.Notes.ForEach(note => output.Line($"note      {TerminalText.Safe(note)}"));
        report.Warnings.ForEach(warning => output.Line($"warning   {TerminalText.Safe(warning)}"));
        output.Line($"Wrote {options.Output} at revision {report.Revision}. Keys: {report.SavedKeys} saved, {report.Lost.Count} lost, {report.Doubtful.Count} doubtful.");
        if (report.IsComplete)
            output.Line("Nothing is missing.");
        if (report.HasUnnamed)
            output.Line("Cannot tell whether more keys are lost: their names would be in what is damaged or missing.");
        if (report.Doubtful.Count == 0)
            return;
        output.Line(options.KeepsDoubtfulKeys
            ? "The doubtful keys are IN the snapshot. Each may be damaged, replaced or deleted, so check them before clients use them."
            : "The doubtful keys are NOT in the snapshot: each may be damaged, replaced or deleted. To save them too, delete the snapshot and add --keep-doubtful-keys.");
    }

    private static void WriteJson(SalvageReport report, SalvageOptions options, OutputWriter output)
    {
        GoJsonWriter json = new GoJsonWriter().BeginObject().Name("snapshot").Text(options.Output).Name("complete").Truth(report.IsComplete);
        json.Name("revision").Number(report.Revision).Name("savedKeys").Number(report.SavedKeys);
        json.Name("mayLackUnnamedKeys").Truth(report.HasUnnamed).Name("keepsDoubtfulKeys").Truth(options.KeepsDoubtfulKeys);
        WriteList(json, "lostKeys", report.Lost.Select(static key => Convert.ToBase64String(key)));
        WriteList(json, "doubtfulKeys", report.Doubtful.Select(static key => Convert.ToBase64String(key)));
        WriteList(json, "notes", report.Notes);
        WriteList(json, "warnings", report.Warnings);
        output.Line(json.EndObject().ToString());
    }

    private static void WriteList(GoJsonWriter json, string name, IEnumerable<string> texts)
    {
        json.Name(name).BeginArray();
        foreach (string text in texts)
            json.Text(text);
        json.EndArray();
    }
}
