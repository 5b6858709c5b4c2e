using Tenet.Archive;
using Tenet.Client.Past.Moments;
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
    private readonly Flag<string> _to = command.Flags.Text(
        "to", "", "Point, revision, time or duration to restore, or latest. The cluster gets a new ID");

    private readonly Flag<long> _revision = command.Flags.Integer("to-revision", 0, "Revision to restore; 0 for the latest");
    private readonly Flag<string> _time = command.Flags.Text("to-time", "", "Time to restore, such as 2026-12-24T18:00:00Z, or 10m for ten minutes ago");
    private readonly Flag<long> _index = command.Flags.Integer(
        "to-index", 0, "Last entry to restore, as backup list shows it. Unlike a revision, it includes later changes of users and leases");

    public static Command Create(BackupFlags flags)
    {
        Command command = new("restore --data-dir {output dir} [options]", "Creates the data directory of a new cluster from the archive")
        {
            Example = "tenetutl backup restore --to 10m --data-dir restored --backup-url file:///mnt/backup",
        };
        BackupRestore restore = new(flags, command);
        command.Run = invocation => restore.RunAsync(invocation, restore.Moment());
        return command;
    }

    /// <summary>Gives the path at which a database is made in a new data directory, and leaves nothing behind if the restore is refused.</summary>
    public static async Task<T> WithDatabaseAsync<T>(IFileSystem files, string directory, Func<string, Task<T>> restore)
    {
        string database = Path.Combine(Path.GetFullPath(directory), SnapshotRestore.SourceDatabase);
        string root = Path.GetDirectoryName(database)!;
        bool isNew = !files.DirectoryExists(root);
        DurableDirectory.Create(files, root);
        files.DeleteFile(database);
        try
        {
            return await restore(database);
        }
        finally
        {
            files.DeleteFile(database);
            if (isNew && files.List(root) is [])
                files.DeleteDirectory(root);
        }
    }

    private PastMoment? Moment()
    {
        _member.Check();
        if (_revision.Value != 0 && _time.Value.Length > 0)
            throw new CommandException(ExitCode.BadArguments, "give either --to-revision or --to-time");
        if (_index.Value != 0 && (_index.Value < 0 || _revision.Value != 0 || _time.Value.Length > 0))
            throw new CommandException(ExitCode.BadArguments, "--to-index needs a positive number, and neither --to-revision nor --to-time");
        if (!_to.IsGiven)
            return _time.Value.Length == 0 ? null : ArchiveMoment.ParseTime(_time.Value);
        if (_revision.IsGiven || _time.IsGiven || _index.IsGiven)
            throw new CommandException(ExitCode.BadArguments, "give --to without --to-revision, --to-time and --to-index");

        // A script's unset variable must not restore the state after the mistake.
        return _to.Value.Length > 0 ? ArchiveMoment.Parse(_to.Value) : throw new CommandException(ExitCode.BadArguments, "--to is empty: give a point, a revision, a time, or latest");
    }

    private Task<int> RunAsync(Invocation invocation, PastMoment? moment) => flags.RunAsync(invocation, async (archive, _) =>
    {
        _member.RequireEmpty(flags.Files);

        // Only the derived token makes a time safe for several members.
        bool isAutomatic = _to.IsGiven || (_member.Members > 1 && moment is not null);
        TimelineOrigin restored = await WithDatabaseAsync(flags.Files, _member.DataDirectory, async database =>
        {
            using ProgressLine progress = new(invocation.Console);
            MomentResolver resolver = new(archive, database, progress);
            (TimelineOrigin origin, string token) = isAutomatic ? await BuildAsync(archive, resolver, moment) : (BuildAsGiven(archive, resolver, moment), _member.Token);
            await _member.RunAsync(flags.Files, invocation, progress, database, skipHashCheck: true, origin, token);
            return origin;
        });
        Print(invocation, restored);
        return ExitCode.Success;
    });

    private async Task<(TimelineOrigin Origin, string Token)> BuildAsync(ArchiveReader archive, MomentResolver resolver, PastMoment? moment)
    {
        ArchiveTarget target = ArchiveMoment.Target(moment);
        if (_member.Members > 1 && moment?.Ago is not null)
            throw new CommandException(ExitCode.BadArguments, $"'{moment.Text}' would be another time on each member: give all of them --to {resolver.Build(target).Point}");
        MomentRestore restore = new(archive, resolver, _member);
        TimelineOrigin origin = await restore.BuildAsync(target);
        return (origin, restore.TokenOf(origin));
    }

    private TimelineOrigin BuildAsGiven(ArchiveReader archive, MomentResolver resolver, PastMoment? moment)
    {
        ArchiveTarget target = new(_revision.Value == 0 ? null : _revision.Value, moment?.Time, _index.Value == 0 ? null : (ulong)_index.Value);
        RestorePlan plan = new(archive, resolver, target, HexId.Text(_member.Cluster(_member.Token).ClusterId), _member.Members, _member.RevisionBump);
        return plan.Confirm(resolver.Build(plan.Source, target).State, DateTimeOffset.UtcNow, archive.Log);
    }

    private void Print(Invocation invocation, TimelineOrigin restored)
    {
        BackupFlags.Tell(invocation, "point", ArchiveMoment.PointOf(restored.Parent, restored.Fork));
        if (flags.WantsJson)
        {
            BackupFlags.WriteJson(invocation, json =>
            {
                json.WriteString("cluster", restored.Cluster);
                json.WriteString("parent", restored.Parent);
                BackupFlags.Write(json, "state", restored.Parent, restored.Fork);
                json.WriteString("data_dir", _member.DataDirectory);
                json.WriteNumber("bump", restored.RevisionBump);
            });
            return;
        }

        invocation.Console.Out.Line($"restored {restored.Fork} to {_member.DataDirectory}");
        invocation.Console.Out.Line($"the cluster {restored.Cluster} begins at revision {restored.Fork.Revision + (long)restored.RevisionBump}");
    }
}
