using Tenet.Server.Messages;

namespace Tenet.Server.Apply;

/// <summary>Decides when the log in memory is cut, and when a Raft snapshot is written. Belongs to the apply loop.</summary>
internal sealed class LogRetention
{
    /// <summary>
    /// The log in memory is also cut whenever the applied bytes exceed the catch-up bytes divided by this number, however few entries that is.
    /// </summary>
    private const int CutsPerCatchUp = 4;

    private readonly ulong _entriesPerSnapshot;
    private readonly ulong _entriesPerCut;
    private readonly StateMemory _memory;
    private readonly IHealing _healing;
    private ulong _cutIndex;
    private long _bytesSinceCut;
    private long _bytesSinceSnapshot;

    public LogRetention(MemberOptions options, ulong entriesPerCut, StateMemory memory, IHealing healing, ulong snapshotIndex)
    {
        _entriesPerSnapshot = options.SnapshotCount == 0 ? MemberOptions.DefaultSnapshotCount : options.SnapshotCount;
        (_entriesPerCut, _memory, _healing) = (entriesPerCut, memory, healing);
        OnInstalled(snapshotIndex);
    }

    /// <summary>The index of the last Raft snapshot on disk.</summary>
    public ulong SnapshotIndex { get; private set; }

    public bool IsSnapshotForced { get; set; }

    /// <summary>With a snapshot, a member that has not confirmed its ID would not look empty at its next start.</summary>
    private bool MaySnapshot => !_healing.Database.HoldsSnapshots && !_healing.Log.IsUnconfirmed;

    public void OnEntry(int bytes)
    {
        _bytesSinceCut += bytes;
        _bytesSinceSnapshot += bytes;
    }

    public void Publish() => _healing.Database.ReportUnsaved(_bytesSinceSnapshot);

    public bool IsCutDue(ulong applied) =>
        (applied - _cutIndex > _entriesPerCut || _bytesSinceCut > _memory.Plan.CatchUpBytes / CutsPerCatchUp) && !_healing.Database.KeepsLog;

    public void OnCut(ulong index) => (_cutIndex, _bytesSinceCut) = (index, 0);

    /// <summary>A member reads all entries after its last snapshot into memory when it starts, so their number and size are limited.</summary>
    public bool IsSnapshotDue(ulong applied) =>
        applied > SnapshotIndex && (IsSnapshotForced || applied - SnapshotIndex > _entriesPerSnapshot || _bytesSinceSnapshot > _memory.Plan.CatchUpBytes) && MaySnapshot;

    public void OnSnapshot(ulong index)
    {
        (SnapshotIndex, IsSnapshotForced, _bytesSinceSnapshot) = (Math.Max(SnapshotIndex, index), false, 0);
        _healing.Database.ReportSnapshot(SnapshotIndex);
    }

    /// <summary>The log begins at this snapshot, in memory and on disk.</summary>
    public void OnInstalled(ulong index)
    {
        _cutIndex = Math.Max(_cutIndex, index);
        OnSnapshot(index);
        Publish();
    }
}
