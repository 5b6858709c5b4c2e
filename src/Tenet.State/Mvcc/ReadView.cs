using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// The state of the store at one moment, for several reads that must be consistent. Dispose it, because compactions wait for it.
/// </summary>
internal sealed class ReadView(RevisionPins pins, BackendRead read) : IDisposable
{
    /// <summary>The index of the view, which stays valid after a leader's snapshot has replaced the store's index.</summary>
    public required KeyIndex Index { get; init; }

    public required long CurrentRevision { get; init; }

    public required long CompactRevision { get; init; }

    public BackendRead Read => read;

    public void Dispose()
    {
        pins.Remove(CurrentRevision);
        read.Dispose();
    }
}

/// <summary>
/// The state that a read sees: the current one (default), that of a view, or that of a write transaction with its own changes.
/// </summary>
/// <param name="View">The view; null for none.</param>
/// <param name="CurrentRevision">The current revision of a write transaction; 0 outside of one.</param>
internal readonly record struct ReadContext(ReadView? View, long CurrentRevision);
