using Tenet.Bolt;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.State.Apply;

namespace Tenet.State.Backends;

/// <summary>
/// Gives checksums to the pages that etcd wrote, when a member opens its database or a leader's (docs/spec/storage.md, 4.1). It fills neither the disk
/// nor the quota, and no failure of a write stops the member.
/// </summary>
/// <param name="log">Learns why a start is slow, and what is left.</param>
/// <param name="quotaBytes">The member's setting: 0 for the default, negative for none.</param>
internal sealed class PageProtection(ILog log, long quotaBytes)
{
    /// <summary>A tenth of the quota is left to the clients.</summary>
    private readonly long _sizeMax = quotaBytes < 0 ? long.MaxValue : (quotaBytes == 0 ? Quota.DefaultBytes : quotaBytes) / 10 * 9;

    /// <param name="files">The database's file system.</param>
    /// <param name="database">It has had no commit since it was opened.</param>
    /// <param name="areRecordsRead">True if all records of the history are known to be well formed.</param>
    /// <exception cref="Foundation.CorruptionException">A record is malformed. The file has not changed.</exception>
    public void Run(IFileSystem files, BoltDatabase database, bool areRecordsRead)
    {
        if (database.PagesWithoutChecksum == 0)
            return;
        if (!areRecordsRead)
            ReadRecords(database);
        log.Info("adding checksums to the pages that etcd wrote", new LogField("pages", database.PagesWithoutChecksum));
        var space = CopySpace.Beside(files, database.Path);
        space.Reserve = CopySpace.WriteReserve;
        string reason = "the disk or the quota is nearly full";
        try
        {
            database.AddChecksums(bytes => database.Size <= _sizeMax - bytes && space.Shortage(bytes) is null);
        }
        catch (IOException failure)
        {
            reason = failure.Message;
        }

        if (database.PagesWithoutChecksum > 0)
            log.Warn("some pages get their checksums only when they are written again", new LogField("pages", database.PagesWithoutChecksum), new LogField("reason", reason));
    }

    /// <summary>A salvage trusts a page with a checksum, so damage that shows must not get one.</summary>
    private static void ReadRecords(BoltDatabase database)
    {
        using BoltReadTransaction read = database.BeginRead();
        for (BoltCursor? records = read.Bucket(BucketNames.Of(Bucket.Key))?.Cursor(); records?.Next() == true;)
            RecordSummary.Of(records.Key, records.Value, database.Path);
    }
}
