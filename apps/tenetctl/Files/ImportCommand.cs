using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Past;
using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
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
        _values = flags.Switch("values", false, "show old and new values in the text of the preview. With --prune, a terminal shows them without this flag");
        _base64 = flags.Text("base64", "", "what values that begin with base64: are, if the file does not show it: text or bytes");
        _base64.Words = ["text", "bytes"];
        _plan = new PlanFlags(flags);
    }

    /// <summary>The file is in memory as a whole, so that a mistake in its last line shows before the first write.</summary>
    public static KeyFileLimits Limits { get; } = new(512 << 20, 5_000_000, "Split it, or export prefix by prefix.");

    private ByteString Prefix => Keys.Bytes.Of(_prefix.Value);

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("import [options] <file>", "Writes the keys of a JSON, YAML or .env file, after a preview")
        {
            Group = CommandGroups.Copies,
            Description = """
                Writes the keys of a file: an export, flat or nested JSON or YAML such as appsettings.json, a .env file, or the output of
                `get -w json` or `consul kv export`. - is standard input.

                It shows which keys are new, changed and equal, and asks. It overwrites nothing that changes after the preview, and writes
                one revision if the changes fit into a request. An imported key has no lease.

                An array or a null of the file replaces all that the cluster has under its name. Other keys are deleted only with --prune,
                and those of locks, elections and Data Protection never.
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
            List<byte[]> replaced = _prune.Value || _onlyNew.Value ? [] : Moved(file.Replaced);
            bool showsValues = ShowsValues(session);
            using ChangePlan plan = await new ImportPlanner(session, _onlyNew.Value, showsValues).PlanAsync(entries);
            await AddSurplusAsync(session, plan, entries, replaced);
            ShownPlan shown = new(plan, $"Import of {name}") { Prefix = _prune.Value ? Prefix : FolderOf([.. entries.Select(static entry => entry.Key), .. replaced]), ShowsValues = showsValues };
            await new PlanRunner(session, globals, _plan) { IsPreviewOnly = _check.Value }.RunAsync(shown);
            return _check.Value && plan.Count > 0 ? OwnExitCode.Differs : ExitCode.Success;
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

    /// <summary>Any other output may be a log. Beside JSON, the text of the preview goes to standard error.</summary>
    private bool ShowsValues(Session session)
    {
        bool isTerminal = session.Display.Format == OutputFormat.Json ? session.Console.ErrorIsTerminal : session.Console.OutputIsTerminal;
        return _values.IsGiven ? _values.Value : _prune.Value && isTerminal;
    }

    private async Task AddSurplusAsync(Session session, ChangePlan plan, List<KeyFileEntry> entries, List<byte[]> replaced)
    {
        try
        {
            if (_prune.Value || replaced.Count > 0)
                await new SurplusKeys(session, plan, entries).DeleteAsync(_prune.Value ? [KeySpan.Prefix(Prefix)] : replaced.SelectMany(RangesOf));
        }
        catch (AccessDeniedException refusal) when (!_prune.Value)
        {
            throw session.ToCommandException(
                refusal, wrap: static text => $"{text}. An array or a null replaces the key of its name and all keys below it, so the user must be allowed to read those. Nothing was written");
        }

        static KeySpan[] RangesOf(byte[] name) => [KeySpan.Single(ByteString.CopyFrom(name)), KeySpan.Prefix(ByteString.CopyFrom([.. name, (byte)'/']))];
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
    private static ByteString FolderOf(List<byte[]> keys)
    {
        ReadOnlySpan<byte> common = keys.Count > 0 ? keys[0] : [];
        common = common.IndexOf((byte)0) is >= 0 and int zero ? common[..zero] : common;
        foreach (byte[] key in keys)
            common = common[..common.CommonPrefixLength(key)];
        return ByteString.CopyFrom(common[..(common.LastIndexOf((byte)'/') + 1)]);
    }

    /// <summary>The names of arrays and nulls in the cluster. One that became the prefix itself would delete all keys there, which only <c>--prune</c> may.</summary>
    private List<byte[]> Moved(IReadOnlyList<byte[]> names)
    {
        (byte[] from, byte[] to) = (RawText.Encode(_stripPrefix.Value), RawText.Encode(_prefix.Value));
        if (names.FirstOrDefault(name => from.AsSpan().SequenceEqual(name) || from.AsSpan().SequenceEqual([.. name, (byte)'/'])) is { } whole)
            throw new KeyFileException($"--strip-prefix leaves nothing of the name {KeyFileException.Quote(whole)}, which replaces all keys below it. Strip less, or add --prune or --only-new.");
        return [.. names.Where(name => name.AsSpan().StartsWith(from)).Select(byte[] (name) => [.. to, .. name.AsSpan(from.Length)])];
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
