namespace Tenet.State.Mvcc.Index;

/// <summary>An even sample of the revisions that have replaced or deleted a version. It tells how far a compaction must go to free something.</summary>
internal sealed class HistorySample
{
    private const int CountMax = 512;

    private List<long> _revisions = [];
    private long _step = 1;
    private long _skipped;

    public void Add(long revision)
    {
        if (++_skipped < _step)
            return;
        _skipped = 0;
        _revisions.Add(revision);
        if (_revisions.Count == CountMax)
            (_revisions, _step) = ([.. _revisions.Order().Where(static (_, index) => index % 2 == 1)], _step * 2);
    }

    /// <summary>Forgets what a compaction frees. A sample that has become thin is taken more often again.</summary>
    public void DropUpTo(long revision)
    {
        _revisions.RemoveAll(sampled => sampled <= revision);
        while (_step > 1 && _revisions.Count <= CountMax / 4)
            (_revisions, _step) = ([.. _revisions, .. _revisions], _step / 2);
    }

    /// <summary>The revision at which a compaction frees about this share of the old versions; null if none is known.</summary>
    public long? RevisionFreeing(double share) => _revisions.Count == 0 ? null : _revisions.Order().ElementAt((int)(share * (_revisions.Count - 1)));
}
