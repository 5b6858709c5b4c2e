using Tenet.Protocol.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Services;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Checking;

/// <summary>Follows the attempts at one process. It may fail to give the result of a write with an ID only for a reason that the specification names.</summary>
internal sealed class RecallChecker(SimProcess process)
{
    private readonly World _world = process.World;

    /// <summary>The last entry that its database has got without this process applying it: before the start, or by a snapshot.</summary>
    private ulong _skippedIndex;

    private ReferenceState Reference => _world.Checker!.Reference;

    public void Skips(ulong index) => _skippedIndex = Math.Max(_skippedIndex, index);

    /// <summary>The client has the answer or the error of an attempt.</summary>
    public void Ended(WriteRecord write, Attempt attempt, WriteTicket ticket)
    {
        AppliedWrite? applied = Reference.Once.Find(write);
        bool wasApplied = applied?.Index <= attempt.ArrivedAfter;
        _world.Calls.Add(CallEvent.RebuiltResults, wasApplied && attempt.Response is not null);
        _world.Calls.Add(CallEvent.RebuiltRefusals, wasApplied && attempt is { IsRepeat: true, Refusal: not null });
        _world.Calls.Add(CallEvent.LostResults, attempt.LostAt is not null);
        _world.Calls.Add(CallEvent.CannotTell, attempt.Error == OnceErrors.CannotTell);
        if (attempt.Error == OnceErrors.CannotTell && !MayHaveForgotten(ticket.Index) && !process.Outcomes!.WasBesideOlderSince(attempt.ArrivedAt))
            Fail($"cannot tell, although it has applied and kept all after the ticket {ticket}, in the history {process.Member!.Engine.State.History}: {write}");
        if (attempt.LostAt is { } revision && Reference.CompactRevision < revision && Reference.AuthSince(applied?.Index ?? 0).All(auth => auth.Allows(write.User, write.Request)))
            Fail($"has lost a result whose history is there, and whose user may read it: {write}");
    }

    /// <summary>A full table drops its older half. A member with a damaged database skips entries. A snapshot can leave one without markers.</summary>
    private bool MayHaveForgotten(ulong ticketIndex)
    {
        if (process.Member!.Engine.State.History.Markers.Count == 0 && process.Machine is { HasGotSnapshot: true } or { Injury.WasEverStruck: true })
            return true;
        long outcomesMax = _world.Plan.Calls.OutcomesMax ?? process.Member.Engine.Data.Memory.Plan.OutcomeBytes / WriteOutcomes.EntryBytes;
        bool hasSwitchedAuth = Reference.AuthSince(ticketIndex).Any(auth => auth.IsOn != Reference.Auth.IsOn);
        return ticketIndex < _skippedIndex || hasSwitchedAuth || Reference.Once.WritesAfter(ticketIndex) > outcomesMax / 2 || process.Member.Engine.Healing.Database.Damage is not null;
    }

    private void Fail(string message) => _world.Fail(new Violation(CheckerNames.KnownOutcomes, $"{process.Machine.Name} {message}"));
}
