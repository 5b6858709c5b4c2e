using Tenet.State.Mvcc;

namespace Tenet.State.Watch;

/// <summary>The part of the store that watchers need to catch up. Any thread.</summary>
internal interface IWatchHistory
{
    /// <summary>The revision of the last visible write.</summary>
    long CurrentRevision { get; }

    /// <summary>The compact revision. Events before it may be missing.</summary>
    long CompactRevision { get; }

    /// <summary>The store, from which events are read again if they cannot stay in memory; null if they always stay there.</summary>
    MvccStore? Store => null;

    /// <summary>
    /// Reads the events of complete revisions, at least one revision and about this many bytes. Returns an error if the revision is
    /// compacted. Events of keys that are not watched may be left out.
    /// </summary>
    Outcome<HistoryPage> ReadHistory(long fromRevision, long maxBytes, IReadOnlyList<WantedKeys> watched);

    /// <summary>Gets the encoded KeyValue of a key at a revision; false if the key did not exist or the revision is compacted.</summary>
    bool TryGetAt(ReadOnlySpan<byte> key, long revision, out ReadOnlyMemory<byte> keyValue);
}

/// <summary>The history of a <see cref="MvccStore"/>.</summary>
internal sealed class StoreHistory(MvccStore store) : IWatchHistory
{
    public MvccStore Store => store;

    public long CurrentRevision => store.CurrentRevision;

    public long CompactRevision => store.CompactRevision;

    public Outcome<HistoryPage> ReadHistory(long fromRevision, long maxBytes, IReadOnlyList<WantedKeys> watched) => store.ReadHistory(fromRevision, maxBytes, watched);

    public bool TryGetAt(ReadOnlySpan<byte> key, long revision, out ReadOnlyMemory<byte> keyValue) => store.TryGetAt(key, revision, out keyValue);
}
