using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Apply;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <content>Snapshots that come from a leader, and those that go to followers (docs/spec/consensus.md, 3.4 and 3.5).</content>
internal sealed partial class ApplyLoop
{
    private readonly List<InstallSnapshot> _snapshotDemands = [];

    /// <summary>
    /// Replaces the whole state by a leader's snapshot. The log has recorded it, and its database is beside the backend's, so after a crash
    /// at any moment recovery finds one of the files and completes the work.
    /// </summary>
    /// <returns>False if it has to wait for the running commit, because both write to the same file.</returns>
    private bool TryInstall(Snapshot snapshot)
    {
        if (IsCommitUnderWay)
            return false;
        _environment.Log.Info(
            "applying snapshot",
            new LogField("current-snapshot-index", _diskSnapshotIndex),
            new LogField("current-applied-index", _state.AppliedIndex),
            new LogField("incoming-leader-snapshot-index", snapshot.Index),
            new LogField("incoming-leader-snapshot-term", snapshot.Term));
        _metrics.SnapshotApplyInProgress.Set(1);
        _environment.Observer?.Installing(snapshot);

        // Raft accepts a snapshot only if it is ahead of everything that this member knows to be committed. After a start the backend may be
        // further than that. Then it contains all of the snapshot, and stays as it is.
        ApplyEffects effects = ApplyEffects.None;
        if (_applier.IsNew(snapshot.Index))
            effects = _healing.HasDatabase ? InstallDatabase(snapshot) : InstallMembers(snapshot);
        _confState = snapshot.ConfState;
        _appliedTerm = snapshot.Term;
        _cutIndex = Math.Max(_cutIndex, snapshot.Index);
        _diskSnapshotIndex = Math.Max(_diskSnapshotIndex, snapshot.Index);
        _snapshotForced = false;
        _bytesSinceDiskSnapshot = 0;
        _healing.ReportUnsaved(0);
        _healing.ReportSnapshot(_diskSnapshotIndex);
        _storageVersion.Reload();
        _history.OnInstalled(snapshot);
        _state.AppliedIndex = snapshot.Index;
        _environment.Peers.Update(_members.Current);
        _waits.Reached(snapshot.Index);
        _events.OnEffects(effects);
        _consensus.Applied.TryPost(new ApplyReport.Installed());
        _metrics.SnapshotApplyInProgress.Set(0);
        _environment.Log.Info("applied snapshot", new LogField("incoming-leader-snapshot-index", snapshot.Index));
        return true;
    }

    private ApplyEffects InstallDatabase(Snapshot snapshot)
    {
        string received = _snapshotFiles.DatabasePath(snapshot.Index);
        _times?.Entries.Begin(snapshot.Index, _store.CurrentRevision);
        using IDisposable? spill = _indexSpiller.Spill(_memory.Plan.ReplacedIndexBytesMax);
        ApplyEffects effects = _applier.Install(received, snapshot.Index, snapshot.Data, _environment.Parallel ?? SequentialRunner.Instance);
        _prefixes.Follow();
        _times?.Entries.Installed(snapshot, _store.CurrentRevision);
        _schedule.Reset();
        _healing.ReportInstalled();
        return effects;
    }

    /// <summary>A member without a database takes only the membership. The healing examines the leader's database like any other.</summary>
    private ApplyEffects InstallMembers(Snapshot snapshot)
    {
        if (snapshot.Data.IsEmpty)
            throw new HealingRestartException("the leader has sent a database");
        _members.Correct(V2StoreDocument.Read(snapshot.Data, $"the snapshot of index {snapshot.Index}"));
        _backend.SetLastApplied(new EntryId(snapshot.Term, snapshot.Index));
        _healing.Offer(new OfferedDatabase(_snapshotFiles.DatabasePath(snapshot.Index), _state.Lead));
        return ApplyEffects.None;
    }

    private bool TakeSnapshotDemands()
    {
        List<InstallSnapshot> demands = _inbox.SnapshotDemands.TakeAll();
        if (demands.Count == 0)
            return false;
        foreach (InstallSnapshot demand in demands)
        {
            // Raft asks again only after it has given up the earlier one.
            _snapshotDemands.RemoveAll(waiting => waiting.To == demand.To);
            _snapshotDemands.Add(demand);
        }

        return true;
    }

    /// <summary>After a start, the applied index may be behind the backend's consistent index. Snapshots wait until the two are equal.</summary>
    private bool CanSendSnapshots => _snapshotDemands.Count > 0 && _state.AppliedIndex == _backend.ConsistentIndex;

    /// <summary>
    /// The messages with the state as of the last applied entry, which is the last one in the batch that was just sealed. Members that were
    /// removed meanwhile get none: they would refuse a snapshot that does not name them, and ask again without end.
    /// </summary>
    private List<InstallSnapshot> TakeMessages()
    {
        List<InstallSnapshot> messages = new(_snapshotDemands.Count);
        Snapshot applied = AppliedState();
        _state.Sent = new HistoryRange(_store.CompactRevision > 0 ? _store.CompactRevision : -1, _store.CurrentRevision);
        foreach (InstallSnapshot demand in _snapshotDemands)
        {
            if (_members.Current.Find(demand.To) is not null && applied.Index >= demand.Snapshot.Index)
                messages.Add(demand with { Snapshot = applied });
            else
                _consensus.Reports.TryPost(new PeerReport.SnapshotEnded(new(demand.To), Delivered: false));
        }

        _snapshotDemands.Clear();
        return messages;
    }
}
