namespace Tenet.Client;

/// <summary>
/// A watch cannot continue without a gap because its next revision was compacted. Read the range again and watch from the revision of that
/// result.
/// </summary>
/// <param name="compactRevision">The first revision that can still be watched.</param>
/// <param name="wantedRevision">The revision from which the watch would have continued.</param>
public class CompactedException(long compactRevision, long wantedRevision)
    : Exception($"revision {wantedRevision} was compacted; the first that can be watched is {compactRevision}")
{
    /// <summary>The first revision that can still be watched.</summary>
    public long CompactRevision { get; } = compactRevision;

    /// <summary>The revision from which the watch would have continued.</summary>
    public long WantedRevision { get; } = wantedRevision;
}
