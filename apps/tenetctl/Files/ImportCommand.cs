using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Past;
using Tenet.Client.Past.Plans;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Times;
using Tenet.Ctl.Usage;
using Tenet.Undo.KeyFiles;

namespace Tenet.Ctl.Files;

/// <summary><c>import</c> reads a whole file, shows what it would write, and asks.</summary>
internal sealed class ImportCommand
{
    private readonly Flag<string> _prefix;
    private readonly Flag<string> _stripPrefix;
    private readonly Flag<bool> _onlyNew;
    private readonly Flag<string> _base64;
    private readonly PlanFlags _plan;

    private ImportCommand(FlagSet flags)
    {
        _prefix = flags.Text("prefix", "", "put this before each key of the file");
        _stripPrefix = flags.Text("strip-prefix", "", "first remove this from the beginning of each key of the file");
        _onlyNew = flags.Switch("only-new", false, "leave keys that exist as they are");
        _base64 = flags.Text("base64", "", "what values that begin with base64: are, if the file does not show it: text or bytes");
        _base64.Words = ["text", "bytes"];
        _plan = new PlanFlags(flags);
    }

    /// <summary>The file is in memory as a whole, so that a mistake in its last line shows before the first write.</summary>
    public static KeyFileLimits Limits { get; } = new(512 << 20, 5_000_000, "Split it, or export prefix by prefix.");

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("import [options] <file>", "Writes the keys of a JSON, YAML or .env file, after a preview")
        {
            Group = CommandGroups.Copies,
            Description = """
                Writes the keys of a file: an export, flat or nested JSON or YAML such as appsettings.json, a .env file, or the output of
                `get -w json` or `consul kv export`. - is standard input.

                It shows which keys are new, changed and equal, and asks. It overwrites nothing that changes after the preview, and deletes nothing.
                """,
            Example = "  tenetctl import app.yaml\n  tenetctl import appsettings.json --prefix app/\n  tenetctl import app.yaml --strip-prefix /staging/ --prefix /production/ --dry-run",
        };
        ImportCommand import = new(command.Flags);
        command.Run = invocation => import.RunAsync(globals, invocation);
        return command;
    }

    private async Task<int> RunAsync(GlobalFlags globals, Invocation invocation)
    {
        if (invocation.Arguments is not [{ Length: > 0 } path])
            throw new CommandException(ExitCode.BadArguments, "import takes one file, or - for standard input");
        MarkMeaning meaning = Base64Marks.MeaningOf(_base64.Value) ?? throw new CommandException(ExitCode.BadFeature, "--base64 must be text or bytes");
        await using Session session = await Session.OpenAsync(globals, invocation);
        session.WritesWarnings = false;
        PlanRunner.CheckFormat(session);
        string name = path == "-" ? "standard input" : PrintedText.Name(path);
        try
        {
            KeyFile file = KeyFileReader.Read(await BytesAsync(path, invocation), path, Limits, meaning);
            foreach (string note in file.Notes)
                session.Console.Error.Line($"Note: {note}");
            session.Console.Error.Flush();
            List<KeyFileEntry> entries = Moved(file.Entries);
            using ChangePlan plan = await new ImportPlanner(session, _onlyNew.Value).PlanAsync(entries);
            await new PlanRunner(session, globals, _plan).RunAsync(new ShownPlan(plan, $"Import of {name}") { Prefix = FolderOf(entries) });
            return ExitCode.Success;
        }
        catch (KeyFileException refusal)
        {
            string advice = refusal.Problem == KeyFileProblem.MarkInDoubt ? " Add --base64=text to keep such values as written, or --base64=bytes to decode them." : "";
            throw new CommandException(ExitCode.InvalidInput, $"{name}: {refusal.Message}{advice} Nothing was written.", refusal);
        }
        catch (UndoException refusal)
        {
            throw refusal.ToCommandException();
        }
        catch (CallException failure)
        {
            throw session.ToCommandException(failure, wrap: static text => $"{text}. Nothing was written");
        }
    }

    private static async Task<ReadOnlyMemory<byte>> BytesAsync(string path, Invocation invocation)
    {
        try
        {
            await using FileStream? file = path == "-" ? null : File.OpenRead(path);
            return await Limits.ReadAsync(file ?? invocation.Console.In.Stream, invocation.Cancellation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.InputOutput, FileProblem.Text(failure), failure);
        }
    }

    /// <summary>What all keys have in common, up to a slash. No argument of a command can hold a zero byte.</summary>
    private static ByteString FolderOf(List<KeyFileEntry> entries)
    {
        ReadOnlySpan<byte> common = entries.Count > 0 ? entries[0].Key : [];
        common = common.IndexOf((byte)0) is >= 0 and int zero ? common[..zero] : common;
        foreach (KeyFileEntry entry in entries)
            common = common[..common.CommonPrefixLength(entry.Key)];
        return ByteString.CopyFrom(common[..(common.LastIndexOf((byte)'/') + 1)]);
    }

    /// <summary>The entries with the keys that they get in the cluster.</summary>
    private List<KeyFileEntry> Moved(IReadOnlyList<KeyFileEntry> entries)
    {
        (byte[] from, byte[] to) = (RawText.Encode(_stripPrefix.Value), RawText.Encode(_prefix.Value));
        return [.. entries.Select(Move)];

        KeyFileEntry Move(KeyFileEntry entry)
        {
            if (!entry.Key.AsSpan().StartsWith(from))
                throw new KeyFileException(entry.Line, $"The key {KeyFileException.Quote(entry.Key)} does not begin with {KeyFileException.Quote(from)} (--strip-prefix).");
            byte[] key = [.. to, .. entry.Key.AsSpan(from.Length)];
            return key.Length > 0 ? entry with { Key = key } : throw new KeyFileException(entry.Line, "--strip-prefix leaves nothing of the key. Strip less, or add --prefix.");
        }
    }
}
