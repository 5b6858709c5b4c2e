using Google.Protobuf;
using Tenet.Bolt;
using Tenet.Bolt.Inspection;
using Tenet.Foundation.Files;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Salvage;

/// <summary>Writes the readable history into a new database, and finds the keys whose newest record may be another one (docs/spec/salvage.md).</summary>
internal sealed class SalvagedKeys(FoundDatabase database, FoundHistory history, Doubts doubts)
{
    private const int CommitBytes = 16 << 20;

    private readonly Dictionary<ByteString, FoundRecord> _newest = [];

    private List<FoundRecord> Newest => field ??= FindNewest();

    public void Write(IFileSystem files, string path)
    {
        // A history with gaps would give wrong answers about the past.
        doubts.LacksHistory = !history.IsWhole;
        List<FoundRecord> records = doubts.LacksHistory ? Newest : history.Records;
        using BoltDatabase target = BoltDatabase.Open(files, path, new BoltOptions { NoSync = true });
        for (int next = 0; next < records.Count;)
        {
            using BoltWriteTransaction transaction = target.BeginWrite();
            BoltBucket bucket = transaction.CreateBucketIfMissing(BucketNames.Of(Bucket.Key));
            bucket.FillPercent = 1;
            for (long bytes = 0; next < records.Count && bytes < CommitBytes; bytes += records[next++].Row.Length)
                Put(bucket, records[next]);
            transaction.Commit();
        }
    }

    /// <summary>The lease of each key that was written; 0 for none.</summary>
    public IEnumerable<long> Leases() => Newest.Where(static record => record.Trust != Trust.Damaged)
        .Select(record => KeyValueRecord.TryRead(history.ValueOf(record), out KeyValueFields fields) ? fields.Lease : 0);

    /// <summary>A lost record may have replaced or deleted any older key, unless a compaction or the log shows that it has not.</summary>
    public void DoubtOlder(MemberData data, PastEntries? past)
    {
        long compacted = database.Compacted;
        doubts.IsRevisionOff |= history.Gaps.Exists(static gap => gap.Before == Gap.NoEnd);
        doubts.HasUnnamed |= compacted > 1 && history.Gaps.Exists(gap => gap.After.Main <= compacted);
        List<Gap> gaps = history.Gaps.FindAll(gap => gap.Last > compacted);

        // The log reaches back to some gap. Each try reads it, so the search halves.
        IEnumerable<(Entry, long, long)> entries = [];
        int unexplained = 0;
        for (int explained = gaps.Count; unexplained < explained;)
        {
            int middle = (unexplained + explained) / 2;
            if (past?.From(Math.Max(gaps[middle].After.Main, compacted + 1), database.Applied.Index) is { } known)
                (entries, explained) = (known, middle);
            else
                unexplained = middle + 1;
        }

        if (unexplained > 0)
        {
            doubts.HasUnnamed = true;
            doubts.Keys.UnionWith(KeySpan.All.In(data.Store).Where(found => found.Modified < gaps[unexplained - 1].Before).Select(static found => found.Key));
        }

        foreach ((Entry entry, long lowest, long highest) in entries)
        {
            Gap gap = gaps.FindLast(each => each.After.Main <= highest && lowest <= each.Last);
            if (gap != default && EntryReplay.RequestOf(data, entry) is { } request)
                DoubtTargets(data, new KeyAccess(request), Math.Min(highest, gap.Last));
        }
    }

    private static ReadOnlySpan<byte> NameIn(byte[] record) => KeyValueRecord.TryRead(record, out KeyValueFields fields) ? fields.Key : [];

    private void DoubtTargets(MemberData data, KeyAccess access, long revision)
    {
        // Only several writes can change one key twice in a revision.
        long safeFrom = access.Writes.Count > 1 ? revision + 1 : revision;
        doubts.Keys.UnionWith(access.Targets(data.Store, data.Lessor).Where(key => _newest.GetValueOrDefault(ByteString.CopyFrom(key)).Row.Revision.Main < safeFrom));
    }

    private List<FoundRecord> FindNewest()
    {
        Revision last = default;
        foreach (FoundRecord record in history.Records)
        {
            if (record.Row.Revision == last)
                continue;
            last = record.Row.Revision;
            byte[] name = NameIn(history.ValueOf(record)).ToArray();
            ByteString key = UnsafeByteOperations.UnsafeWrap(name);
            _newest[key] = record;

            // Where nothing has a checksum, a list of all deleted keys would hide the lost ones.
            if (record.Trust == Trust.Sound || (doubts.OfRoot && record is { Trust: Trust.Unchecked, Row.Key.IsTombstone: true }))
                doubts.Keys.Remove(name);
            else if (name.Length > 0)
                doubts.Keys.Add(name);
        }

        return [.. _newest.Values.OrderBy(static record => record.Row.Revision)];
    }

    /// <summary>A deletion takes the place of a damaged record, so that the revision stays.</summary>
    private void Put(BoltBucket bucket, FoundRecord record)
    {
        byte[] value = history.ValueOf(record);
        bool isLost = record.Trust == Trust.Damaged;
        Span<byte> key = stackalloc byte[Revision.TombstoneKeyLength];
        int length = record.Row.Revision.Write(key, isLost || record.Row.Key.IsTombstone);
        bucket.Put(key[..length], isLost ? KeyValueRecord.Encode(new KeyValueFields { Key = NameIn(value) }) : value);
    }
}
