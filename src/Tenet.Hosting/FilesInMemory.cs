using Tenet.Foundation.Files;
using Tenet.Server;

namespace Tenet.Hosting;

/// <summary>Keeps the files of a member in memory within its share of the heap.</summary>
internal static class FilesInMemory
{
    /// <summary>The maximum size of the database, which is a single array.</summary>
    public const long QuotaBytes = 1L << 30;

    private const long SegmentBytes = 1 << 20;

    /// <summary>The log since the last Raft snapshot. It cannot go, because a member that starts again on the same files reads it.</summary>
    private const long LogBytes = 4 << 20;

    /// <summary>The size of a log segment. An archive reads the log, and may fall behind by a number of segments.</summary>
    public static long SegmentBytesOf(TenetOptions options, IFileSystem files) =>
        options is { Member.HasFilesInMemory: true, Archive: null } ? SegmentBytes : Wal.WalOptions.SegmentBytesAt(files, options.Member.EffectiveWalDirectory);

    /// <summary>Shortens the log, and lowers the quota to what fits. A quota that the user has chosen stays.</summary>
    public static MemberOptions Fit(MemberOptions options)
    {
        options = options with { HasFilesInMemory = true, MaxWalFiles = 1, SnapshotCatchUpBytes = Math.Min(options.SnapshotCatchUpBytes, LogBytes) };
        long fitting = Math.Min(QuotaBytes, MemoryPlan.Of(options).MemoryFileBytesMax);
        return options.QuotaBackendBytes is 0 or QuotaBytes ? options with { QuotaBackendBytes = fitting } : options;
    }
}
