namespace Tenet.State.Mvcc;

/// <summary>
/// The revisions of reads that use the index in several steps. A compaction does not prune the index while a read at an earlier revision is
/// running. New reads at such revisions are refused, so the wait ends.
/// </summary>
internal sealed class RevisionPins
{
    private readonly Lock _gate = new();
    private readonly List<long> _pins = [];
    private readonly LinkedList<PinnedView> _views = new();
    private Action? _afterOwnReads;

    /// <summary>Adds a pin that cannot be revoked, for one short step of the member itself. It also keeps the file of a spilled index open.</summary>
    public void Add(long revision)
    {
        lock (_gate)
            _pins.Add(revision);
    }

    public void Remove(long revision)
    {
        lock (_gate)
            _pins.Remove(revision);
        RunIfUnpinned();
    }

    /// <summary>Runs an action as soon as no pin of the member itself is left.</summary>
    public void AfterOwnReads(Action action)
    {
        lock (_gate)
            _afterOwnReads += action;
        RunIfUnpinned();
    }

    public void Add(PinnedView view)
    {
        lock (_gate)
            view.Place = _views.AddLast(view);
    }

    /// <summary>Removes a view, which cannot be read afterwards.</summary>
    public void Remove(PinnedView view)
    {
        view.Revoke();
        lock (_gate)
        {
            if (view.Place is { } place)
                _views.Remove(place);
            view.Place = null;
        }
    }

    public bool AnyBefore(long revision)
    {
        lock (_gate)
            return _pins.Exists(pin => pin < revision) || _views.Any(view => view.Revision < revision);
    }

    public List<PinnedView> ViewsBefore(long revision)
    {
        lock (_gate)
            return [.. _views.Where(view => view.Revision < revision)];
    }

    private void RunIfUnpinned()
    {
        Action? due;
        lock (_gate)
        {
            if (_pins.Count > 0)
                return;
            (due, _afterOwnReads) = (_afterOwnReads, null);
        }

        due?.Invoke();
    }
}
