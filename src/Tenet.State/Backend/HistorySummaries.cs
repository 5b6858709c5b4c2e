using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>The summaries of all records of the history, in the order of their revisions.</summary>
internal sealed class HistorySummaries(BackendRead read, string path)
{
    private BackendCursor? _records;

    /// <summary>The summary is valid until the next call.</summary>
    /// <exception cref="Foundation.CorruptionException">The database is damaged.</exception>
    public bool TryRead(out RecordSummary summary)
    {
        _records ??= ScanFrom(new Revision(1, 0));
        bool exists = _records.MoveNext();
        summary = exists ? RecordSummary.Of(_records.Key, _records.Value, path) : default;
        return exists;
    }

    private BackendCursor ScanFrom(Revision first)
    {
        var start = new byte[Revision.KeyLength];
        first.Write(start);
        return read.Scan(Bucket.Key, start);
    }
}
