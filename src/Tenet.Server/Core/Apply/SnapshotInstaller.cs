using Tenet.Foundation;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.State.Apply;
using Tenet.State.Members;
using Tenet.State.Mvcc;
using Tenet.Wal;

namespace Tenet.Server.Apply;

/// <summary>Puts the state of a leader's snapshot in the place of the member's. Belongs to the apply loop.</summary>
internal sealed class SnapshotInstaller(MemberMetrics metrics, IParallelRunner parallel, MemberData data, DatabaseHealth health, SnapshotFiles files, EntryNotes notes)
{
    /// <returns>What follows from the new database; null if the member keeps the one that it has.</returns>
    public ApplyEffects? Install(Snapshot snapshot, MemberId leader)
    {
        metrics.SnapshotApplyInProgress.Set(1);
        notes.BeforeInstall(snapshot);

        // Raft accepts a snapshot only if it is ahead of everything that this member knows to be committed. After a start the backend may be
        // further than that. Then it contains all of the snapshot, and stays as it is.
        bool isNew = data.Applier.IsNew(snapshot.Index);
        ApplyEffects? effects = null;
        if (isNew && health.IsOpen)
            effects = InstallDatabase(snapshot);
        else if (isNew)
            InstallMembers(snapshot, leader);
        data.StorageVersion.Reload();
        metrics.SnapshotApplyInProgress.Set(0);
        return effects;
    }

    private ApplyEffects InstallDatabase(Snapshot snapshot)
    {
        notes.BeforeReplacement(snapshot);
        using IDisposable? spill = data.IndexSpiller.Spill(data.Memory.Plan.ReplacedIndexBytesMax);
        ApplyEffects effects = data.Applier.Install(files.DatabasePath(snapshot.Index), snapshot.Index, snapshot.Data, parallel);
        notes.AfterReplacement(snapshot);
        health.ReportInstalled();
        return effects;
    }

    /// <summary>A member without a database takes only the membership. The healing examines the leader's database like any other.</summary>
    private void InstallMembers(Snapshot snapshot, MemberId leader)
    {
        if (snapshot.Data.IsEmpty)
            throw new HealingRestartException("the leader has sent a database");
        data.Members.Correct(V2StoreDocument.Read(snapshot.Data, $"the snapshot of index {snapshot.Index}"));
        data.Backend.SetLastApplied(new EntryId(snapshot.Term, snapshot.Index));
        health.Offers.TryPost(new OfferedDatabase(files.DatabasePath(snapshot.Index), leader));
    }
}
