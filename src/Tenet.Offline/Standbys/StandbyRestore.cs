using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Offline.Plans;
using Tenet.Offline.Snapshots;
using Tenet.Server;
using Tenet.Server.Features.Archive;
using Tenet.Server.Features.Sites;
using Tenet.Server.Startup;
using Tenet.Server.Telemetry;
using Tenet.State.Alarms;
using Tenet.State.Members;

namespace Tenet.Offline.Standbys;

/// <summary>Restores a cluster of one from a standby's own data (docs/spec/sites.md). After a crash the standby is as it was, or <see cref="IsHalfDone"/>.</summary>
internal sealed class StandbyRestore(MemberOptions options, MemberEnvironment environment)
{
    private const ulong RevisionBump = 1_000_000_000;
    private const int TokenBytes = 16;

    /// <summary>The archive may be in the lost site.</summary>
    private static readonly TimeSpan ArchiveTimeout = TimeSpan.FromSeconds(5);

    private readonly IFileSystem _files = environment.Files;

    /// <summary>Has the directories in which the new data is built.</summary>
    public MemberOptions Staged { get; } = options with
    {
        DataDirectory = Path.GetFullPath(Path.Combine(options.DataDirectory, DataFiles.Staging)),
        WalDirectory = options.WalDirectory is { } log ? log.TrimEnd('/') + ".staging" : null,
    };

    /// <summary>True if the standby's data is set aside, and the new data is not in its place yet.</summary>
    public bool IsHalfDone => !_files.FileExists(options.BackendPath) && StandbyNote.Read(_files, Staged.MemberDirectory) is not null;

    /// <summary>What the data in a directory was restored from; null if it was not.</summary>
    public TimelineOrigin? OriginIn(string directory)
    {
        string path = Path.Combine(directory, TimelineOrigin.FileName);
        return WholeFile.Read(_files, path) is { } text ? TimelineOrigin.Parse(text, path) : null;
    }

    /// <summary>Builds the new data, and sets the standby's aside.</summary>
    /// <exception cref="IOException">The standby's data cannot be used.</exception>
    public async Task BuildAsync(StandbyNote note)
    {
        // The lock of the log keeps the standby from starting meanwhile.
        RecoveredMember standby = Open();
        using (standby.Log)
        {
            using (standby.Backend)
                RequireUsable(standby, note);
            await RestoreAsync(standby, note);
        }

        Replace(options.MemberDirectory, Path.Combine(options.DataDirectory, DataFiles.Removed));
    }

    public void PutInPlace()
    {
        if (options.WalDirectory?.TrimEnd('/') is { } log && _files.DirectoryExists(Staged.EffectiveWalDirectory))
        {
            if (_files.DirectoryExists(log))
                Replace(log, log + ".removed");
            Replace(Staged.EffectiveWalDirectory, log);
        }

        Replace(Staged.MemberDirectory, options.MemberDirectory);
        _files.DeleteDirectory(Staged.DataDirectory);
    }

    private static void RequireUsable(RecoveredMember standby, StandbyNote note)
    {
        if (new MemberStore(standby.Backend).Current.Find(standby.MemberId) is { IsLearner: false })
            throw new IOException("this member votes, so it is no standby. If its majority is lost for good, start it once with --force-new-cluster");
        if (standby.ClusterId != note.ClusterId || standby.Snapshot.Index + (ulong)standby.Entries.Count < note.Index)
            throw new IOException("the log of this standby lacks entries that it once had. Restore the cluster from its backup");
        if (new AlarmStore(standby.Backend).All.Contains(new Alarm(standby.MemberId, Protocol.Etcdserverpb.AlarmType.Corrupt)))
            throw new IOException("the cluster has found the data of this standby corrupt. Restore the cluster from its backup");
    }

    private RecoveredMember Open()
    {
        MemberEnvironment quiet = environment with { Log = NoLog.Instance, BackendLockTimeout = TimeSpan.Zero };
        try
        {
            return new MemberRecovery(options with { ForceNewCluster = false }, quiet, new WalMeter(new MemberMetrics(environment.Metrics))).Restart();
        }
        catch (MemberStartException locked) when (locked.InnerException is TimeoutException)
        {
            throw new IOException("the standby still runs. Stop it, and repeat this command", locked);
        }
    }

    private async Task RestoreAsync(RecoveredMember standby, StandbyNote note)
    {
        _files.DeleteDirectory(Staged.EffectiveWalDirectory);
        _files.DeleteDirectory(Staged.DataDirectory);
        DurableDirectory.Create(_files, Staged.DataDirectory);
        MemberOptions alone = new FoundingFiles(Staged, environment).Alone(Convert.ToHexStringLower(environment.Secrets(TokenBytes)));
        string database = Path.Combine(Staged.DataDirectory, SnapshotRestore.SourceDatabase);
        RestoreOptions restore = SnapshotRequest.For(alone, environment, database) with { SkipHashCheck = true, WalDirectory = Staged.WalDirectory ?? "" };
        new SnapshotRestore(_files, environment.Log, Output.NoProgress.Instance).CopyDatabase(restore with { Snapshot = options.BackendPath }, database);

        // Also the entries after the commit index: the main site may have acknowledged them.
        (ulong index, long revision) = ArchiveReplay.ApplyLog(_files, database, standby.Entries);
        string cluster = HexId.Text(InitialMap.Of(alone.InitialCluster, alone.Name, alone.InitialClusterToken).ClusterId);
        string parent = HexId.Text(note.ClusterId);
        TimelineOrigin origin = new(cluster, parent, await RootOfAsync(parent), new ArchivePoint(index, revision, note.Time), RevisionBump, environment.Clock.GetUtcNow());
        await SnapshotRequest.RunAsync(restore with { RevisionBump = RevisionBump, Origin = origin, CleansUp = true }, environment with { Log = NoLog.Instance });
        note.Write(_files, Staged.MemberDirectory);
    }

    private async Task<string> RootOfAsync(string cluster)
    {
        string? Read() => environment.OpenArchive(options) is { } archive ? Timelines.Read(archive, environment.StartCancellation).Find(cluster)?.Root : null;
        try
        {
            return await Task.Run(Read).WaitAsync(ArchiveTimeout) ?? cluster;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or TimeoutException)
        {
            environment.Log.Warn("the archive cannot be read. If it is lost, give the new cluster another --backup-url", new LogField("error", failure.Message));
            return cluster;
        }
    }

    private void Replace(string from, string to) => new FoundingFiles(options, environment).Replace(from, to);
}
