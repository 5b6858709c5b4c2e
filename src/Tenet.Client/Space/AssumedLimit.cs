using Tenet.Protocol.Findings;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Space;

/// <summary>etcd and older versions of Tenet make no decision about their space. This derives one for their quota from the sizes.</summary>
internal static class AssumedLimit
{
    /// <summary>What a page needs for a record besides its bytes.</summary>
    private const int RecordOverheadBytes = 33;

    /// <param name="space">The count of all keys.</param>
    /// <param name="knowsHistory">False if the count has only current versions. All that those leave is taken for history then.</param>
    public static SpaceLimit Of(SpaceResponse space, bool knowsHistory)
    {
        // etcd 3.5 does not tell its quota. Its file has reached it, if there is an alarm.
        long quota = space.QuotaBytes > 0 ? space.QuotaBytes : space.DatabaseBytes;
        long used = space.IsQuotaForBytesInUse ? space.DatabaseBytesInUse : space.DatabaseBytes;
        long keys = space.Total.LiveBytes + space.Total.Keys * RecordOverheadBytes;
        SpaceLimit limit = new()
        {
            Name = SpaceLimits.Quota,
            LimitBytes = quota,
            UsedBytes = used,
            HistoryBytes = knowsHistory ? space.Total.HistoryBytes : Math.Max(0, space.DatabaseBytesInUse - keys),
            GapBytes = used - space.DatabaseBytesInUse,
            IsNear = space.QuotaBytes > 0 && used >= CommonFindings.FillMax * quota,
            AdvisedBytes = 2 * Math.Max(quota, space.DatabaseBytes),
        };
        bool hasOnlyKeys = knowsHistory && limit.IsNear && limit.HistoryBytes + limit.GapBytes < quota / 20 && keys >= 0.75 * space.DatabaseBytesInUse;
        bool hasChores = !space.HasUpkeep && !hasOnlyKeys;
        if (hasChores && (!knowsHistory || limit.HistoryBytes > quota / 100))
            limit.Steps.Add(SpaceSteps.Compact);
        if (hasChores && !space.IsQuotaForBytesInUse)
            limit.Steps.Add(SpaceSteps.Defragment);

        // After a defragmentation the pages take at most twice as much as their records.
        if (2 * keys >= CommonFindings.FillMax * quota)
            limit.Steps.Add([SpaceSteps.DeleteKeys, SpaceSteps.Raise]);
        return limit;
    }
}
