using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Tenet.Bolt.Inspection;
using Tenet.Foundation;
using Tenet.State.Alarms;
using Tenet.State.Auth;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Members;
using Tenet.State.Mvcc;
using LeaseRecord = Tenet.Protocol.Leasepb.Lease;

namespace Tenet.Offline.Salvage;

/// <summary>Copies all that is readable beside the keys into a new database.</summary>
internal sealed class SalvagedBuckets(FoundDatabase source, Backend target, Doubts doubts, SalvageReport report)
{
    /// <summary>Gives the owner of a lost lease the time to renew it, and a person the time to look at its keys.</summary>
    private const long StandInSeconds = 3600;

    public void Copy()
    {
        if (source.Trust == Trust.Sound)
            Copy(Bucket.Meta, "the database's own records", static () => null);
        else
            KeepRevision();
        if (source.Applied.Index > 0)
            target.SetLastApplied(source.Applied);
        Copy(Bucket.Alarm, "the alarms", () => new AlarmStore(target));
        Copy(Bucket.Cluster, "the cluster's record, with its CA and prefix quotas", () => new MemberStore(target));
        Copy(Bucket.Members, "the members", () => new MemberStore(target));
        Copy(Bucket.MembersRemoved, "the removed members", () => new MemberStore(target));
        Trust[] users =
        [
            Copy(Bucket.Auth, "whether authentication is on", () => AuthStore.Read(target)),
            Copy(Bucket.AuthUsers, "the users", () => AuthStore.Read(target)),
            Copy(Bucket.AuthRoles, "the roles", () => AuthStore.Read(target)),
        ];
        doubts.LacksUsers = users.Contains(Trust.Damaged);
        doubts.OfUsers = source.Leaves(Bucket.AuthUsers).Concat(source.Leaves(Bucket.AuthRoles)).Any(static leaf => leaf.Trust == Trust.Unchecked);
        doubts.LacksLeases = Copy(Bucket.Lease, "the leases", () => new Lessor(target, new LessorOptions())) != Trust.Sound;
        target.CommitNow();
    }

    /// <summary>A key without its lease would never expire, and no revocation in the log would delete it.</summary>
    public void ReplaceLeases(IEnumerable<long> used)
    {
        Lessor known = new(target, new LessorOptions());
        Span<byte> key = stackalloc byte[sizeof(long)];
        foreach (long lease in used.Where(lease => lease != 0 && !known.Exists(lease)).Distinct())
        {
            BinaryPrimitives.WriteInt64BigEndian(key, lease);
            target.Put(Bucket.Lease, key, new LeaseRecord { ID = lease, TTL = StandInSeconds }.ToByteArray());
            doubts.StandInLeases.Add(lease);
        }

        target.CommitNow();
    }

    /// <summary>If the newest record was compacted, only the compaction has the revision.</summary>
    private void KeepRevision()
    {
        Span<byte> revision = stackalloc byte[Revision.KeyLength];
        new Revision(source.WholeAfter, 0).Write(revision);
        target.Put(Bucket.Meta, MetaKeys.ScheduledCompactRevision, revision);
    }

    /// <param name="bucket">The bucket.</param>
    /// <param name="content">What it holds.</param>
    /// <param name="load">Reads it as a member does.</param>
    private Trust Copy(Bucket bucket, string content, Func<object?> load)
    {
        Trust trust = source.TrustOf(bucket);
        FoundItem[] items = [.. source.Items(bucket)];
        foreach (FoundItem item in items)
            target.Put(bucket, item.Key.Span, item.Value.Span);
        try
        {
            load();
        }
        catch (CorruptionException)
        {
            trust = Trust.Damaged;
            foreach (FoundItem item in items)
                target.Delete(bucket, item.Key.Span);
        }

        string name = Encoding.ASCII.GetString(BucketNames.Of(bucket));
        if (trust == Trust.Damaged)
            report.Warnings.Add($"records of bucket {name} are lost. It holds {content}");
        else if (trust == Trust.Unchecked && source.Trust == Trust.Sound)
            report.Warnings.Add($"no checksum confirms bucket {name}. It holds {content}");
        return trust;
    }
}
