using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Server.Apply;

/// <summary>Tells the upkeep's compactions from those of clients. Any thread.</summary>
internal sealed class CompactionAuthors(TimeProvider clock)
{
    /// <summary>It has the field 29808, which etcd and older versions skip.</summary>
    private static readonly CompactionRequest Marked = CompactionRequest.Parser.ParseChecked(new byte[] { 0x80, 0xc7, 0x0e, 0x01 });

    private long _byClientAt = long.MinValue;
    private volatile bool _isLastOfUpkeep;
    private volatile Early? _early;

    public bool IsLastOfUpkeep => _isLastOfUpkeep;

    /// <summary>A compaction of the upkeep.</summary>
    public static CompactionRequest OfUpkeep(long revision) => new(Marked) { Revision = revision };

    public bool HasClientCompacted(TimeSpan within) => Volatile.Read(ref _byClientAt) is not long.MinValue and long at && clock.GetElapsedTime(at) < within;

    /// <summary>The limit of this member for which it has compacted at a revision; null if it has not.</summary>
    public string? LimitBehind(long revision) => _early is { } early && early.Revision == revision ? early.Limit : null;

    /// <summary>This member's upkeep has compacted for lack of space.</summary>
    public void OnCompactedEarly(long revision, string limit) => _early = new(revision, limit);

    public void OnApplied(CompactionRequest request)
    {
        _isLastOfUpkeep = request.Equals(OfUpkeep(request.Revision));
        if (!_isLastOfUpkeep)
            Volatile.Write(ref _byClientAt, clock.GetTimestamp());
    }

    private sealed record Early(long Revision, string Limit);
}
