using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;

namespace Tenet.Server.Tasks;

/// <summary>Sizes the steps of a compaction and the rests between them, by the space that is left and by the load. Belongs to the <see cref="CompactionLoop"/>.</summary>
internal sealed class CompactionPace(MemberOptions options, MemberData data, SpaceMeter meter, BackendCommits commits, ClientActivity clients, ApplyWaits applyWaits)
{
    /// <summary>A compaction that has time deletes this many times fewer records in a step, so that its commits stay small beside the fsyncs of the log.</summary>
    private const int GentleFactor = 16;

    private const int HurryFactor = 8;
    private const int HurriedBatchMin = 100;
    private const int AwaitedBatchMin = 1_000;

    /// <summary>The pages that one commit copies may take one part in so many of the space that is left on the disk.</summary>
    private const int DiskParts = 8;

    /// <summary>An ample share of the batch for a deleted record. The backend counts the pages that its deletion decodes.</summary>
    private const int DeletionBytes = 1024;

    /// <summary>A short step still deletes this many records for each new one, so that the compaction gains on the writers.</summary>
    private const int CatchUpFactor = 2;

    private Task _committed = Task.CompletedTask;
    private long _uncommitted;
    private long _recordsAfterStep;

    /// <summary>True if the next step has to wait for a commit.</summary>
    public bool AwaitsCommit => !_committed.IsCompleted;

    /// <summary>It is short when writes are about to wait, or when nobody needs it. It is never zero, because a step may only wait for a reader.</summary>
    public TimeSpan Rest => meter.IsShort || IsAlone ? options.CompactionSleepInterval / HurryFactor : options.CompactionSleepInterval;

    /// <summary>The most keys or records of a step. A tiny batch must not keep writes out for minutes.</summary>
    public int BatchLimit => Math.Max(applyWaits.IsForCompaction ? AwaitedBatchMin : meter.IsShort ? HurriedBatchMin : 1, options.CompactionBatchLimit);

    /// <summary>A user who has asked for longer rests gets them, with or without clients.</summary>
    private bool IsAlone => options.CompactionSleepInterval <= MemberOptions.DefaultCompactionSleepInterval && clients.IsIdle();

    private bool HasTime => !IsAlone && data.Compactions.IsLastOfUpkeep && meter is { HasUpkeep: true, IsShort: false } && !meter.Decide().IsCompactionUrgent;

    /// <summary>To delete a record, a commit writes its page again with its neighbours. The old page is free only afterwards.</summary>
    private long RecordsPerCommit
    {
        get
        {
            (long records, long length) = data.Backend.Records.All().Total;
            long pageBytes = data.Backend.PageSize + 2 * length / Math.Max(1, records);
            long fitDisk = (meter.Disk.Capacity - data.Backend.Expected.InUse) / DiskParts / pageBytes;
            return Math.Clamp(fitDisk, 1, data.Memory.Plan.BatchBytes / DeletionBytes);
        }
    }

    /// <summary>The records for the next step that deletes.</summary>
    /// <param name="isAwaited">True if a caller waits for the end.</param>
    public int Records(bool isAwaited) => (int)Math.Clamp(!isAwaited && HasTime ? BatchLimit / GentleFactor : RecordsBesideWriters(), 1, RecordsPerCommit);

    public void OnDeleted(long records)
    {
        _recordsAfterStep = data.Backend.Records.All().Total.Records;
        _uncommitted += records;
        if (_uncommitted >= RecordsPerCommit || data.Backend.DecodedPagesLeft <= 0)
            (_committed, _uncommitted) = (commits.CommitAsync(), 0);
    }

    /// <summary>While clients write, steps of large records are short. Full ones would take more than a tenth of their rate.</summary>
    private long RecordsBesideWriters()
    {
        (long records, long length) = data.Backend.Records.All().Total;
        long written = records - _recordsAfterStep;
        bool areLarge = length > records * data.Backend.PageSize;
        bool yields = areLarge && written > 0 && !meter.IsShort;
        int limit = BatchLimit;
        return yields ? Math.Clamp(CatchUpFactor * written, limit / GentleFactor, limit) : limit;
    }
}
