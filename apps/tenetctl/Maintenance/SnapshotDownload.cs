using System.Diagnostics;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Files;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Hashes;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Maintenance;

/// <summary>
/// Downloads a member's database to a file. The temporary file <c>.part</c> is renamed after it is synced and verified, and then its
/// directory is synced. Therefore a file with the final name is always a sound snapshot, and an older one is kept until then.
/// </summary>
internal sealed class SnapshotDownload(Session session, string path)
{
    private readonly CommandConsole _console = session.Console;
    private readonly WarningLog _log = new(session.Console.Error);
    private readonly string _partPath = path + ".part";
    private string _version = "";

    /// <summary>Downloads the snapshot and returns the server's version; empty for servers that do not send it.</summary>
    /// <exception cref="CommandException">The download failed. An older snapshot at the path is unchanged.</exception>
    public async Task<string> RunAsync(CallOptions options)
    {
        string endpoint = session.Endpoints[0];
        long start = Stopwatch.GetTimestamp();
        try
        {
            using DurableFile file = Open();
            _log.Write("info", "created temporary db file", ("path", _partPath));
            _log.Write("info", "fetching snapshot", ("endpoint", endpoint));
            long size = await FetchAsync(file.Draft, options);

            // A disk that fails here is reported as a failed write.
            file.Draft.Sync();
            VerifyPages(file.Draft, endpoint);
            _log.Write("info", "fetched snapshot",
                ("endpoint", endpoint), ("size", ByteCounts.Format(size)), ("took", GoDuration.Format(Stopwatch.GetElapsedTime(start))), ("etcd-version", _version));
            Finish(file);
            _log.Write("info", "saved", ("path", path));
            return _version;
        }
        catch (CallException exception)
        {
            throw session.ToCommandException(exception, ExitCode.Interrupted);
        }
        catch (IOException exception)
        {
            throw new CommandException(ExitCode.Interrupted, $"could not write snapshot: {FileProblem.Text(exception)}", exception);
        }
    }

    private async Task<long> FetchAsync(IFile file, CallOptions options)
    {
        using ProgressLine progress = new(_console);
        CopySpace space = CopySpace.Beside(OsFileSystem.Instance, _partPath);
        using SnapshotChecksum checksum = new();
        long size = 0;
        await foreach (SnapshotResponse response in session.Calls.ServerStreamAsync(MaintenanceMethods.Snapshot, new SnapshotRequest(), options, session.Cancellation))
        {
            if (_version.Length == 0)
                _version = response.Version;
            if (size == 0)
                space.Require(response.Blob.Length + (long)response.RemainingBytes);
            space.Take(response.Blob.Length);
            file.WriteBehind(response.Blob.Span, size);
            checksum.Append(response.Blob.Span);
            size = checksum.Length;
            progress.Show($"{ByteCounts.Format(size)} of {ByteCounts.Format(size + (long)response.RemainingBytes)}");
        }

        return checksum.Finish() is { } problem
            ? throw new CommandException(ExitCode.Interrupted, $"{problem}. The snapshot has not arrived as it was sent, so {path} is unchanged. Try again")
            : size;
    }

    /// <summary>etcd and older versions of Tenet send a damaged database with a checksum that fits it.</summary>
    private void VerifyPages(IFile file, string endpoint)
    {
        try
        {
            SnapshotCheck.VerifyPages(file);
        }
        catch (CorruptionException damage)
        {
            throw new CommandException(ExitCode.Interrupted, $"the snapshot of {endpoint} is damaged, so {path} is unchanged. Save one from another member ({damage.Message})", damage);
        }
        catch (IOException failure)
        {
            // Some mounts of object stores cannot map a file.
            _log.Write("warn", "verified only the final checksum, because the file cannot be read back", ("error", FileProblem.Text(failure)));
        }
    }

    private DurableFile Open()
    {
        if (path.Length == 0)
            throw new CommandException(ExitCode.Interrupted, "the name of the file is empty");
        if (PrivateFile.IsSpecial(Path.GetFullPath(path)))
            throw new CommandException(ExitCode.Interrupted, $"{path} is no regular file. Give the name of one");
        try
        {
            return new(OsFileSystem.ForOutput, path, _partPath);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            string problem = exception is DirectoryNotFoundException ? "no such file or directory" : FileProblem.Text(exception).Replace($"open {_partPath}: ", "", StringComparison.Ordinal);
            throw new CommandException(ExitCode.Interrupted, $"could not open {_partPath} (open {_partPath}: {problem})", exception);
        }
    }

    private void Finish(DurableFile file)
    {
        try
        {
            file.Finish();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Interrupted, $"could not rename {_partPath} to {path} ({FileProblem.Text(exception)})", exception);
        }
    }
}
