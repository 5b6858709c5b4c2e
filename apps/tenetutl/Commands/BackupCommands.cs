using System.Globalization;
using Google.Protobuf;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Offline.Archives;
using Tenet.Offline.Commands;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;

namespace Tenet.Utl.Commands;

/// <summary><c>backup</c>: the archive that <c>tenet --backup-url</c> writes. etcdutl does not have this.</summary>
internal sealed class BackupCommands
{
    private readonly IFileSystem _files;
    private readonly Flag<string> _url;
    private readonly Flag<string> _cluster;

    private BackupCommands(IFileSystem files, Command group)
    {
        _files = files;
        _url = group.PersistentFlags.Text("backup-url", "", "Address of the archive: file:///DIRECTORY or s3://BUCKET/PREFIX?endpoint=http://HOST:PORT");
        _cluster = group.PersistentFlags.Text("cluster", "", "ID of the cluster, if the archive has several");
        group.Add(List(), Verify(), Restore(), Get(), Diff(), Serve());
    }

    public static Command Create(IFileSystem files)
    {
        Command group = new("backup <subcommand>", "Reads the archive of a cluster: any state in it can be restored or looked at");
        _ = new BackupCommands(files, group);
        return group;
    }

    private Command List() => new("list", "Lists which revisions and times can be restored")
    {
        Run = invocation => Run(() =>
        {
            using ArchiveReader archive = Open(cluster: "");
            List<IReadOnlyList<string>> rows = [];
            foreach (string cluster in archive.Clusters())
            {
                rows.AddRange(ArchiveExamination.Windows(archive.Catalog(cluster)).Select(window => new[]
                {
                    cluster, Number(window.From.Revision), Text(window.From.Time), Number(window.To.Revision), Text(window.To.Time), Number((long)window.To.Index),
                }));
            }

            invocation.Console.Out.Write(TextTable.Draw(["cluster", "from revision", "of", "to revision", "of", "to index"], rows));
            return ExitCode.Success;
        }),
    };

    private Command Verify() => new("verify", "Reads the whole archive and checks it")
    {
        Run = invocation => Run(() =>
        {
            using ArchiveReader archive = Open(_cluster.Value);
            IProgressLine progress = ProgressLine.Of(invocation.Console);
            using var line = progress as IDisposable;
            (int objects, IReadOnlyList<string> problems) = ArchiveExamination.Verify(archive.Store, archive.Catalog(), progress, CancellationToken.None);
            problems = [.. problems, .. ArchiveExamination.Gaps(archive.Catalog())];
            foreach (string problem in problems)
                invocation.Console.Out.Line(problem);
            invocation.Console.Out.Line($"{objects} objects, {problems.Count} problems");
            return problems.Count == 0 ? ExitCode.Success : ExitCode.Error;
        }),
    };

    private Command Restore()
    {
        Command command = new("restore --data-dir {output dir} [options]", "Creates the data directory of a new cluster from the archive");
        RestoreFlags flags = new(command);
        Flag<long> revision = command.Flags.Integer("to-revision", 0, "Revision to restore; 0 for the latest");
        Flag<string> time = command.Flags.Text("to-time", "", "Time to restore, such as 2026-12-24T18:00:00Z, or 10m for ten minutes ago");
        Flag<long> index = command.Flags.Integer("to-index", 0, "Last entry to restore, as backup list shows it. Unlike a revision, it includes later changes of users and leases");
        command.Run = async invocation =>
        {
            flags.Check();
            if (revision.Value != 0 && time.Value.Length > 0)
                throw new CommandException(ExitCode.BadArguments, "give either --to-revision or --to-time");
            if (index.Value != 0 && (index.Value < 0 || revision.Value != 0 || time.Value.Length > 0))
                throw new CommandException(ExitCode.BadArguments, "--to-index needs a positive number, and neither --to-revision nor --to-time");
            Guarded(() =>
            {
                flags.RequireEmpty(_files);
                RequireOwnHistory(flags, isExact: revision.Value != 0 || index.Value != 0);
                return 0;
            });
            ArchiveTarget target = new(revision.Value == 0 ? null : revision.Value, time.Value.Length == 0 ? null : ArchiveMoment.Time(time.Value), index.Value == 0 ? null : (ulong)index.Value);
            IProgressLine progress = ProgressLine.Of(invocation.Console);
            using var line = progress as IDisposable;
            ArchivePoint restored = await RestoreAsync(invocation, flags.DataDirectory, target, progress, database => flags.RunAsync(_files, invocation, progress, database, skipHashCheck: true));
            invocation.Console.Out.Line($"restored {ArchiveCatalog.Text(restored)} to {flags.DataDirectory}");
            return ExitCode.Success;
        };
        return command;
    }

    /// <summary>Refuses a restore that would mix the histories of two clusters, or give the new members different states.</summary>
    private void RequireOwnHistory(RestoreFlags flags, bool isExact)
    {
        (ulong clusterId, int members) = flags.Cluster();
        if (members > 1 && !isExact)
        {
            throw new CommandException(
                ExitCode.BadArguments,
                "all members must begin with the same state: give each member the same --to-revision, or for the latest state the same --to-index (tenetutl backup list shows both)");
        }

        using ArchiveReader archive = Open(_cluster.Value);
        if (archive.Clusters().Contains(HexId.Text(clusterId)))
        {
            throw new CommandException(
                ExitCode.BadArguments, $"the new cluster would have the ID of an archived one, {HexId.Text(clusterId)}: give it another --initial-cluster-token, such as restored-1");
        }
    }

    private Command Serve()
    {
        Command command = new("serve", "Serves a past state to any client of etcd, read-only, on loopback");
        Flag<string> at = command.Flags.Text("at", "", "Revision or time, such as 2026-12-24T18:00:00Z, or 10m for ten minutes ago; the latest state if not given");
        Flag<string> url = command.Flags.Text("listen-client-urls", "http://127.0.0.1:22379", "Where clients find it");
        command.Run = invocation => BackupServing.RunAsync(invocation, url.Value, async data =>
        {
            IProgressLine progress = ProgressLine.Of(invocation.Console);
            using var line = progress as IDisposable;
            SnapshotRestore restore = new(_files, OfflineCommands.Log(invocation), progress);
            ArchivePoint restored = await RestoreAsync(
                invocation, data, ArchiveMoment.Target(at.Value), progress,
                database => restore.RunAsync(new RestoreOptions { Snapshot = database, DataDirectory = data, SkipHashCheck = true }));
            return ArchiveCatalog.Text(restored);
        });
        return command;
    }

    /// <summary>Makes a database from the archive, and a data directory from it.</summary>
    /// <returns>What was restored.</returns>
    private async Task<ArchivePoint> RestoreAsync(Invocation invocation, string directory, ArchiveTarget target, IProgressLine progress, Func<string, Task> restore)
    {
        string database = Path.Combine(Path.GetFullPath(directory), SnapshotRestore.SourceDatabase);
        try
        {
            ArchivePoint restored = Guarded(() =>
            {
                using ArchiveReader archive = Open(_cluster.Value);
                DurableDirectory.Create(_files, Path.GetDirectoryName(database)!);
                _files.DeleteFile(database);
                return new ArchivedDatabase(_files, OfflineCommands.Log(invocation), progress).Build(archive.Store, archive.Cluster, target, database, CancellationToken.None);
            });
            await restore(database);
            return restored;
        }
        finally
        {
            _files.DeleteFile(database);
        }
    }

    private Command Get()
    {
        Command command = new("get <key>", "Prints a key as it was") { CheckArguments = static arguments => arguments.Count == 1 ? null : "backup get needs one key" };
        Flag<string> at = command.Flags.Text("at", "", "Revision or time, such as 2026-12-24T18:00:00Z, or 10m for ten minutes ago; the latest state if not given");
        Flag<bool> prefix = command.Flags.Switch("prefix", false, "Print all keys with this prefix");
        command.Run = invocation => Run(() =>
        {
            using ArchiveReader archive = Open(_cluster.Value);
            foreach ((ByteString key, ByteString value) in archive.Keys(ArchiveMoment.Target(at.Value), invocation.Arguments[0], prefix.Value, OfflineCommands.Log(invocation)))
            {
                invocation.Console.Out.Line(key.Span);
                invocation.Console.Out.Line(value.Span);
            }

            return ExitCode.Success;
        });
        return command;
    }

    private Command Diff()
    {
        Command command = new("diff <prefix>", "Prints the keys that differ between two states") { CheckArguments = static arguments => arguments.Count == 1 ? null : "backup diff needs one prefix" };
        Flag<string> from = command.Flags.Text("from", "", "Revision or time of the earlier state");
        from.IsRequired = true;
        Flag<string> to = command.Flags.Text("to", "", "Revision or time of the later state; the latest if not given");
        command.Run = invocation => Run(() =>
        {
            using ArchiveReader archive = Open(_cluster.Value);
            Dictionary<ByteString, ByteString> before = archive.Keys(ArchiveMoment.Target(from.Value), invocation.Arguments[0], prefix: true, OfflineCommands.Log(invocation)).ToDictionary();
            Dictionary<ByteString, ByteString> after = archive.Keys(ArchiveMoment.Target(to.Value), invocation.Arguments[0], prefix: true, OfflineCommands.Log(invocation)).ToDictionary();
            foreach (ByteString key in before.Keys.Union(after.Keys).OrderBy(static key => key.ToStringUtf8(), StringComparer.Ordinal))
            {
                (ByteString? old, ByteString? present) = (before.GetValueOrDefault(key), after.GetValueOrDefault(key));
                if (Equals(old, present))
                    continue;
                if (old is not null)
                    invocation.Console.Out.Line($"- {TerminalText.Safe(key.ToStringUtf8())} = {TerminalText.Safe(old.ToStringUtf8())}");
                if (present is not null)
                    invocation.Console.Out.Line($"+ {TerminalText.Safe(key.ToStringUtf8())} = {TerminalText.Safe(present.ToStringUtf8())}");
            }

            return ExitCode.Success;
        });
        return command;
    }

    private ArchiveReader Open(string cluster)
    {
        if (_url.Value.Length == 0)
            throw new CommandException(ExitCode.BadArguments, "--backup-url is missing: the address that the members have");
        try
        {
            return new ArchiveReader(ArchiveUrl.Open(_url.Value, _files), _files, cluster);
        }
        catch (FormatException malformed)
        {
            throw new CommandException(ExitCode.BadArguments, malformed.Message, malformed);
        }
    }

    private static Task<int> Run(Func<int> run) => Task.FromResult(Guarded(run));

    private static T Guarded<T>(Func<T> run)
    {
        try
        {
            return run();
        }
        catch (Exception failure) when (OfflineCommands.IsOfFiles(failure))
        {
            throw OfflineCommands.ToCommandException(failure);
        }
    }

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Text(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
