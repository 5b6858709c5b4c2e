namespace Tenet.State.Mvcc;

/// <summary>Receives every write transaction that changed something.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IMvccObserver
{
    /// <summary>Called on the apply thread, after readers can see the revision.</summary>
    /// <param name="revision">The transaction's revision; each one is one higher than the last.</param>
    /// <param name="events">The changes in order. The list is reused after the call; the events may be kept.</param>
    void Written(long revision, IReadOnlyList<MvccEvent> events);

    /// <summary>
    /// Called on the apply thread after a leader's snapshot has replaced the store, also for readers. The history up to the old revision is
    /// unchanged, except that more of it may be compacted. Events between the old and the new revision were not reported and will not be.
    /// </summary>
    /// <param name="revision">The new revision. The next write has the revision after it.</param>
    void Replaced(long revision);
}
