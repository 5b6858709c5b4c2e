using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Apply;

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

        // A defragmentation may hold the file.
        Announce(ApplyWait.File);
        _environment.Log.Info(
            "applying snapshot",
            new LogField("current-snapshot-index", _retention.SnapshotIndex),
            new LogField("current-applied-index", _state.AppliedIndex),
            new LogField("incoming-leader-snapshot-index", snapshot.Index),
            new LogField("incoming-leader-snapshot-term", snapshot.Term));
        ApplyEffects? effects = _installer.Install(snapshot, _state.Lead);
        if (effects is not null)
            _schedule.Reset();
        _confState = snapshot.ConfState;
        _appliedTerm = snapshot.Term;
        _retention.OnInstalled(snapshot.Index);
        _notes.BeforePublishing(snapshot);
        _state.AppliedIndex = snapshot.Index;
        _environment.Peers.Update(_members.Current);
        _waits.Reached(snapshot.Index);
        _events.OnEffects(effects ?? ApplyEffects.None);
        _consensus.Applied.TryPost(new ApplyReport.Installed(snapshot.Term));
        _notes.AfterInstall();
        _environment.Log.Info("applied snapshot", new LogField("incoming-leader-snapshot-index", snapshot.Index));
        return true;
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
