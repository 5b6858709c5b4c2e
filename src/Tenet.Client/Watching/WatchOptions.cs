using Tenet.Client.Routing;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>Options of a watch.</summary>
public sealed record WatchOptions
{
    internal static WatchOptions Default { get; } = new();

    /// <summary>
    /// The first revision to deliver; 0 starts with the next change. After a read, use the revision of its result plus one.
    /// </summary>
    public long StartRevision { get; init; }

    /// <summary>True to include the previous key and value in events.</summary>
    public bool Previous { get; init; }

    /// <summary>True to receive batches without events from time to time, which report the progress of the watch.</summary>
    public bool Progress { get; init; }

    /// <summary>True to skip writes.</summary>
    public bool WithoutPuts { get; init; }

    /// <summary>True to skip deletions.</summary>
    public bool WithoutDeletes { get; init; }

    /// <summary>The history that <see cref="StartRevision"/> belongs to; null for the current one.</summary>
    internal Epoch? Epoch { get; init; }

    /// <summary>What the reader knows from before <see cref="StartRevision"/>.</summary>
    internal KnownContent? Known { get; init; }

    /// <summary>When it read that, in <see cref="Calls.ClockReading.Milliseconds"/>.</summary>
    internal long ReadAt { get; init; } = long.MaxValue;

    internal WatchRequest ToRequest(KeyRange range, long next)
    {
        WatchCreateRequest create = new()
        {
            Key = range.Key,
            RangeEnd = range.End,
            StartRevision = next,
            // Always on: notifications move the position of the watch beyond revisions that may be compacted.
            ProgressNotify = true,
            PrevKv = Previous,
            Fragment = true,
        };
        if (WithoutPuts)
            create.Filters.Add(WatchCreateRequest.Types.FilterType.Noput);
        if (WithoutDeletes)
            create.Filters.Add(WatchCreateRequest.Types.FilterType.Nodelete);
        return new WatchRequest { CreateRequest = create };
    }
}
