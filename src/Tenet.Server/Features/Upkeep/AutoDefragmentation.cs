using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Tasks;

namespace Tenet.Server.Features.Upkeep;

/// <summary>Runs the defragmentation that the <see cref="UpkeepDecision"/> wants. Unless writes depend on it, it gives way to everything else.</summary>
internal sealed class AutoDefragmentation(LocalMember member, SeededRandom random, MemberData data, SpaceMeter meter, DefragmentationTurn turn, DefragmentationLoop loop)
{
    /// <summary>A file that grows and shrinks all the time is defragmented only once in so many times <see cref="Lasting"/>: daily.</summary>
    private const int RestFactor = 24;

    /// <summary>After a try that was given up, the member rests so many times as long as that took.</summary>
    private const int RetryFactor = 10;

    private static readonly TimeSpan LastingMax = TimeSpan.FromHours(1);

    private TimeSpan? _wastefulSince;
    private TimeSpan _restsUntil = TimeSpan.MinValue;
    private TimeSpan _looksAt = TimeSpan.MinValue;
    private string? _obstacle;

    /// <summary>How long the waste must last. Free pages that the next writes take again are none.</summary>
    private TimeSpan Lasting => member.Options.AutoCompactionPeriod is { Ticks: > 0 } period && period < LastingMax ? period : LastingMax;

    public TimeSpan NextInterval() => TimeSpan.FromSeconds(meter.IsShort ? 0.1 : Math.Min(1, Lasting.TotalSeconds / 4));

    public async Task RunAsync()
    {
        bool isTime = member.Now >= _looksAt;
        if (!(isTime || meter.IsShort) || data.Backend.IsDefragmenting)
            return;
        if (isTime)
        {
            // Random, so that members which have given way to each other do not meet again.
            _looksAt = member.Now + TimeSpan.FromSeconds(Math.Min(10, Lasting.TotalSeconds) * (0.5 + random.NextDouble() / 2));
            meter.DefragmentationFailure = null;
        }

        // Until a compaction is committed, the pages that it frees look like gaps.
        bool wasSettled = meter.IsSettled;
        DueDefragmentation? due = meter.Decide().Defragmentation;
        _wastefulSince = due is null ? null : _wastefulSince ?? member.Now;
        bool begins = due?.Urgency switch
        {
            Urgency.Blocking => wasSettled && meter.IsSettled,
            Urgency.Soon => wasSettled && meter.IsSettled && (isTime || _obstacle is null),
            Urgency.Routine => isTime && member.Now >= _wastefulSince + Lasting && member.Now >= _restsUntil,
            _ => false,
        };
        if (begins)
            await TryAsync(due!);
    }

    private async Task TryAsync(DueDefragmentation due)
    {
        try
        {
            (string? before, _obstacle) = (_obstacle, due.Obstacle ?? await ObstacleAsync(due.Urgency));
            if (_obstacle is null)
                await DefragmentAsync(due);
            else if (_obstacle != before)
                member.Log.Info($"upkeep would defragment, because {due.Reason}, but waits", new LogField("reason", _obstacle));
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>While writes are refused there is nothing to disturb, so all members defragment at once, also beside one that is down.</summary>
    private async Task<string?> ObstacleAsync(Urgency urgency)
    {
        if (urgency == Urgency.Blocking)
            return null;

        // Compactions wait for a defragmentation, and writes must not wait for both.
        return data.Store.HasCompactionWork && meter.Decide().IsCompactionUrgent ? "a compaction is urgent" : await turn.ClaimAsync();
    }

    private async Task DefragmentAsync(DueDefragmentation due)
    {
        member.Log.Info($"upkeep defragments, because {due.Reason}", new LogField("file-bytes", data.Backend.Size), new LogField("used-bytes", data.Backend.NeededBytes));
        TimeSpan startedAt = member.Now;
        DefragmentationDemand demand = loop.Demand(isOptional: true);
        while (!demand.Done.IsCompleted)
        {
            await Task.Delay(member.Options.ElectionTimeout, member.Clock, member.StoppingToken);
            if (await ObstacleAsync(due.Urgency) is { } obstacle)
                demand.Withdraw(obstacle);
        }

        _wastefulSince = null;
        if (demand.Done.Exception?.InnerException is not { } failure)
        {
            _restsUntil = member.Now + RestFactor * Lasting;
            return;
        }

        member.Log.Warn("upkeep has given a defragmentation up, and will try again", new LogField("reason", failure.Message));
        (_obstacle, _looksAt) = (failure.Message, member.Now + RetryFactor * (member.Now - startedAt));
        meter.DefragmentationFailure = demand.WithdrawnFor is null ? "its last try has failed" : null;
    }
}
