using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// The state of the store at one moment, for several reads that must be consistent. Dispose it, because compactions wait for it.
/// </summary>
internal sealed class ReadView(RevisionPins pins, long pinned, BackendRead read) : IDisposable
{
    /// <summary>The index of the view, which stays valid after a leader's snapshot has replaced the store's index.</summary>
    public required KeyIndex Index { get; init; }

    /// <summary>Must be held for reading while <see cref="Index"/> is used.</summary>
    public required ReaderWriterLockSlim IndexLock { get; init; }

    /// <inheritdoc cref="HistoryRestore.RepeatedDeletions"/>
    public required List<StoredRevision> RepeatedDeletions { get; init; }

    public required long CurrentRevision { get; init; }

    public required long CompactRevision { get; init; }

    public BackendRead Read => read;

    public void Dispose()
    {
        pins.Remove(pinned);
        read.Dispose();
    }
}
