using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Server.Apply;
using Tenet.Server.Messages;

namespace Tenet.Server.Tasks;

/// <summary>Decides when this member defragments by itself (docs/operations/space.md). It is never urgent, so it gives way to everything else.</summary>
internal sealed class AutoDefragmentation(LocalMember member, MemberEnvironment environment, MemberData data, DefragmentationTurn turn, DefragmentationLoop loop)
{
    private const long WorthwhileBytes = 64 << 20;

    /// <summary>What a page spends on each record.</summary>
    private const int ElementBytes = 16;

    /// <summary>A file that grows and shrinks all the time is defragmented only once in so many times <see cref="Lasting"/>: daily.</summary>
    private const int RestFactor = 24;

    private static readonly TimeSpan LastingMax = TimeSpan.FromHours(1);

    private readonly SeededRandom _random = environment.Random.Fork();
    private TimeSpan? _wastefulSince;
    private TimeSpan _restsUntil = TimeSpan.MinValue;
    private string? _obstacle;

    /// <summary>The size of a fresh file for each byte of records, as the last defragmentation has shown it.</summary>
    private double _freshFactor = 1.15;

    /// <summary>How long the waste must last. Free pages that the next writes take again are none.</summary>
    private TimeSpan Lasting => member.Options.AutoCompactionPeriod is { Ticks: > 0 } period && period < LastingMax ? period : LastingMax;

    private long QuotaBytes => data.Quota.Bytes > 0 ? data.Quota.Bytes : long.MaxValue;

    private long RecordBytes
    {
        get
        {
            (long records, long length) = data.Backend.Records.All().Total;
            return Math.Max(1, length + ElementBytes * records);
        }
    }

    /// <summary>Compactions wait for a defragmentation, and writes must not wait for both.</summary>
    private bool DelaysCompaction => data.Store.HasCompactionWork && data.HistoryBudget!.IsUrgent;

    /// <summary>Random, so that members which have given way to each other do not meet again.</summary>
    public TimeSpan NextInterval() => TimeSpan.FromSeconds(Math.Min(10, Lasting.TotalSeconds) * (0.5 + _random.NextDouble() / 2));

    public async Task RunAsync()
    {
        string? reason = Reason();
        _wastefulSince = reason is null ? null : _wastefulSince ?? member.Now;
        if (reason is null || member.Now < _wastefulSince + Lasting || member.Now < _restsUntil || data.Backend.IsDefragmenting)
            return;
        try
        {
            string? obstacle = LacksDisk() ? "the disk has no space for a copy" : await turn.ClaimAsync();
            if (obstacle is null)
                await DefragmentAsync(reason);
            else if (obstacle != _obstacle)
                member.Log.Info($"upkeep would defragment, because {reason}, but waits", new LogField("reason", obstacle));
            _obstacle = obstacle;
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>A compaction can leave a few live keys on each page. Such pages count fully for the quota.</summary>
    private string? Reason()
    {
        long used = data.Backend.NeededBytes;
        if (data.Backend.Size - used > Math.Max(used, Math.Min(WorthwhileBytes, QuotaBytes / 8)))
            return "most of the file is free";
        return used - _freshFactor * RecordBytes > QuotaBytes / 4.0 ? "gaps in pages take a quarter of the quota" : null;
    }

    private bool LacksDisk() => DatabaseVolume.SpareBytes(environment, data.Backend) < data.Backend.NeededBytes;

    private async Task DefragmentAsync(string reason)
    {
        member.Log.Info($"upkeep defragments, because {reason}", new LogField("file-bytes", data.Backend.Size), new LogField("used-bytes", data.Backend.NeededBytes));
        DefragmentationDemand demand = loop.Demand(isOptional: true);
        while (!demand.Done.IsCompleted)
        {
            await Task.Delay(member.Options.ElectionTimeout, member.Clock, member.StoppingToken);
            if ((DelaysCompaction ? "a compaction is urgent" : await turn.ClaimAsync()) is { } obstacle)
                demand.Withdraw(obstacle);
        }

        _wastefulSince = null;
        if (demand.Done.Exception?.InnerException is { } failure)
        {
            member.Log.Warn("upkeep has given a defragmentation up, and will try again", new LogField("reason", failure.Message));
            return;
        }

        _restsUntil = member.Now + RestFactor * Lasting;

        // In a small file, the fixed pages would distort the factor.
        if (data.Backend.NeededBytes > QuotaBytes / 4)
            _freshFactor = (double)data.Backend.NeededBytes / RecordBytes;
    }
}
