using Tenet.State.Backends;

namespace Tenet.State.Mvcc;

/// <summary>
/// Iterates over the records of a view in the order of their revisions. It gives every record of the wanted keys. It leaves out the others if the
/// index finds the wanted ones more cheaply, so the caller still has to check each key.
/// </summary>
internal ref struct HistoryCursor
{
    private readonly MvccStore _store;
    private readonly BackendRead _read;
    private readonly long _until;
    private readonly ChangeQueue? _changes;
    private readonly BackendCursor? _all;

    /// <param name="store">The store.</param>
    /// <param name="view">Keeps the history from <paramref name="from"/> on.</param>
    /// <param name="wanted">The wanted keys; null for all.</param>
    /// <param name="from">The first position.</param>
    /// <param name="until">The last revision, which the view must have.</param>
    public HistoryCursor(MvccStore store, ReadView view, IReadOnlyList<WantedKeys>? wanted, Revision from, long until)
    {
        (_store, _read, _until) = (store, view.Read, until);
        _changes = wanted is null ? null : ChangeQueue.TryOpen(view, wanted, from, until);
        _all = _changes is null ? MvccStore.ScanFrom(_read, from) : null;
    }

    public StoredRevision Position { get; private set; }

    public ReadOnlySpan<byte> Record { get; private set; }

    public bool MoveNext() => _changes is null ? MoveNext(_all!) : MoveNext(_changes);

    private bool MoveNext(BackendCursor all)
    {
        if (!all.MoveNext())
            return false;
        (Revision revision, bool isTombstone) = _store.ReadStoredRevision(all.Key);
        Position = new StoredRevision(revision, isTombstone);
        Record = all.Value;
        return revision.Main <= _until;
    }

    private bool MoveNext(ChangeQueue changes)
    {
        if (!changes.TryTake(out StoredRevision position, out int successors))
            return false;
        Position = position;
        Record = _store.LoadNextRecord(_read, position);
        if (successors > 0)
            changes.AddSuccessor(_store.KeyOf(Record, position.Revision), position.Revision);
        return true;
    }
}

/// <summary>A key or a range, as a request names it.</summary>
internal readonly record struct WantedKeys(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd);
