using System.Buffers.Binary;
using System.Text;
using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Server.Startup;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Snapshots;

/// <summary>
/// Converts the database of a cluster into that of a new one, in a single transaction (docs/spec/storage.md, 7.3, steps 5 to 7 and 11).
/// </summary>
internal sealed class RestoredDatabase(IFileSystem files, ILog log)
{
    private const long DefaultMapBytes = 10L << 30;

    public void Found(string path, RestoreOptions options, InitialMap map, EntryId last)
    {
        long mapBytes = options.InitialMapBytes == 0 ? DefaultMapBytes : (long)Math.Min(options.InitialMapBytes, long.MaxValue / 2);
        using BoltDatabase database = BoltDatabase.Open(files, path, new BoltOptions { InitialMapBytes = mapBytes, LockTimeout = TimeSpan.Zero });

        // The snapshot's own checksum ends here. The member rewrites the few pages without room, because only it knows its quota.
        database.AddChecksums(mayGrow: static _ => false);
        using BoltWriteTransaction transaction = database.BeginWrite();
        log.Info("Trimming membership information from the backend...");
        BoltBucket members = Emptied(transaction, "members"u8);
        Emptied(transaction, "members_removed"u8);
        BoltBucket meta = transaction.CreateBucketIfMissing("meta"u8);
        if (options.RevisionBump > 0)
            Bump(transaction.CreateBucketIfMissing("key"u8), meta, (long)options.RevisionBump, options.Origin?.Fork.Revision);
        foreach (ClusterMember member in map.Members)
        {
            members.Put(Encoding.ASCII.GetBytes(member.HexId), MemberJson.Write(member));
            log.Info(
                "added member",
                new LogField("cluster-id", HexId.Text(map.ClusterId)),
                new LogField("local-member-id", "0"),
                new LogField("added-peer-id", member.HexId),
                new LogField("added-peer-peer-urls", member.PeerUrls),
                new LogField("added-peer-is-learner", member.IsLearner));
        }

        Put(meta, MetaKeys.ConsistentIndex, last.Index);
        Put(meta, MetaKeys.Term, last.Term);
        transaction.Commit();
    }

    /// <summary>Only raises the revision.</summary>
    public void Raise(string path, long current, long amount)
    {
        using BoltDatabase database = BoltDatabase.Open(files, path, new BoltOptions());
        using BoltWriteTransaction transaction = database.BeginWrite();
        Bump(transaction.CreateBucketIfMissing("key"u8), transaction.CreateBucketIfMissing("meta"u8), amount, current);
        transaction.Commit();
    }

    /// <summary>
    /// Increases the revision with an empty record, and schedules a compaction of everything before it for the start of the member, so that
    /// watchers learn that the history is incomplete.
    /// </summary>
    private void Bump(BoltBucket records, BoltBucket meta, long amount, long? current)
    {
        BoltCursor last = records.Cursor();
        Revision latest = default;
        if (last.Last() && !Revision.TryRead(last.Key, out latest, out _))
            throw new OfflineException($"cannot parse revision key: {Convert.ToHexStringLower(last.Key)}");

        // The last revision may have no record. Readers of the archive rely on a timeline beginning at its fork plus its bump.
        if (current is not null)
            latest = new Revision(current.Value, 0);
        if (amount < 0 || latest.Main > long.MaxValue - amount)
            throw new OfflineException($"revision {latest.Main} cannot be raised by {(ulong)amount}");
        Revision bumped = new(latest.Main + amount, 0);
        log.Info(
            "bumping latest revision",
            new LogField("latest-revision", latest.Main),
            new LogField("bump-amount", amount),
            new LogField("new-latest-revision", bumped.Main));
        Span<byte> key = stackalloc byte[Revision.KeyLength];
        bumped.Write(key);
        records.Put(key, []);
        log.Info("marking revision compacted", new LogField("revision", bumped.Main));
        meta.Put(MetaKeys.ScheduledCompactRevision, key);
    }

    private static BoltBucket Emptied(BoltWriteTransaction transaction, ReadOnlySpan<byte> name)
    {
        if (transaction.Bucket(name) is not null)
            transaction.DeleteBucket(name);
        return transaction.CreateBucket(name);
    }

    private static void Put(BoltBucket bucket, ReadOnlySpan<byte> key, ulong number)
    {
        Span<byte> value = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(value, number);
        bucket.Put(key, value);
    }
}
