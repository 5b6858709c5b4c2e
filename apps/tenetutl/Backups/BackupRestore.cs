using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Offline.Archives;
using Tenet.Offline.Commands;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;

namespace Tenet.Utl.Backups;

/// <summary><c>backup restore</c>.</summary>
internal sealed class BackupRestore(BackupFlags flags, Command command)
{
    private readonly RestoreFlags _member = new(command);
    private readonly Flag<long> _revision = command.Flags.Integer("to-revision", 0, "Revision to restore; 0 for the latest");
    private readonly Flag<string> _time = command.Flags.Text("to-time", "", "Time to restore, such as 2026-12-24T18:00:00Z, or 10m for ten minutes ago");
    private readonly Flag<long> _index = command.Flags.Integer(
        "to-index", 0, "Last entry to restore, as backup list shows it. Unlike a revision, it includes later changes of users and leases");

    public static Command Create(BackupFlags flags)
    {
        Command command = new("restore --data-dir {output dir} [options]", "Creates the data directory of a new cluster from the archive");
        BackupRestore restore = new(flags, command);
        command.Run = invocation => restore.RunAsync(invocation, restore.Target());
        return command;
    }

    /// <summary>Gives the path at which a database is made in a new data directory, and deletes that file if it is still there afterwards.</summary>
    public static async Task<ArchivePoint> WithDatabaseAsync(IFileSystem files, string directory, Func<string, Task<ArchivePoint>> restore)
    {
        string database = Path.Combine(Path.GetFullPath(directory), SnapshotRestore.SourceDatabase);
        DurableDirectory.Create(files, Path.GetDirectoryName(database)!);
        files.DeleteFile(database);
        try
        {
            return await restore(database);
        }
        finally
        {
            files.DeleteFile(database);
        }
    }

    private ArchiveTarget Target()
    {
        _member.Check();
        if (_revision.Value != 0 && _time.Value.Length > 0)
            throw new CommandException(ExitCode.BadArguments, "give either --to-revision or --to-time");
        if (_index.Value != 0 && (_index.Value < 0 || _revision.Value != 0 || _time.Value.Length > 0))
            throw new CommandException(ExitCode.BadArguments, "--to-index needs a positive number, and neither --to-revision nor --to-time");
        return new ArchiveTarget(
            _revision.Value == 0 ? null : _revision.Value, _time.Value.Length == 0 ? null : ArchiveMoment.Time(_time.Value), _index.Value == 0 ? null : (ulong)_index.Value);
    }

    private Task<int> RunAsync(Invocation invocation, ArchiveTarget target) => flags.RunAsync(invocation, async (archive, _) =>
    {
        _member.RequireEmpty(flags.Files);
        (ulong clusterId, int members) = _member.Cluster();
        RestorePlan plan = new(archive, target, HexId.Text(clusterId), members, _member.RevisionBump);
        ArchivePoint restored = await WithDatabaseAsync(flags.Files, _member.DataDirectory, async database =>
        {
            IProgressLine progress = ProgressLine.Of(invocation.Console);
            using var line = progress as IDisposable;
            ArchivePoint state = archive.Build(plan.Source, target, database, progress);
            TimelineOrigin origin = plan.Confirm(state, DateTimeOffset.UtcNow, OfflineCommands.Log(invocation));
            await _member.RunAsync(flags.Files, invocation, progress, database, skipHashCheck: true, origin);
            return state;
        });
        Print(invocation, restored, plan.Source.Cluster, HexId.Text(clusterId));
        return ExitCode.Success;
    });

    private void Print(Invocation invocation, ArchivePoint restored, string parent, string cluster)
    {
        if (!flags.WantsJson)
        {
            invocation.Console.Out.Line($"restored {restored} to {_member.DataDirectory}");
            return;
        }

        BackupFlags.WriteJson(invocation, json =>
        {
            json.WriteString("cluster", cluster);
            json.WriteString("parent", parent);
            BackupFlags.Write(json, "state", restored);
            json.WriteString("data_dir", _member.DataDirectory);
        });
    }
}
