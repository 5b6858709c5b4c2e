using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Past;
using Tenet.Client.Past.Plans;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Times;
using Tenet.Ctl.Usage;
using Tenet.KeyFiles;

namespace Tenet.Ctl.Files;

/// <summary><c>import</c> reads a whole file, shows what it would write, and asks.</summary>
internal sealed class ImportCommand
{
    private readonly Flag<string> _prefix;
    private readonly Flag<string> _stripPrefix;
    private readonly Flag<bool> _onlyNew;
    private readonly Flag<bool> _prune;
    private readonly Flag<bool> _check;
    private readonly Flag<bool> _values;
    private readonly Flag<string> _base64;
    private readonly PlanFlags _plan;

    private ImportCommand(FlagSet flags)
    {
        _prefix = flags.Text("prefix", "", "put this before each key of the file");
        _stripPrefix = flags.Text("strip-prefix", "", "first remove this from the beginning of each key of the file");
        _onlyNew = flags.Switch("only-new", false, "leave keys that exist as they are");
        _prune = flags.Switch("prune", false, "make --prefix equal to the file: delete the keys below it that the file does not have");
        _check = flags.Switch("check", false, "write nothing, and exit with 7 if the cluster differs from the file");
        _values = flags.Switch("values", false, "show old and new values in the text of the preview. It is on with --prune; --values=false keeps secrets out of a log");
        _base64 = flags.Text("base64", "", "what values that begin with base64: are, if the file does not show it: text or bytes");
        _base64.Words = ["text", "bytes"];
        _plan = new PlanFlags(flags);
    }

    /// <summary>The file is in memory as a whole, so that a mistake in its last line shows before the first write.</summary>
    public static KeyFileLimits Limits { get; } = new(512 << 20, 5_000_000, "Split it, or export prefix by prefix.");

    private bool ShowsValues => _values.IsGiven ? _values.Value : _prune.Value;

    private ByteString Prefix => Keys.Bytes.Of(_prefix.Value);

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("import [options] <file>", "Writes the keys of a JSON, YAML or .env file, after a preview")
        {
            Group = CommandGroups.Copies,
            Description = """
                Writes the keys of a file: an export, flat or nested JSON or YAML such as appsettings.json, a .env file, or the output of
                `get -w json` or `consul kv export`. - is standard input.

                It shows which keys are new, changed and equal, and asks. It overwrites nothing that changes after the preview. It deletes
                only with --prune, and never the keys of locks, elections or Data Protection.
                """,
            Example = """
                tenetctl import app.yaml
                tenetctl import appsettings.json --prefix /app/settings/ --prune
                tenetctl import app.yaml --strip-prefix /staging/ --prefix /production/ --dry-run
                """,
        };
        ImportCommand import = new(command.Flags);
        command.Run = invocation => import.RunAsync(globals, invocation);
        return command;
    }

    private async Task<int> RunAsync(GlobalFlags globals, Invocation invocation)
    {
        if (invocation.Arguments is not [{ Length: > 0 } path])
            throw new CommandException(ExitCode.BadArguments, "import takes one file, or - for standard input");
        CheckPruning();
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
            if (_prune.Value)
                RequireFitForPruning(file.Entries);
            List<KeyFileEntry> entries = Moved(file.Entries);
            using ChangePlan plan = await new ImportPlanner(session, _onlyNew.Value, ShowsValues).PlanAsync(entries);
            long leftovers = await AddSurplusAsync(session, plan, entries, file.Arrays);
            ShownPlan shown = new(plan, $"Import of {name}") { Prefix = _prune.Value ? Prefix : FolderOf(entries), ShowsValues = ShowsValues };
            await new PlanRunner(session, globals, _plan) { IsPreviewOnly = _check.Value }.RunAsync(shown);
            return _check.Value && plan.Count + leftovers > 0 ? OwnExitCode.Differs : ExitCode.Success;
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

    /// <summary>What is deleted must have been named. The keys of a file do not tell how far it reaches.</summary>
    private void CheckPruning()
    {
        if (!_prune.Value)
            return;
        if (_onlyNew.Value)
            throw new CommandException(ExitCode.BadArguments, "`--prune` and `--only-new` cannot be set at the same time, choose one");
        if (_prefix.Value is not [.., var last])
            throw new CommandException(ExitCode.BadArguments, "--prune needs --prefix, below which it deletes. If the file's keys have the prefix already, give it to --strip-prefix too");
        if (char.IsLetterOrDigit(last))
            throw new CommandException(ExitCode.BadArguments, $"with --prune, the prefix must end with a separator such as /. It would also delete {GoQuote.Text(_prefix.Value + "2/a")}");
    }

    /// <summary>Either mistake would delete every key of the prefix.</summary>
    private void RequireFitForPruning(IReadOnlyList<KeyFileEntry> entries)
    {
        if (entries.Count == 0)
            throw new KeyFileException("The file has no keys. To delete all keys of the prefix, use `del --prefix`.");
        ByteString prefix = Prefix;
        if (!_stripPrefix.IsGiven && entries.All(entry => entry.Key.AsSpan().StartsWith(prefix.Span)))
            throw new KeyFileException($"Its keys begin with the prefix already. Add --strip-prefix {UndoCommand.Quoted(prefix.Span)}, or --strip-prefix= if they are to have it twice.");
    }

    /// <returns>The number of keys that stay, although they are items of the file's arrays.</returns>
    private async Task<long> AddSurplusAsync(Session session, ChangePlan plan, List<KeyFileEntry> entries, IReadOnlyList<byte[]> arrays)
    {
        if (_prune.Value)
        {
            await new SurplusKeys(session, plan, entries).PruneAsync(Prefix);
            return 0;
        }

        byte[] stripped = RawText.Encode(_stripPrefix.Value);
        ByteString[] moved = [.. arrays.Where(array => array.AsSpan().StartsWith(stripped)).Select(array => ByteString.CopyFrom([.. Prefix.Span, .. array.AsSpan(stripped.Length)]))];
        return moved.Length == 0 ? 0 : await new SurplusKeys(session, plan, entries).NameLeftoversAsync(moved);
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
