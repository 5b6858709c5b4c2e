using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Server.Messages;

namespace Tenet.Server.Healing;

/// <summary>Shows the state of a running member's healing: in its status, a metric, the log, and the report that <c>doctor</c> reads.</summary>
internal sealed class HealingProgress
{
    private readonly LocalMember _member;
    private readonly HealingStatus _healing;
    private readonly RecentEvents _recentEvents;
    private readonly IFileSystem _files;
    private readonly DamagedCopies _damagedCopies;
    private readonly Witnesses _witnesses;
    private readonly MetricFamily<Gauge> _metric;
    private DateTimeOffset? _foundAt;

    public HealingProgress(LocalMember member, HealingStatus healing, RecentEvents recentEvents, IFileSystem files, DamagedCopies damagedCopies, Witnesses witnesses)
    {
        _member = member;
        _healing = healing;
        _recentEvents = recentEvents;
        _files = files;
        _damagedCopies = damagedCopies;
        _witnesses = witnesses;
        MetricRegistry registry = member.Metrics.Registry;
        _metric = registry.Gauges("tenet_healing_state", "1 for what this member does about its own data; 0 for the other states.", "state");
        registry.Gauge("tenet_healing_peers", "Other members that have said in the last 30 seconds that they heal.", () => healing.Peers.All.Count);

        // Counted once: copies are made only before a start, and a page of metrics must not wait for the disk.
        int copies = damagedCopies.CountAtStart;
        registry.Gauge("tenet_damaged_copies", "Directories with damaged data that this member has set aside.", () => copies);
        Show(HealingState.Healthy);
        TryStore(healing.Step);
    }

    private string? Trouble => _healing.Log.Loss?.Text ?? _healing.Database.Damage ?? (_healing.Note is null ? null : HealingStatus.LacksEntries);

    /// <summary>Goes to a state. Any thread.</summary>
    /// <param name="state">The state.</param>
    /// <param name="next">What it waits for, or what the operator has to do.</param>
    public void Enter(HealingState state, string next = "")
    {
        HealingStep step = new(state, next);
        if (step == _healing.Step)
            return;
        HealingState before = _healing.Step.State;
        _healing.Step = step;
        Show(state);
        Log(step, before);
        TryStore(step);
    }

    private void TryStore(HealingStep step)
    {
        try
        {
            _healing.ChangeFiles(() => Store(step));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            // The report is only for the operator: a start finds the damage without it.
            _member.Log.Debug("failed to write the report of the damage", new LogField("error", failure.Message));
        }
    }

    private void Show(HealingState state)
    {
        foreach (HealingState each in Enum.GetValues<HealingState>())
            _metric.With(each.Name()).Set(each == state ? 1 : 0);
    }

    private void Log(HealingStep step, HealingState before)
    {
        // Every first start confirms its ID. That is worth a line only if it has to wait.
        if (step is { State: HealingState.ConfirmingId, Next: "" } || (step.State, before) == (HealingState.Healthy, HealingState.ConfirmingId))
            return;
        _recentEvents.Add(new RecentEvent.Healing(step, Trouble));
        LogLevel level = step.State switch
        {
            HealingState.Healthy => LogLevel.Info,
            HealingState.NeedsOperator => LogLevel.Error,
            _ => LogLevel.Warn,
        };
        _member.Log.Write(
            level, null, "healing", [_member.IdField, new("state", step.State.Name()), new("next", step.Next), new("damage", Trouble ?? "")]);
    }

    private void Store(HealingStep step)
    {
        if (Trouble is not { } damage)
        {
            _foundAt = null;
            _damagedCopies.DeleteReport();
            return;
        }

        _foundAt ??= _member.Clock.GetUtcNow();
        new DamageReport
        {
            Damage = damage,
            State = step.State,
            Next = step.Next,
            FoundAt = _foundAt.Value,
            MemberId = _member.MemberId,
            ClusterId = _member.ClusterId,
            PeerUrls = _witnesses.NewNote().PeerUrls,
            KeepsLog = true,
        }.Write(_files, _member.Options.DataDirectory);
    }
}
