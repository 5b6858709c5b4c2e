using Google.Protobuf;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Times;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Ctl.Undoing;

/// <summary>Decides for each key what a rollback writes. A lease is a client's promise to be alive, so none is made up or dropped unasked.</summary>
internal sealed class RollbackPlanner(Session session, ByteString prefix)
{
    private readonly Dictionary<long, bool> _isAlive = [];

    /// <summary>True to leave live keys that have a lease as they are.</summary>
    public bool KeepsLeased { get; init; }

    /// <summary>True to bring back keys whose lease has ended.</summary>
    public bool RestoresExpired { get; init; }

    /// <exception cref="CommandException">The past is not known or cannot be read.</exception>
    public async Task<ChangePlan> PlanAsync(PastMoment moment)
    {
        using PrefixComparison comparison = new(session, prefix);
        return await comparison.RunAsync(moment, null, PlanAsync);
    }

    private async Task<ChangePlan> PlanAsync(Compared compared)
    {
        RevisionTimes times = await RevisionTimes.AskAsync(session, [compared.From.Revision]);
        string keys = prefix.IsEmpty ? "ALL keys" : $"prefix {GoQuote.Bytes(prefix.Span)}";
        ChangePlan plan = new($"Rollback of {keys} to {compared.From.Describe(times.Of(compared.From.Revision))}", compared.Header)
        {
            UndoPrefixes = [prefix],
            // A duration would mean a later state by then.
            Repetition = $"Run the command again with --to {compared.From.Revision}",
        };
        LeaseNotes notes = new();
        plan.Notes.AddRange([notes.Regained, notes.Permanent, notes.Expired, notes.Kept]);
        try
        {
            await foreach ((KeyValue? past, KeyValue? live) in compared.Keys)
                await AddAsync(plan, notes, past, live);
            return plan;
        }
        catch
        {
            plan.Dispose();
            throw;
        }
    }

    private async ValueTask AddAsync(ChangePlan plan, LeaseNotes notes, KeyValue? past, KeyValue? live)
    {
        if (Change.AreEqual(past, live))
            plan.Add(live, past);
        else if (KeepsLeased && live is { Lease: not 0 })
            notes.Kept.Add(live.Key);
        else if (past is not { Lease: not 0 })
            plan.Add(live, past);
        else if (!await IsAliveAsync(past.Lease))
            AddExpired(plan, notes, past, live);
        else
            AddLeased(plan, notes, past, live);
    }

    private static void AddLeased(ChangePlan plan, LeaseNotes notes, KeyValue past, KeyValue? live)
    {
        if (live?.Lease != past.Lease)
            notes.Regained.Add(past.Key);
        plan.Add(live, past);
    }

    private void AddExpired(ChangePlan plan, LeaseNotes notes, KeyValue past, KeyValue? live)
    {
        // A client that has registered again keeps its new lease.
        KeyValue wanted = new() { Key = past.Key, Value = past.Value, Lease = live?.Lease ?? 0 };
        bool isEqual = Change.AreEqual(live, wanted);
        if (!isEqual && !RestoresExpired)
        {
            notes.Expired.Add(past.Key);
            return;
        }

        if (!isEqual && wanted.Lease == 0)
            notes.Permanent.Add(past.Key);
        plan.Add(live, wanted);
    }

    private async ValueTask<bool> IsAliveAsync(long lease)
    {
        if (!_isAlive.TryGetValue(lease, out bool isAlive))
            isAlive = _isAlive[lease] = (await session.TryCallAsync(LeaseMethods.LeaseTimeToLive, new() { ID = lease }, session.Bounded)).TTL >= 0;
        return isAlive;
    }

    private sealed class LeaseNotes
    {
        public KeyNote Regained { get; } = new("lease_regained", "Keys that get their lease back. A lock among them is held again until that lease ends");

        public KeyNote Permanent { get; } = new("made_permanent", "Keys that come back without their lease, and never expire. A lock among them is held for ever");

        public KeyNote Expired { get; } = new("left_out_expired", "Left out, because their lease has ended. --restore-expired brings them back without one");

        public KeyNote Kept { get; } = new("left_out_leased", "Left out, because they have a lease and --keep-leased is set");
    }
}
