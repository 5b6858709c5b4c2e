using Tenet.Foundation.Logging;

namespace Tenet.Protocol.Accounting;

/// <summary>
/// Ends calls to take memory back, beginning with the largest call of the caller that holds most. While memory is only short, it ends calls whose
/// caller does not read or send. It ends others only if the member is in danger, or if only small calls have got memory for a long time.
/// It never touches a connection that holds no more than its slot covers.
/// </summary>
internal sealed class Shedding(UsageLedger ledger, MemoryBudget budget)
{
    /// <summary>Ending a stalled call that holds less frees too little. Idle watches and keep-alive streams are below this.</summary>
    private const long WorthEnding = 12 << 10;

    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StarvationTime = TimeSpan.FromSeconds(3);

    /// <summary>The pause between two runs, which visit all calls. It is shorter in danger.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(90);

    private static readonly TimeSpan PauseInDanger = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(1);

    private int _isRunning;
    private long _ranAt;
    private long _loggedAt;

    /// <param name="waiter">The call whose turn is next; null if none waits.</param>
    /// <param name="wanted">The bytes that it needs.</param>
    /// <param name="withoutGrant">How long no waiter has got half as much.</param>
    public void Run(CallAccount? waiter, long wanted, TimeSpan withoutGrant)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 1)
            return;
        try
        {
            bool isInDanger = budget.Held > budget.Ceiling;
            if (ledger.Clock.GetElapsedTime(_ranAt) < (isInDanger ? PauseInDanger : Pause))
                return;
            Shed(waiter, wanted, isInDanger, isStarving: withoutGrant > StarvationTime);
            _ranAt = ledger.Clock.GetTimestamp();
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    private void Shed(CallAccount? waiter, long wanted, bool isInDanger, bool isStarving)
    {
        List<CallAccount> calls = ledger.OpenCalls();
        calls.RemoveAll(static call => call.Connection.Slot is not null && call.Connection.InBudget(call) == 0);
        // Calls that were shed before give their memory back when their handlers have ended.
        long held = budget.Held - calls.Where(static call => call.ShedReason is not null).Sum(static call => call.Connection.InBudget(call));
        List<Holder> holders = [.. calls.Where(static call => call.ShedReason is null).GroupBy(static call => call.Caller).Select(static group => new Holder(group))];
        long goal = budget.Capacity - Math.Min(wanted, budget.ReservationMax);
        held = Take(holders, held, goal - budget.Capacity / 8, static call => call.Held >= WorthEnding && call.IsStalledFor(StallTime));

        // To close the waiter's connection would end the call that the memory is for, and again at each retry.
        if (isStarving || (isInDanger && held > budget.Ceiling))
            Take(holders, held, isStarving ? goal : budget.Capacity, call => isInDanger || call != waiter?.Connection.Own);
        Log(holders);
    }

    /// <summary>Ends calls until no more than the goal is held. A caller keeps its fair share.</summary>
    /// <returns>What is held afterwards.</returns>
    private long Take(List<Holder> holders, long held, long goal, Func<CallAccount, bool> mayEnd)
    {
        long fairShare = goal / Math.Max(1, holders.Count);
        PriorityQueue<(Holder Holder, Stack<(CallAccount Call, long Held)> Calls), long> largestFirst = new();
        foreach (Holder holder in holders.Where(holder => holder.Held > fairShare))
            largestFirst.Enqueue((holder, new(holder.Calls.Where(call => call.Call.ShedReason is null && mayEnd(call.Call)).OrderBy(SizeOf))), -holder.Held);
        while (held > goal && largestFirst.TryDequeue(out (Holder Holder, Stack<(CallAccount Call, long Held)> Calls) next, out _))
        {
            if (next.Holder.Held <= fairShare || !next.Calls.TryPop(out (CallAccount Call, long Held) largest))
                continue;
            largest.Call.Shed(ledger.ShedReason);
            held -= largest.Held;
            next.Holder.Held -= largest.Held;
            next.Holder.Ended++;
            largestFirst.Enqueue(next, -next.Holder.Held);
        }

        return held;
    }

    /// <summary>Several calls of a connection can each free all that it has in the budget. The largest is the cause.</summary>
    private static (long InBudget, long Whole) SizeOf((CallAccount Call, long Held) call) => (call.Held, call.Call.Held);

    private void Log(List<Holder> holders)
    {
        if (holders.MaxBy(static holder => holder.Ended) is not { Ended: > 0 } worst || ledger.Clock.GetElapsedTime(_loggedAt) < LogInterval)
            return;
        _loggedAt = ledger.Clock.GetTimestamp();
        ledger.Log.Warn(
            "memory is short; ended calls of the caller that holds the most",
            new LogField("client", worst.Name),
            new LogField("ended-calls", worst.Ended),
            new LogField("caller-held-bytes", worst.Calls.Sum(static call => call.Held)),
            new LogField("memory-budget-bytes", budget.Capacity),
            new LogField("advice", "run 'tenetctl top' to see what the caller does"));
    }

    private sealed class Holder
    {
        public Holder(IGrouping<CallerAccount, CallAccount> calls)
        {
            Name = calls.Key.Name;
            Calls = [.. calls.Select(static call => (call, call.Connection.InBudget(call)))];
            Held = Calls.Sum(static call => call.Held);
        }

        public string Name { get; }

        public List<(CallAccount Call, long Held)> Calls { get; }

        public long Held { get; set; }

        public int Ended { get; set; }
    }
}
