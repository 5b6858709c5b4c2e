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

    /// <summary>Above a cluster's lasting rate of writes. Revisions keep to the 14 digits that clients in Lua print, for thirty years.</summary>
    private const long RevisionsPerSecond = 100_000;

    private static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Chooses what is added to a revision.</summary>
    /// <param name="revision">That of the state.</param>
    /// <param name="highest">The highest that any cluster with this past is known to have made.</param>
    /// <param name="now">Null for one of several members that are restored one by one. They must agree, so they cannot use the clock.</param>
    /// <remarks>
    /// The cluster may have gone back before, and no older state shows that. So a member that is alone jumps to a mark that grows with the clock, faster
    /// than any cluster's revision. Each such jump passes all earlier ones. Otherwise at least half a step is left for unknown writes, and whole steps keep
    /// the number the same while an archive grows a little.
    /// </remarks>
    public static ulong BumpOf(long revision, long highest, DateTimeOffset? now)
    {
        highest = Math.Max(highest, revision);
        if (now > Epoch && (long)Step + (long)((now.Value - Epoch).TotalSeconds * RevisionsPerSecond) is var mark && mark > highest)
            return (ulong)(mark - revision);
        return (((ulong)(highest - revision) + Step / 2) / Step + 1) * Step;
    }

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
