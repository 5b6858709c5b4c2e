using Tenet.State.Backends.Checkpoints;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>The summaries of all records of the history, in the order of their revisions. Nothing may be committed meanwhile.</summary>
internal sealed class HistorySummaries(Backend backend, BackendRead read)
{
    private LiveSummaries? _checkpoint = backend.ReadCheckpoint();
    private BackendCursor? _records;
    private Revision _next = new(1, 0);

    /// <summary>The summary is valid until the next call.</summary>
    /// <exception cref="Foundation.CorruptionException">The database is damaged.</exception>
    public bool TryRead(out RecordSummary summary)
    {
        if (_checkpoint is null)
            return TryReadRecord(out summary);
        try
        {
            bool exists = _checkpoint.TryRead(out summary);
            if (exists)
                _next = summary.Revision.Revision with { Sub = summary.Revision.Revision.Sub + 1 };
            return exists;
        }
        catch (IOException failure)
        {
            // What was read so far had its checksums. The database has the rest.
            backend.DropCheckpoint(failure.Message);
            _checkpoint = null;
            return TryReadRecord(out summary);
        }
    }

    private bool TryReadRecord(out RecordSummary summary)
    {
        _records ??= ScanFrom(_next);
        bool exists = _records.MoveNext();
        summary = exists ? RecordSummary.Of(_records.Key, _records.Value, backend.Path) : default;
        return exists;
    }

    private BackendCursor ScanFrom(Revision first)
    {
        var start = new byte[Revision.KeyLength];
        first.Write(start);
        return read.Scan(Bucket.Key, start);
    }
}
