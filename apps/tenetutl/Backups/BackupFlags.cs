using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using Tenet.Archive;
using Tenet.Client.Past.Moments;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline.Archives;
using Tenet.Offline.Commands;

namespace Tenet.Utl.Backups;

/// <summary>The flags that all backup commands have, and the frame in which they run.</summary>
internal sealed class BackupFlags(Command group, IFileSystem files, Flag<string> format)
{
    public const string MomentHelp = "Point, revision or time, such as 2026-12-24T18:00:00Z, or 10m for ten minutes ago; the latest state if not given";

    private readonly Flag<string> _url = group.PersistentFlags.Text("backup-url", "", $"Address of the archive: {ArchiveAddress.Forms}. Another server takes endpoint=URL in the query");
    private readonly Flag<string> _keyFile = group.PersistentFlags.Text("backup-key-file", "", "File with the keys of an encrypted archive, as the members have it");
    private readonly Flag<string> _cluster = group.PersistentFlags.Text("cluster", "", "ID of the cluster whose timeline is read; found by the moment if not given");

    public IFileSystem Files => files;

    /// <summary>True for <c>-w json</c>. The tool's other formats give text.</summary>
    public bool WantsJson => format.Value == "json";

    /// <summary>Prints one JSON object on one line.</summary>
    public static void WriteJson(Invocation invocation, Action<Utf8JsonWriter> fields)
    {
        using (Utf8JsonWriter json = new(invocation.Console.Out.Stream, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            fields(json);
            json.WriteEndObject();
        }

        invocation.Console.Out.Line();
    }

    public static void Write(Utf8JsonWriter json, string name, string cluster, ArchivePoint point)
    {
        json.WriteStartObject(name);
        json.WriteNumber("revision", point.Revision);
        json.WriteNumber("index", point.Index);
        json.WriteString("time", ArchivePoint.Text(point.Time));
        json.WriteString("point", ArchiveMoment.PointOf(cluster, point).ToString());
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, string name, ArchivedState state) => Write(json, name, state.Timeline.Cluster, state.State);

    /// <summary>Prints a point on standard error, because scripts read standard output.</summary>
    public static void Tell(Invocation invocation, string label, PastPoint point)
    {
        invocation.Console.Out.Flush();
        invocation.Console.Error.Line($"{label}: {point}");
        invocation.Console.Error.Flush();
    }

    /// <summary>Runs a command that only reads.</summary>
    public Task<int> RunAsync(Invocation invocation, Func<ArchiveReader, CancellationToken, int> run) =>
        RunAsync(invocation, (archive, cancellation) => Task.FromResult(run(archive, cancellation)));

    /// <summary>
    /// Opens the archive and runs a command. A signal cancels it instead of ending the process, so it deletes its temporary files, which have the cluster's
    /// secrets. A second signal ends the process at once.
    /// </summary>
    public async Task<int> RunAsync(Invocation invocation, Func<ArchiveReader, CancellationToken, Task<int>> run)
    {
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(invocation.Cancellation);
        void End(PosixSignalContext signal)
        {
            // A terminal that closes sends SIGHUP more than once.
            signal.Cancel = !ending.IsCancellationRequested || signal.Signal == PosixSignal.SIGHUP;
            _ = ending.CancelAsync();
        }

        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
        using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
        using PosixSignalRegistration hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, End);
        try
        {
            using ArchiveReader archive = new(Open(), files, _cluster.Value, OfflineCommands.Log(invocation), ending.Token);
            return await run(archive, ending.Token);
        }
        catch (OperationCanceledException interruption) when (ending.IsCancellationRequested)
        {
            throw new CommandException(ExitCode.Interrupted, "interrupted", interruption);
        }
        catch (Exception failure) when (OfflineCommands.IsOfFiles(failure))
        {
            throw OfflineCommands.ToCommandException(failure);
        }
    }

    private ArchiveObjects Open()
    {
        _ = OfflineCommands.Format(format.Value, OfflineCommands.Formats);
        if (_url.Value.Length == 0)
            throw new CommandException(ExitCode.BadArguments, "--backup-url is missing: the address that the members have");
        ArchiveKeys keys = ArchiveKeys.Read(files, _keyFile.Value);
        try
        {
            return new ArchiveObjects(ArchiveUrl.Open(_url.Value, files), keys);
        }
        catch (FormatException malformed)
        {
            throw new CommandException(ExitCode.BadArguments, malformed.Message, malformed);
        }
    }
}
