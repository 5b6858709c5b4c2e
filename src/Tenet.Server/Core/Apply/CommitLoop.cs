using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.State.Backends;
using Tenet.Wal;

namespace Tenet.Server.Apply;

/// <summary>
/// Commits sealed batches, so that the apply loop never waits for the backend's file. It also writes Raft snapshots, because they may exist
/// only when the backend has the same state: first the commit, then the file, then (in the log loop) its record, and last the removal of
/// older log segments (docs/spec/storage.md, 2.7).
/// </summary>
internal sealed class CommitLoop(
    LocalMember member, ulong lastSnapshot, Backend backend, SnapshotFiles snapshotFiles, Action<InstallSnapshot, BackendImage> send, Inboxes inboxes, FeatureHooks hooks) : ITurn
{
    private ulong _lastSnapshot = lastSnapshot;

    public string Name => "commit";

    public long WakeAt => long.MaxValue;

    public bool RunTurn()
    {
        List<CommitJob> jobs = inboxes.Commits.TakeAll();
        foreach (CommitJob job in jobs)
            Commit(job);

        return jobs.Count > 0;
    }

    private void Commit(CommitJob job)
    {
        if (job.Batch is { } batch)
        {
            long startedAt = member.Clock.GetTimestamp();
            backend.Commit(batch);
            member.Metrics.BackendCommit.Observe(member.Clock.GetElapsedTime(startedAt).TotalSeconds);

            // The rest of a commit is computing, which a busy machine draws out however fast its disk is.
            member.Metrics.SlowCommits.Observe(backend.LastSyncs.Time, backend.LastSyncs.Bytes);
            BoltCommitTimes times = backend.LastCommit;
            member.Metrics.CommitRebalance.Observe(times.Rebalance.TotalSeconds);
            member.Metrics.CommitSpill.Observe(times.Spill.TotalSeconds);
            member.Metrics.CommitWrite.Observe(times.Write.TotalSeconds);

            // Otherwise the pages that it has freed would count as used until the next commit, which may be far off.
            backend.ReleasePages();
        }

        foreach (TaskCompletionSource waiter in job.Waiters)
            waiter.TrySetResult();
        foreach (InstallSnapshot message in job.ForFollowers)
            Send(message);
        if (job.Snapshot is { } snapshot)
            Save(snapshot);
        inboxes.Apply.CommitDone();
    }

    /// <summary>Sends a snapshot. Nothing else commits, so the file has exactly the state that the message names.</summary>
    private void Send(InstallSnapshot message)
    {
        BackendImage image = backend.OpenImage(forFollower: true);
        Invariant.That(
            image.ConsistentIndex == message.Snapshot.Index,
            $"a snapshot of index {message.Snapshot.Index} would be sent with a database of index {image.ConsistentIndex}");
        send(message, image);
    }

    private void Save(Snapshot snapshot)
    {
        member.Log.Info(
            "triggering snapshot",
            member.IdField,
            new LogField("local-member-applied-index", snapshot.Index),
            new LogField("local-member-snapshot-index", _lastSnapshot),
            new LogField("local-member-snapshot-count", member.Options.SnapshotCount),
            new LogField("snapshot-forced", snapshot.Index - _lastSnapshot < member.Options.SnapshotCount));
        _lastSnapshot = snapshot.Index;
        hooks.Entries?.BeforeSnapshot(inboxes.ApplyWaits.Begun);
        long startedAt = member.Clock.GetTimestamp();
        SnapshotSaveTimes times = snapshotFiles.Save(snapshot);
        member.Metrics.SnapSave.Observe(member.Clock.GetElapsedTime(startedAt).TotalSeconds);
        member.Metrics.SnapMarshal.Observe(times.Encode.TotalSeconds);
        member.Metrics.SnapFsync.Observe(times.Sync.TotalSeconds);

        // Databases received for an earlier index are not needed even after a crash: the backend is already past them.
        foreach (string path in snapshotFiles.RemoveDatabasesBefore(snapshot.Index))
            member.Log.Info("found orphaned .snap.db file; deleting", new LogField("path", path));
        inboxes.Log.Snapshots.TryPost(WalSnapshot.Of(snapshot));
        member.Log.Info("saved snapshot to disk", new LogField("snapshot-index", snapshot.Index));
    }
}
