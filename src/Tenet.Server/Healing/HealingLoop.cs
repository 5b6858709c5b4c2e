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
    private readonly HealingProgress _progress;
    private readonly IHealingTask[] _tasks;
    private IHealingTask? _current;
    private Task? _attempt;

    public HealingLoop(LocalMember member, MemberData data, MemberRequests requests, PeerInbox inbox, ApplyInbox apply)
    {
        _member = member;
        _progress = new HealingProgress(member, data.Members);
        Witnesses witnesses = new(member, data, requests);
        Conclusion conclusion = new(member, data, requests);
        Donor = new DatabaseDonor(member, data, apply);
        _tasks = !member.Options.SelfHeal ? [] :
        [
            new Retirement(member, data, _progress),
            new IdConfirmation(member, data.Members, _progress),
            new DatabaseRepair(member, data, requests, new DatabaseFetch(member, witnesses, inbox), _progress),
            conclusion,
            new Accusation(member, data, witnesses, conclusion, _progress),
            new Independence(member, witnesses),
        ];
        Choose();
    }

    /// <summary>What this member does for the healing of others.</summary>
    public DatabaseDonor Donor { get; }

    public string Name => "healing";

    public long WakeAt => _attempt is null && _current is not null ? _current.Pace.DueAt : long.MaxValue;

    public bool RunTurn()
    {
        bool worked = TakeResult() | Choose();
        if (_attempt is not null || _current is not { Pace.IsDue: true })
            return worked;
        _attempt = _current.RunAsync();
        _attempt.GetAwaiter().UnsafeOnCompleted(_member.Healing.Wake);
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
            _member.Healing.ReportDamage(damage.Message);
        }
        catch (Exception failure) when (failure is RefusalException or OperationCanceledException)
        {
            _member.Log.Debug("a step of the healing was refused; trying again", new LogField("error", failure.Message));
        }

        return true;
    }
}
