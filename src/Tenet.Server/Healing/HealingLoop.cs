using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Apply;
using Tenet.Server.Consensus;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Requests;

namespace Tenet.Server.Healing;

/// <summary>
/// The state machine of a running member's healing (README.md). Of the tasks that are needed, the first one in <see cref="_tasks"/> runs. It does not
/// wait for a later one that is under way.
/// </summary>
internal sealed class HealingLoop : ITurn
{
    private readonly LocalMember _member;
    private readonly HealingStatus _healing;
    private readonly HealingProgress _progress;
    private readonly IHealingTask[] _tasks;
    private IHealingTask? _current;
    private Task? _attempt;

    public HealingLoop(
        LocalMember member,
        MemberEnvironment environment,
        EngineState state,
        HealingStatus healing,
        RecentEvents recentEvents,
        DamagedCopies copies,
        Witnesses witnesses,
        MemberData data,
        MemberRequests requests,
        PeerInbox inbox)
    {
        _member = member;
        _healing = healing;
        _progress = new HealingProgress(member, healing, recentEvents, environment.Files, copies, witnesses);
        _tasks = !member.Options.SelfHeal ? [] :
        [
            new Retirement(member, environment, state, healing, data, witnesses),
            new LogRepair(member, state, healing, data, witnesses, _progress),
            new IdConfirmation(member, state, healing, witnesses, data.Members, _progress),
            new DatabaseRepair(
                member,
                state,
                healing,
                environment.Files,
                environment.Peers,
                DamageReport.AdviceFor(environment),
                SalvageAdvice.For(member.Options, environment),
                copies,
                data,
                requests,
                new DatabaseFetch(member, healing, environment.Files, environment.Questions, witnesses, inbox),
                _progress),
            new Accusation(member, healing.ReportDamage, data, witnesses, copies, requests, _progress),
            new OnlyVoterCheck(member, environment, state, healing, witnesses, data),
            new Independence(member, state, healing, witnesses),
        ];
        Choose();
    }

    public string Name => "healing";

    public long WakeAt => _attempt is null && _current is not null ? _current.Pace.DueAt : long.MaxValue;

    public bool RunTurn()
    {
        bool worked = TakeResult() | Choose();
        if (_attempt is not null || _current is not { Pace.IsDue: true })
            return worked;
        _attempt = _current.RunAsync();
        _attempt.GetAwaiter().UnsafeOnCompleted(_healing.Wake);
        return true;
    }

    /// <returns>True if another task is needed now.</returns>
    private bool Choose()
    {
        IHealingTask? needed = Array.Find(_tasks, static task => task.IsNeeded);
        if (needed == _current)
            return false;

        // An attempt goes on to its end, unless something more urgent has come up.
        if (_attempt is not null && (needed is null || Array.IndexOf(_tasks, needed) > Array.IndexOf(_tasks, _current)))
            return false;
        _attempt = null;
        _current = needed;
        needed?.Pace.Reset();
        if ((needed is null ? HealingState.Healthy : needed.FirstState) is { } state)
            _progress.Enter(state);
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
            _healing.ReportDamage(damage.Message);
        }
        catch (Exception failure) when (failure is RefusalException or OperationCanceledException)
        {
            _member.Log.Debug("a step of the healing was refused; trying again", new LogField("error", failure.Message));
        }

        return true;
    }
}
