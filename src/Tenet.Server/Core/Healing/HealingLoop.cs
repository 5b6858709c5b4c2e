using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Loops;
using Tenet.Server.Messages;

namespace Tenet.Server.Healing;

/// <summary>
/// The state machine of a running member's healing (README.md). Of the tasks that are needed, the first by its <see cref="HealingRank"/> runs. It does not
/// wait for a later one that is under way.
/// </summary>
internal sealed class HealingLoop(LocalMember member, HealingStatus healing, HealingProgress progress) : ITurn
{
    private readonly SortedList<HealingRank, IHealingTask> _tasks = [];
    private IHealingTask? _current;
    private Task? _attempt;

    public HealingProgress Progress => progress;

    public string Name => "healing";

    public long WakeAt => _attempt is null && _current is not null ? _current.Pace.DueAt : long.MaxValue;

    /// <summary>Called before the first turn. With <c>--self-heal=false</c>, no task runs.</summary>
    public void Add(HealingRank rank, IHealingTask task)
    {
        if (!member.Options.SelfHeal)
            return;
        _tasks.Add(rank, task);
        Choose();
    }

    public bool RunTurn()
    {
        bool worked = TakeResult() | Choose();
        if (_attempt is not null || _current is not { Pace.IsDue: true })
            return worked;
        _attempt = _current.RunAsync();
        _attempt.GetAwaiter().UnsafeOnCompleted(healing.Wake);
        return true;
    }

    /// <returns>True if another task is needed now.</returns>
    private bool Choose()
    {
        IHealingTask? needed = _tasks.Values.FirstOrDefault(static task => task.IsNeeded);
        if (needed == _current)
            return false;

        // An attempt goes on to its end, unless something more urgent has come up.
        if (_attempt is not null && (needed is null || _tasks.IndexOfValue(needed) > _tasks.IndexOfValue(_current!)))
            return false;
        _attempt = null;
        _current = needed;
        needed?.Pace.Reset();
        if ((needed is null ? HealingState.Healthy : needed.FirstState) is { } state)
            progress.Enter(state);
        return true;
    }

    private bool TakeResult()
    {
        if (_attempt is not { IsCompleted: true } attempt)
            return false;
        _attempt = null;
        _current!.Pace.Wait();
        try
        {
            attempt.GetAwaiter().GetResult();
        }
        catch (CorruptionException damage)
        {
            healing.Database.ReportDamage(damage.Message);
        }
        catch (Exception failure) when (failure is RefusalException or OperationCanceledException)
        {
            member.Log.Debug("a step of the healing was refused; trying again", new LogField("error", failure.Message));
        }

        return true;
    }
}
