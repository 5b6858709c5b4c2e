using Tenet.Foundation.Logging;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Startup;

/// <summary>
/// What a database needs when it goes on from an earlier state: after a restore, a salvage, a take-over or a forcing. Clients have seen revisions that it
/// lacks. So its revision jumps beyond those, and its history counts as compacted. Watchers then read again, and no fencing token repeats.
/// </summary>
internal static class RevisionJump
{
    /// <summary>More revisions than a cluster makes between two backups. It is also etcd's advice, so members that etcdutl restores with it agree.</summary>
    public const ulong Step = 1_000_000_000;

    /// <summary>Above a cluster's lasting rate of writes. Revisions stay below 2^53, which clients in JavaScript and Lua need.</summary>
    private const long RevisionsPerSecond = 10_000;

    private static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>
    /// The bump of a member that need not agree with another. The same state may have been gone back to before, and nothing in it shows that. So the
    /// revision also passes a number that grows with the clock.
    /// </summary>
    public static ulong BumpAlone(long revision, DateTimeOffset now) => Step + (ulong)Math.Max(0, (long)((now - Epoch).TotalSeconds * RevisionsPerSecond) - revision);

    /// <summary>Raises the revision with an empty record, and schedules a compaction for the member's start. The caller commits.</summary>
    /// <param name="backend">The database.</param>
    /// <param name="revision">Its revision, which may have no record.</param>
    /// <param name="bump">What is added.</param>
    /// <param name="log">Gets etcdutl's lines.</param>
    /// <exception cref="OverflowException">There is no such revision.</exception>
    public static void Raise(Backend backend, long revision, ulong bump, ILog log)
    {
        if (bump > (ulong)(long.MaxValue - revision))
            throw new OverflowException($"revision {revision} cannot be raised by {bump}");
        Revision raised = new(revision + (long)bump, 0);
        log.Info("bumping latest revision", new LogField("latest-revision", revision), new LogField("bump-amount", bump), new LogField("new-latest-revision", raised.Main));
        Span<byte> key = stackalloc byte[Revision.KeyLength];
        raised.Write(key);
        backend.Put(Bucket.Key, key, []);
        log.Info("marking revision compacted", new LogField("revision", raised.Main));
        backend.Put(Bucket.Meta, MetaKeys.ScheduledCompactRevision, key);
    }
}
