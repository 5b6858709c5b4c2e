using Tenet.Protocol.Etcdserverpb;
using Tenet.Server;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Faults;
using Tenet.State.Members;

namespace Tenet.Simulation.Worlds;

/// <content>Damage to data: what must heal by itself once the faults are over, and what the operator does about the rest.</content>
internal sealed partial class World
{
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(90);

    /// <summary>The membership according to the member that has applied most; null if none runs.</summary>
    public ClusterView? Listed() =>
        _members.Where(static member => member.IsRunning).MaxBy(static member => member.Member!.Status.AppliedIndex)?.Member!.Engine.Data.Members.Current;

    private void PrepareDamage()
    {
        if (!Plan.HasDamage)
            return;
        Require(FoundingMax, "first write", Repeated(() => Load.WriteThroughAsync(_members[0], Canary.Put)));
        Healings.Begin();
    }

    /// <returns>False if only a restore could help, as the documentation says.</returns>
    private bool Recover()
    {
        if (!Plan.HasDamage)
            return true;
        bool IsWhole() => _members.TrueForAll(static member => !member.IsWanted || (member.IsServing && !member.Injury.IsOpen));
        if (RunUntil(Now + RecoveryMax.Ticks, () => IsWhole() || NeedsOperator()) && NeedsOperator())
            MendByHand();

        // A member that waits for that command looks for no further damage.
        bool IsAsked() => _members.Exists(member => AsksForDisarming(member.MemberId));
        if (!IsWhole() && IsAsked())
            Require(HealingMax, "end of an alarm", Repeated(async () => await DisarmAsync() || !IsAsked()));
        if (!RunUntil(Now + RecoveryMax.Ticks, IsWhole))
        {
            Healings.IsStranded = IsStranded();
            if (Healings.IsStranded)
                return false;
            IEnumerable<string> stuck = _members.Where(static member => member.IsWanted && (!member.IsServing || member.Injury.IsOpen))
                .Select(static member => $"{member.Name} ({member.Member?.Engine.Healing.Step.ToString() ?? member.LastFailure}; {member.Injury})");
            throw new CheckFailedException(new Violation(CheckerNames.Healing, $"not healed {RecoveryMax.TotalSeconds:F0} s after the faults: {string.Join(", ", stuck)}"));
        }

        // Members that differed while no majority could tell who is right have raised an alarm for the whole cluster. Only a person ends that one.
        if (Healings.HasMiswritten)
            Require(HealingMax, "end of the alarms", Repeated(DisarmAsync));
        return true;
    }

    /// <summary>True if the log of every sound voter ends before that of every damaged one begins, and the damaged ones say so.</summary>
    private bool IsStranded()
    {
        static bool IsLearner(MemberEngine engine) => engine.Data.Members.Current.Find(engine.Node.Id) is { IsLearner: true };
        MemberEngine[] running = [.. _members.Where(static member => member.IsWanted && member.IsRunning).Select(static member => member.Member!.Engine)];
        MemberEngine[] damaged = [.. running.Where(static engine => engine.Healing.Database.Damage is not null)];
        return damaged.Length > 0 && damaged.Length < running.Length && Array.TrueForAll(damaged, engine => engine.Healing.Step.State == HealingState.NeedsOperator
            && running.Except(damaged).All(sound => IsLearner(sound) || sound.Node.LastIndex < engine.Healing.Database.SnapshotIndex));
    }

    /// <summary>True if a member has a wrong value, and independent copies with the right one are no majority of those that can start beside it.</summary>
    private bool NeedsOperator()
    {
        static bool IsRefused(SimMember member) => member.Member is null && member.LastFailure.Contains("data inconsistency", StringComparison.Ordinal);
        SimMember[] wanted = [.. _members.Where(static member => member.IsWanted)];
        return wanted.Any(static member => member.Injury.IsMiswritten)
            && wanted.Count(static member => !member.Injury.IsMiswritten && !IsRefused(member) && member.Lineage.IsIndependent) <= wanted.Length / 2;
    }

    /// <summary>The operator decides which value is right. Correcting the others stands for replacing them.</summary>
    private void MendByHand()
    {
        Phase("by hand");
        Healings.ByHand++;

        // Time for the members to do something wrong.
        RunUntil(Now + 2 * Plan.Settings.Options.CorruptCheckTime.Ticks + TimeSpan.FromSeconds(10).Ticks);
        foreach (SimMember member in _members.Where(static member => member.IsWanted))
        {
            member.Kill();
            foreach (string name in member.Disk.List(member.Options.SnapshotDirectory).Where(static name => name.EndsWith("db", StringComparison.Ordinal)))
                FileDamage.Miswrite(member.Disk, $"{member.Options.SnapshotDirectory}/{name}", Canary.Wrong, Canary.Right);
            FaultMix.StartLater(member);
        }
    }

    /// <summary>A leader's snapshot can replace a wrong database while its member waits for a person.</summary>
    private bool AsksForDisarming(ulong id) => _members.Exists(member => member is { IsRunning: true, Injury.IsMiswritten: false } && member.MemberId == id
        && member.Member!.Engine.Healing.Step.Next.Contains("its history equals that of the others", StringComparison.Ordinal));

    private async Task<bool> DisarmAsync()
    {
        SimMember asked = PickForClient(_schedule);
        AlarmResponse? alarms = await Operator.AskAsync<AlarmResponse>(asked, new AlarmRequest());
        foreach (AlarmMember alarm in alarms?.Alarms.Where(alarm => alarm.MemberID == 0 || Healings.ByHand > 0 || AsksForDisarming(alarm.MemberID)) ?? [])
        {
            AlarmRequest request = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberID, Alarm = alarm.Alarm };
            await Operator.AskAsync<AlarmResponse>(asked, request);
        }

        return alarms is { Alarms.Count: 0 };
    }
}
