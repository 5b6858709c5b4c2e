using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Offline.Plans;
using Tenet.Offline.Snapshots;
using Tenet.Server;
using Tenet.Server.Apply;
using Tenet.Server.Features.Sites;
using Tenet.Server.Startup;
using Tenet.State.Alarms;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Offline.Standbys;

/// <summary>
/// Restores a cluster of one from a standby's own data and the archive's later entries (docs/spec/sites.md). The standby's files are only read, until
/// <see cref="SetAside"/>. From then on it <see cref="IsHalfDone"/>.
/// </summary>
internal sealed class StandbyRestore(MemberOptions options, MemberEnvironment environment)
{
    private const int TokenBytes = 16;

    private readonly IFileSystem _files = environment.Files;
    private readonly MemberFiles _member = new(environment.Files, options);

    /// <summary>Has the directories in which the new data is built.</summary>
    public MemberOptions Staged { get; } = options with
    {
        DataDirectory = Path.GetFullPath(Path.Combine(options.DataDirectory, DataFiles.Staging)),
        WalDirectory = new MemberFiles(environment.Files, options).SeparateLog?.Inner(LogDirectory.Staging).Path,
    };

    /// <summary>True if the standby's data is set aside, and the new data is not in its place yet.</summary>
    public bool IsHalfDone => !_files.FileExists(options.BackendPath) && StandbyNote.Read(_files, Staged.MemberDirectory) is not null;

    private string Removed => Path.Combine(options.DataDirectory, DataFiles.Removed);

    /// <summary>Where a log is built that does not move with <c>member</c>. Older releases have built it beside its directory.</summary>
    private LogDirectory[] StagedLogs => _member.SeparateLog is { } log ? [log.Inner(LogDirectory.Staging), new(_files, log.Path + ".staging")] : [];

    /// <summary>What the data in a directory was restored from; null if it was not.</summary>
    public TimelineOrigin? OriginIn(string directory)
    {
        string path = Path.Combine(directory, TimelineOrigin.FileName);
        return WholeFile.Read(_files, path) is { } text ? TimelineOrigin.Parse(text, path) : null;
    }

    /// <summary>Keeps the standby and another take-over from starting, until the result is disposed.</summary>
    /// <exception cref="IOException">One of them runs.</exception>
    public IDisposable Lock() => TryLock() ?? throw new IOException("the standby still runs. Stop it, and repeat this command");

    /// <summary>Deletes what a killed take-over has built, unless it is half done or the data is in use.</summary>
    /// <returns>True if there was something.</returns>
    public bool CleanUp()
    {
        using IDisposable? held = _files.DirectoryExists(Staged.DataDirectory) && _files.FileExists(options.BackendPath) ? TryLock() : null;
        if (held is not null)
            Discard();
        return held is not null;
    }

    /// <summary>Deletes what was built, unless the standby's data is set aside. The caller holds the <see cref="Lock"/>.</summary>
    public void Discard()
    {
        if (IsHalfDone)
            return;
        foreach (LogDirectory log in StagedLogs)
            log.Delete();
        _files.DeleteDirectory(Staged.DataDirectory);
    }

    /// <summary>Builds the new data. The caller holds the <see cref="Lock"/>.</summary>
    /// <exception cref="IOException">The standby's data cannot be used.</exception>
    public async Task BuildAsync(StandbyNote note, ArchiveLead lead)
    {
        Discard();
        DurableDirectory.Create(_files, Staged.DataDirectory);
        MemberOptions alone = new FoundingFiles(Staged, environment).Alone(Convert.ToHexStringLower(environment.Secrets(TokenBytes)));
        string database = Path.Combine(Staged.DataDirectory, SnapshotRestore.SourceDatabase);
        RestoreOptions restore = SnapshotRequest.For(alone, environment, database) with { SkipHashCheck = true, WalDirectory = Staged.WalDirectory ?? "" };
        (MemberLog log, ulong applied) = Copy(restore with { Snapshot = options.BackendPath }, database);
        ulong last = log.Entries.Any() ? log.Last : applied;
        if (log.Owner.ClusterID != note.ClusterId || last < note.Index || (lead.Entries is [var first, ..] && last + 1 < first.Index))
            throw new IOException($"{log.Problem ?? "the log of this standby lacks entries that it once had"}. Restore the cluster from its backup");
        if (log.Problem is { } problem)
            environment.Log.Warn(problem);

        // Also the entries after the commit index: the main site may have acknowledged them.
        (ulong index, long revision) = EntryReplay.ApplyLog(_files, database, lead.Join(log.Entries));
        RequireUsable(database, log.Owner.NodeID);
        string cluster = HexId.Text(InitialMap.Of(alone.InitialCluster, alone.Name, alone.InitialClusterToken).ClusterId);
        ArchivePoint fork = new(index, revision, lead.Time > note.Time ? lead.Time : note.Time);
        TimelineOrigin origin = lead.Origin(cluster, HexId.Text(note.ClusterId), fork, environment.Clock.GetUtcNow());
        await SnapshotRequest.RunAsync(restore with { RevisionBump = origin.RevisionBump, Origin = origin, CleansUp = true }, environment with { Log = NoLog.Instance });
        note.Write(_files, Staged.MemberDirectory);
    }

    /// <summary>One renaming decides. If <c>member</c> has to stay, it is that of the database.</summary>
    public void SetAside()
    {
        _files.DeleteDirectory(Removed);
        if (!_member.IsPinned)
        {
            _member.SetAside(Removed);
            return;
        }

        DurableDirectory.Create(_files, Removed);
        DurableName.Rename(_files, options.SnapshotDirectory, Path.Combine(Removed, MemberFiles.Snapshots));
    }

    /// <summary>It can be repeated after a crash. The new log is one segment, so all that is in its place belongs to the standby until it has moved.</summary>
    public void PutInPlace()
    {
        if (_member.SeparateLog is { } log && StagedLogs.FirstOrDefault(static staged => staged.HasLog) is { } next)
        {
            if (_member.IsPinned)
                _member.SetAside(Removed, staying: MemberFiles.Snapshots);
            log.SetAside(LogDirectory.Removed);
            DurableDirectory.Create(_files, log.Path);
            log.Take(next);
        }

        _member.ReplaceBy(Staged.MemberDirectory);
        Discard();
    }

    private IFile? TryLock()
    {
        IFile database = _files.Open(options.BackendPath, FileOpenMode.Existing, FileAccess.Read);
        if (database.TryLock(FileLockKind.Flock))
            return database;
        database.Dispose();
        return null;
    }

    /// <summary>Copies the standby's database, or a newer one that it has received and not put in place yet.</summary>
    /// <returns>The log after the copy's last entry, and that entry.</returns>
    private (MemberLog Log, ulong Applied) Copy(RestoreOptions source, string database)
    {
        _files.DeleteFile(database);
        new SnapshotRestore(_files, environment.Log, Output.NoProgress.Instance).CopyDatabase(source, database);
        EntryId applied;
        using (Backend copy = Backend.Open(_files, database, new BackendOptions { ReadOnly = true }))
            applied = copy.LastApplied;
        MemberLog log = new(_files, options.EffectiveWalDirectory, applied);
        return log.ReceivedIn(options.SnapshotDirectory, applied.Index) is { } received && received != source.Snapshot
            ? Copy(source with { Snapshot = received }, database)
            : (log, applied.Index);
    }

    private void RequireUsable(string database, ulong id)
    {
        using Backend copy = Backend.Open(_files, database, new BackendOptions { ReadOnly = true });
        if (new MemberStore(copy).Current.Find(id) is { IsLearner: false })
            throw new IOException("this member votes, so it is no standby. If its majority is lost for good, start it once with --force-new-cluster");
        if (new AlarmStore(copy).All.Contains(new Alarm(id, Protocol.Etcdserverpb.AlarmType.Corrupt)))
            throw new IOException("the cluster has found the data of this standby corrupt. Restore the cluster from its backup");
    }
}
