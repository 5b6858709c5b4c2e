using Tenet.Foundation;

namespace Tenet.Raft;

/// <summary>
/// Collects new work from the core (docs/spec/consensus.md, 1.14). A driver that stores entries before it applies them may ask for committed entries
/// that are not stable yet; one that does both at the same time must not.
/// </summary>
internal sealed class ReadyCollector(RaftCore core, bool applyUnstable)
{
    private SoftState _softState = core.SoftState;
    private HardState _hardState = core.HardState;

    /// <summary>True if there is new work.</summary>
    public bool HasWork =>
        !core.Outbox.IsEmpty
        || core.Log.HasNewEntries
        || core.Log.HasNextCommitted(applyUnstable)
        || core.HardState != _hardState
        || core.SoftState != _softState
        || core.Log.NewSnapshot is not null;

    /// <summary>Forgets what was stored before: the next hard state is handed out whatever it is.</summary>
    public void Restart() => _hardState = default;

    /// <summary>Returns all new work and marks it as handed out.</summary>
    public ReadyContents Collect()
    {
        HardState hardState = core.HardState;
        SoftState softState = core.SoftState;
        Entry[] entries = core.Log.NewEntries();
        Snapshot? snapshot = core.Log.NewSnapshot;
        Entry[] committed = core.Log.NextCommitted(applyUnstable);
        ReadyContents contents = new()
        {
            SoftState = softState == _softState ? null : softState,
            HardState = hardState == _hardState ? null : hardState,
            Entries = entries,
            Snapshot = snapshot,
            Committed = committed,
            Messages = core.Outbox.TakeMessages(),
            AfterAppend = core.Outbox.TakeAfterAppend(),
            ReadStates = core.Outbox.TakeReadStates(),
            MustSync = entries.Length > 0 || hardState.MustSyncAfter(_hardState),
            Stored = StoredResponse(snapshot),
            Applied = committed.Length > 0 ? new StorageApplyResponse(core.Id, committed) : null,
        };
        (_softState, _hardState) = (softState, hardState);
        core.Log.AcceptUnstable();
        if (committed.Length > 0)
            core.Log.AcceptApplying(committed, applyUnstable);
        return contents;
    }

    // The response names the last entry even if nothing new is stored this time: an earlier response may have been ignored because the term had
    // changed, and this one then replaces it.
    private StorageAppendResponse? StoredResponse(Snapshot? snapshot)
    {
        if (!core.Log.HasUnstableEntries)
            return snapshot is null ? null : new StorageAppendResponse(core.Id, core.Term, 0, 0, snapshot);
        EntryId last = core.Log.Last;
        return new StorageAppendResponse(core.Id, core.Term, last.Term, last.Index, snapshot);
    }
}

/// <summary>Everything that was new in the core at one moment, before a driver puts it into the form it hands out.</summary>
internal sealed record ReadyContents
{
    public SoftState? SoftState { get; init; }

    public HardState? HardState { get; init; }

    /// <summary>Entries for storage.</summary>
    public required Entry[] Entries { get; init; }

    /// <summary>A snapshot for storage.</summary>
    public Snapshot? Snapshot { get; init; }

    /// <summary>Entries for the state machine.</summary>
    public required Entry[] Committed { get; init; }

    /// <summary>For peers, at once.</summary>
    public required IReadOnlyList<Message> Messages { get; init; }

    /// <summary>For peers and this member, after storage.</summary>
    public required IReadOnlyList<Message> AfterAppend { get; init; }

    public required IReadOnlyList<ReadState> ReadStates { get; init; }

    /// <summary>Whether storage must wait for the disk.</summary>
    public bool MustSync { get; init; }

    /// <summary>To be stepped after storage and after <see cref="AfterAppend"/>, if entries or a snapshot wait for storage.</summary>
    public StorageAppendResponse? Stored { get; init; }

    /// <summary>To be stepped after the state machine, if there are committed entries.</summary>
    public StorageApplyResponse? Applied { get; init; }
}
