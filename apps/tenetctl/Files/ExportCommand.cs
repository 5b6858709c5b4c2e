using Tenet.Client;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Processes;
using Tenet.Ctl.Times;
using Tenet.KeyFiles;
using Tenet.Offline.Output;
using KeyValue = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Ctl.Files;

/// <summary><c>export</c> writes keys and values as they were at one revision.</summary>
internal sealed class ExportCommand
{
    private readonly Flag<string> _output;
    private readonly Flag<string> _format;
    private readonly Flag<long> _revision;
    private readonly Flag<string> _at;
    private readonly Flag<bool> _locks;
    private readonly SelectorFlags _selector;

    /// <summary>The keys of locks that were left out.</summary>
    private long _lockKeys;
    private long _protectionKeys;

    private ExportCommand(FlagSet flags)
    {
        _output = flags.Text("output", 'o', "-", "file to write, which only you can read; - is standard output");
        _format = flags.Text("format", "", "json or yaml (default: by the file's extension, or else json)");
        _format.Words = ["json", "yaml"];
        _revision = flags.Integer("rev", 0, "export the keys as they were at this revision");
        _at = flags.Text("at", "", "export the keys as they were at this time, such as 10m or 2026-12-24T18:00:00Z");
        _locks = flags.Switch("include-locks", false, "export the keys of locks and elections too");
        _selector = new(flags);
    }

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("export [options] [prefix]", "Writes keys and their values to a JSON or YAML file")
        {
            ArgumentsWanted = "export takes one prefix. Name a file with --output",
            Group = CommandGroups.Copies,
            Description = """
                Writes all keys with a prefix and their values as JSON or YAML, as they were at one revision. Without a prefix it writes all keys.

                With --only or --since, it writes what the selected changes have overwritten or deleted.

                `import` gives the same bytes back. The file has no leases, locks, history or users.
                """,
            Example = "  tenetctl export /app/ -o app.yaml\n  tenetctl export /app/ --at 10m > before.json\n  tenetctl export --only 4711 -o deleted.json",
        };
        ExportCommand export = new(command.Flags);
        command.Run = invocation => export.RunAsync(globals, invocation);
        return command;
    }

    /// <summary>The question for a password must not become a part of the file.</summary>
    private static Invocation AskingOnError(Invocation invocation) => new(invocation.Command, invocation.Console.WithOutputOnError(), invocation.Cancellation);

    private static async Task<Totals> WriteAsync(IAsyncEnumerable<KeyValue> pairs, KeyFileWriter writer, CommandConsole? showsProgress, CancellationToken interruption)
    {
        using ProgressLine? progress = showsProgress is null ? null : new(showsProgress);
        (long keys, long leased, long bytes) = (0, 0, 0);
        try
        {
            await foreach (KeyValue pair in pairs)
            {
                interruption.ThrowIfCancellationRequested();
                writer.Write(pair.Key.Span, pair.Value.Span);
                leased += pair.Lease == 0 ? 0 : 1;
                bytes += pair.Key.Length + pair.Value.Length;
                if (++keys % 1000 == 0)
                    progress?.Show($"Exporting: {PlanReports.Keys(keys)}");
            }
        }
        catch (Exception failure) when (failure is not IOException)
        {
            writer.Abandon();
            throw;
        }

        writer.Complete();
        return new Totals(keys, leased, bytes);
    }

    private static void Report(OutputWriter error, Totals totals, ExportedKeys keys)
    {
        error.Line($"Exported {PlanReports.Keys(totals.Keys)} {keys.Source}.");
        error.Line($"Point: {keys.Point}");
        if (totals.Leased > 0)
            error.Line($"The file keeps no leases. {PlanReports.Keys(totals.Leased)} had one, and will not expire after an import.");
        if (totals.Bytes > ImportCommand.Limits.BytesMax / 2 || totals.Keys > ImportCommand.Limits.KeysMax)
            error.Line($"`import` takes files of up to {ImportCommand.Limits.BytesMax >> 20} MiB and {ImportCommand.Limits.KeysMax:N0} keys. If this one is larger, export prefix by prefix.");
    }

    private async Task<int> RunAsync(GlobalFlags globals, Invocation invocation)
    {
        if (_revision.Value < 0)
            throw new CommandException(ExitCode.BadArguments, "--rev cannot be negative");
        PastMoment? moment = PastCalls.MomentOf(_at, _revision) ?? (_revision.Value > 0 ? PastMoment.Of(_revision.Value) : null);
        PastCalls.RequireOne(_at.IsGiven ? _at : _revision, _selector.ChangeFlag);
        Selection selection = _selector.Read(invocation.Arguments is [var prefix] ? prefix : "", needsStart: _selector.ChangeFlag is not null);
        await using Session session = await Session.OpenAsync(globals, AskingOnError(invocation));
        KeyFileFormat format = FormatOf(session.Display.Format);
        try
        {
            using ExportedKeys keys = new(selection, moment);
            await session.ReadPastAsync(keys.FindAsync);
            Totals totals = await session.ReadPastAsync(_ => SaveAsync(keys.ReadAsync().Where(IsWanted), format, invocation));
            Report(invocation.Console.Error, totals, keys);
            ReportOtherKeys(invocation.Console.Error);
            keys.Omissions.Report(invocation.Console);
            return ExitCode.Success;
        }
        catch (CommandException failure) when (failure.InnerException is RevisionCompactedException)
        {
            throw new CommandException(ExitCode.Error, "the revision has been compacted during the export. Run it again, or export prefix by prefix", failure);
        }
        catch (OperationCanceledException failure)
        {
            throw new CommandException(ExitCode.Interrupted, "the export was interrupted", failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.InputOutput, $"cannot write the export: {FileProblem.Text(failure)}", failure);
        }
        catch (ArgumentOutOfRangeException failure) when (failure.ParamName == "value")
        {
            // This is how .NET reports EFBIG.
            throw new CommandException(ExitCode.InputOutput, "cannot write the export: file too large. Choose another file system, or export prefix by prefix", failure);
        }
    }

    /// <summary>An import would write the key of a lock without its lease, and Go's clients would wait for it for ever.</summary>
    private bool IsWanted(KeyValue pair)
    {
        _protectionKeys += ProtectionKey.Is(pair.Key.Span, pair.Value.Span) ? 1 : 0;
        if (_locks.Value || !LockKey.Is(pair))
            return true;
        _lockKeys++;
        return false;
    }

    private void ReportOtherKeys(OutputWriter error)
    {
        if (_lockKeys > 0)
            error.Line($"Left out: {PlanReports.Keys(_lockKeys)} of locks or elections. --include-locks exports them too.");
        if (_protectionKeys > 0)
            error.Line($"The file has {PlanReports.Keys(_protectionKeys)} of Data Protection. Whoever reads them can forge cookies, so keep it out of a repository.");
    }

    private async Task<Totals> SaveAsync(IAsyncEnumerable<KeyValue> pairs, KeyFileFormat format, Invocation invocation)
    {
        CommandConsole console = invocation.Console;
        if (_output.Value == "-")
        {
            BrokenPipe.EndsProcess(console);
            using KeyFileWriter printed = new(console.Out.Stream, format);
            Totals written = await WriteAsync(pairs, printed, console.OutputIsTerminal ? null : console, invocation.Cancellation);
            BrokenPipe.CheckNow(console);
            return written;
        }

        // Ctrl+C must not leave the unfinished file behind.
        using Interruption interruption = new(invocation.Cancellation);
        using PrivateFile file = new(_output.Value);
        Totals totals;
        using (KeyFileWriter writer = new(file.Stream, format))
            totals = await WriteAsync(pairs, writer, console, interruption.Token);
        file.Stream.Finish();
        return totals;
    }

    private KeyFileFormat FormatOf(OutputFormat writeOut)
    {
        if (writeOut is not (OutputFormat.Simple or OutputFormat.Json))
            throw new CommandException(ExitCode.BadFeature, "export writes JSON or YAML. Choose with --format");
        if (_format.IsGiven)
            return KeyFileReader.FormatOf($".{_format.Value}") ?? throw new CommandException(ExitCode.BadFeature, $"--format must be json or yaml, not {GoQuote.Text(_format.Value)}");
        return KeyFileReader.FormatOf(_output.Value) ?? KeyFileFormat.Json;
    }

    private readonly record struct Totals(long Keys, long Leased, long Bytes);
}
