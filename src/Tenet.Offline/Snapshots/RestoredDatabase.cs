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
/// Converts the database of a cluster into that of a new one (docs/spec/storage.md, 7.3, steps 5 to 7 and 11).
/// </summary>
internal sealed class RestoredDatabase(IFileSystem files, ILog log)
{
    private const long DefaultMapBytes = 10L << 30;
    private const string EarlierJumps = "if the cluster was restored or forced after this snapshot was saved, clients have seen higher revisions. Then restore one member alone, and add the others";

    public void Found(string path, RestoreOptions options, InitialMap map, EntryId last)
    {
        ReplaceMembers(path, options, map, last);
        if (options.RevisionBump != 0)
            Raise(path, options, map);
        foreach (ClusterMember member in map.Members)
        {
            log.Info(
                "added member",
                new LogField("cluster-id", HexId.Text(map.ClusterId)),
                new LogField("local-member-id", "0"),
                new LogField("added-peer-id", member.HexId),
                new LogField("added-peer-peer-urls", member.PeerUrls),
                new LogField("added-peer-is-learner", member.IsLearner));
        }
    }

    private void ReplaceMembers(string path, RestoreOptions options, InitialMap map, EntryId last)
    {
        long mapBytes = options.InitialMapBytes == 0 ? DefaultMapBytes : (long)Math.Min(options.InitialMapBytes, long.MaxValue / 2);
        using BoltDatabase database = BoltDatabase.Open(files, path, new BoltOptions { InitialMapBytes = mapBytes, LockTimeout = TimeSpan.Zero });

        // The snapshot's own checksum ends here. The member rewrites the few pages without space, because only it knows its quota.
        database.AddChecksums(mayGrow: static _ => false);
        using BoltWriteTransaction transaction = database.BeginWrite();
        log.Info("Trimming membership information from the backend...");
        BoltBucket members = Emptied(transaction, "members"u8);
        Emptied(transaction, "members_removed"u8);
        BoltBucket meta = transaction.CreateBucketIfMissing("meta"u8);
        foreach (ClusterMember member in map.Members)
            members.Put(Encoding.ASCII.GetBytes(member.HexId), MemberJson.Write(member));
        Put(meta, MetaKeys.ConsistentIndex, last.Index);
        Put(meta, MetaKeys.Term, last.Term);
        transaction.Commit();
    }

    private void Raise(string path, RestoreOptions options, InitialMap map)
    {
        using Backend backend = Backend.Open(files, path, new BackendOptions());

        // Readers of the archive rely on a timeline beginning at its fork plus its bump.
        long revision = options.Origin?.Fork.Revision ?? RevisionOf(backend);
        ulong bump = options.RevisionBump ?? RevisionJump.BumpOf(revision, highest: 0, map.Members.Count == 1 ? options.Clock.GetUtcNow() : null);
        if (options.RevisionBump is null && map.Members.Count > 1)
            log.Warn(EarlierJumps);
        try
        {
            RevisionJump.Raise(backend, revision, bump, log);
        }
        catch (OverflowException tooHigh)
        {
            throw new OfflineException(tooHigh.Message, tooHigh);
        }

        backend.CommitNow();
    }

    /// <summary>A compaction by an older etcd can take the last revision's record.</summary>
    private static long RevisionOf(Backend backend)
    {
        using BackendImage image = backend.OpenImage();
        using BackendRead read = backend.OpenRead();
        bool isCompacted = read.TryGet(Bucket.Meta, MetaKeys.ScheduledCompactRevision, out ReadOnlySpan<byte> stored);
        return isCompacted && Revision.TryRead(stored, out Revision compacted, out _) ? Math.Max(compacted.Main, image.Revision) : image.Revision;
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
