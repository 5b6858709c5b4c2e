using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;

namespace Tenet.State.Mvcc;

/// <summary>
/// Keeps the history from a revision on readable, for a read that takes many steps. It holds no transaction of the file and no data: each step opens
/// its own. Only a compaction waits for it, and may revoke it; the next step then fails with <see cref="LimitErrors.RevisionLost"/>.
/// </summary>
internal sealed class PinnedView(RevisionPins pins) : IDisposable
{
    private volatile bool _isRevoked;

    /// <summary>The lowest revision that can be read.</summary>
    public required long Revision { get; init; }

    /// <summary>The store's revision when the view was opened.</summary>
    public required long CurrentRevision { get; init; }

    /// <summary>The store's compact revision at that moment.</summary>
    public required long CompactRevision { get; init; }

    /// <summary>The call that reads the view; null if there is none.</summary>
    public CallAccount? Reader { get; set; }

    /// <summary>True for a hash of the whole history. That takes as long as the database is large, and keeps its index if a snapshot replaces it.</summary>
    public bool IsOfHash { get; init; }

    public bool IsRevoked => _isRevoked;

    public LinkedListNode<PinnedView>? Place { get; set; }

    public void Revoke() => _isRevoked = true;

    /// <exception cref="ViewRevokedException">It is revoked.</exception>
    public void ThrowIfRevoked()
    {
        if (_isRevoked)
            throw new ViewRevokedException();
    }

    public void Dispose() => pins.Remove(this);
}
