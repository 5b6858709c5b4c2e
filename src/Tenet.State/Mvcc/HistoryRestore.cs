using System.Buffers.Binary;
using Tenet.Foundation;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// Rebuilds the key index from the stored history (docs/spec/storage.md, 6.4). Parts of the history are decoded and sorted by key in
/// parallel, while the parts before them are added to the index. They are added in key order, because neighbouring keys are close together
/// in memory.
/// </summary>
internal sealed class HistoryRestore(Backend backend, IParallelRunner runner)
{
    private const int RecordsPerPart = 16 * 1024;
    private readonly SortedDictionary<byte[], long> _leases = new(Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right)));

    public KeyIndex Index { get; } = new();

    public long CurrentRevision { get; private set; }

    /// <summary>The last finished compaction; −1 if there was none.</summary>
    public long FinishedCompaction { get; private set; } = -1;

    /// <summary>The last accepted compaction; −1 if there was none.</summary>
    public long ScheduledCompaction { get; private set; } = -1;

    public void Run()
    {
        using BackendRead read = backend.OpenRead();
        FinishedCompaction = ReadMetaRevision(read, MetaKeys.FinishedCompactRevision);
        ScheduledCompaction = ReadMetaRevision(read, MetaKeys.ScheduledCompactRevision);
        long last = RestoreRecords(new Revision(FirstRevision(read), 0));

        // The scheduled compaction counts too: if the newest record was a deletion that got compacted, nothing else remembers the revision.
        CurrentRevision = Math.Max(Math.Max(1, last), Math.Max(FinishedCompaction, ScheduledCompaction));
    }

    /// <summary>Attaches keys to their leases. Missing leases are skipped: their revocation deletes the keys.</summary>
    public void AttachLeases(ILeaseAttachments leases)
    {
        foreach ((byte[] key, long lease) in _leases)
            leases.Attach(lease, key);
    }

    private static long FirstRevision(BackendRead read)
    {
        var start = new byte[Revision.KeyLength];
        new Revision(1, 0).Write(start);
        BackendCursor cursor = read.Scan(Bucket.Key, start);
        return cursor.MoveNext() && cursor.Key.Length >= sizeof(long) ? BinaryPrimitives.ReadInt64BigEndian(cursor.Key) : long.MaxValue;
    }

    // The next parts are decoded while the previous ones are indexed. The number of revisions in a part depends on how many records the previous
    // parts had, so compacted revisions cost almost nothing.
    private long RestoreRecords(Revision next)
    {
        int parallelism = Math.Max(1, runner.Parallelism);
        RestorePart[] decoded = [];
        long last = 0;
        long width = RecordsPerPart;
        while (next.Main < long.MaxValue || decoded.Length > 0)
        {
            RestorePart[] indexing = decoded;
            var parts = new RestorePart[next.Main < long.MaxValue ? parallelism : 0];
            for (int i = 0; i < parts.Length; i++)
            {
                long end = next.Main > long.MaxValue - width ? long.MaxValue : next.Main + width;
                parts[i] = new RestorePart(next, end);
                next = new Revision(end, 0);
            }

            runner.Run(parts.Length + 1, job =>
            {
                if (job == 0)
                    AddToIndex(indexing);
                else
                    parts[job - 1].Decode(backend);
            });
            if (parts.Length == 0)
                break;
            decoded = UpToFirstFull(parts);
            foreach (RestorePart part in decoded)
                last = Math.Max(last, part.LastRevision);
            if (decoded[^1].Rest is { } rest)
                (next, width) = (rest, Math.Max(1, width / 8));
            else if (decoded[^1].ReachedEnd)
                next = new Revision(long.MaxValue, 0);
            else
                width = NextWidth(width, decoded);
        }

        return last;
    }

    /// <summary>A part that is full leaves a gap, so those after it are decoded again.</summary>
    private static RestorePart[] UpToFirstFull(RestorePart[] parts)
    {
        int full = Array.FindIndex(parts, static part => part.Rest is not null);
        if (full < 0)
            return parts;
        foreach (RestorePart part in parts[(full + 1)..])
            part.Release();
        return parts[..(full + 1)];
    }

    private static long NextWidth(long width, RestorePart[] parts)
    {
        long records = 0;
        foreach (RestorePart part in parts)
            records += part.Count;
        long average = records / parts.Length;
        if (average < RecordsPerPart / 2)
            return Math.Min(width, long.MaxValue / 4) * 2;
        return average > RecordsPerPart * 2 ? Math.Max(1, width / 2) : width;
    }

    private void AddToIndex(RestorePart[] parts)
    {
        foreach (RestorePart part in parts)
        {
            for (int i = 0; i < part.Count; i++)
            {
                ref readonly RestoredRecord record = ref part.InKeyOrder(i);
                ReadOnlySpan<byte> key = part.KeyOf(record);
                Index.Restore(key, record.Version, record.IsTombstone);
                if (record.Lease != 0 && !record.IsTombstone)
                    _leases[key.ToArray()] = record.Lease;
                else if (_leases.Count > 0)
                    _leases.Remove(key.ToArray());
            }

            part.Release();
        }
    }

    private long ReadMetaRevision(BackendRead read, ReadOnlySpan<byte> key)
    {
        if (!read.TryGet(Bucket.Meta, key, out ReadOnlySpan<byte> stored))
            return -1;
        return Revision.TryRead(stored, out Revision revision, out _)
            ? revision.Main
            : throw new CorruptionException(backend.Path, 0, $"a revision at meta/{System.Text.Encoding.ASCII.GetString(key)}", Convert.ToHexString(stored));
    }
}
