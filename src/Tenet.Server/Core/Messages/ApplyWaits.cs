using System.Diagnostics.CodeAnalysis;
using Tenet.Server.Threads;

namespace Tenet.Server.Messages;

/// <summary>What keeps the apply loop from its next entry or snapshot.</summary>
internal enum ApplyWait
{
    None,

    /// <summary>The database file: a commit is under way, and the next batch is full or a leader's snapshot replaces the file.</summary>
    File,

    /// <summary>A compaction, because the state has used up its memory.</summary>
    Compaction,
}

/// <summary>
/// Tells the other threads that the apply loop waits. Whatever is in its way then loses at once: it takes no rest, and it waits for nothing optional.
/// Only the disk and the work itself may take time. The README of this project lists the waits.
/// </summary>
/// <param name="compaction">Wakes the compaction's thread.</param>
[SuppressMessage("Design", "CA1001", Justification = "The source of the token has neither a timer nor a wait handle.")]
internal sealed class ApplyWaits(WakeSignal compaction)
{
    private volatile CancellationTokenSource _begun = new();
    private volatile ApplyWait _current;

    public bool IsForCompaction => _current == ApplyWait.Compaction;

    /// <summary>Fires when the apply loop waits, now or later. It is for those that hold up commits, which a compaction needs too.</summary>
    public CancellationToken Begun => _begun.Token;

    /// <summary>Called by the apply loop.</summary>
    public void Publish(ApplyWait wait)
    {
        if (wait == _current)
            return;
        _current = wait;
        if (wait == ApplyWait.None)
            _begun = new CancellationTokenSource();
        else
            _begun.Cancel();
        if (wait == ApplyWait.Compaction)
            compaction.Set();
    }
}
