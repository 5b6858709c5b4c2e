using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Apply;

/// <summary>Estimates the memory for the state of a database that is too large to load. It reads the whole file with little memory.</summary>
internal static class MemoryEstimate
{
    private const int RowBytes = 10;
    private const int HistoryBytes = 88;
    private const int LaterVersionBytes = 18;
    private const int TrialIndexBytes = 1 << 20;

    /// <summary>A user or a role takes a fixed part, and a multiple of its record.</summary>
    private const int AuthRecordBytes = 768;

    private const int AuthFactor = 8;

    /// <exception cref="IOException">The file cannot be read.</exception>
    public static long Of(Backend backend)
    {
        using BackendRead read = backend.OpenRead();
        long users = Of(read, Bucket.AuthUsers, AuthRecordBytes, AuthFactor) + Of(read, Bucket.AuthRoles, AuthRecordBytes, AuthFactor);
        return OfHistory(backend, read) + Of(read, Bucket.Lease, Lessor.LeaseBytes, factor: 0) + users;
    }

    private static long Of(BackendRead read, Bucket bucket, int fixedBytes, int factor)
    {
        long bytes = 0;
        for (BackendCursor cursor = read.Scan(bucket, []); cursor.MoveNext();)
            bytes += fixedBytes + (long)factor * cursor.Value.Length;
        return bytes;
    }

    /// <summary>What keys share depends on their names, so small indexes of them are built and dropped.</summary>
    private static long OfHistory(Backend backend, BackendRead read)
    {
        long compacted = read.TryGet(Bucket.Meta, MetaKeys.ScheduledCompactRevision, out var stored) && Revision.TryRead(stored, out Revision at, out _) ? at.Main : 0;
        (long bytes, long keys, long changes, long leased, long leasedBytes) = (0, 0, 0, 0, 0);
        KeyIndex trial = new();
        for (HistorySummaries records = new(backend, read); records.TryRead(out RecordSummary record); bytes += RowBytes)
        {
            if (record.Lease != 0)
                (leased, leasedBytes) = (leased + 1, leasedBytes + Lessor.AttachmentBytes + record.Key.Length);
            if (record.Revision.IsTombstone || (record.Version > 1 && record.Revision.Revision.Main > compacted))
            {
                changes++;
                continue;
            }

            keys++;
            trial.Put(record.Key, record.Revision.Revision);
            if (trial.Bytes > TrialIndexBytes)
                (bytes, trial) = (bytes + trial.Bytes, new KeyIndex());
        }

        long attachments = leasedBytes / Math.Max(1, leased) * Math.Min(leased, keys);
        long histories = Math.Min(keys, changes);
        return bytes + trial.Bytes + histories * HistoryBytes + (changes - histories) * LaterVersionBytes + attachments;
    }
}
