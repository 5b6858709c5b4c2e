namespace Tenet.Simulation.Calls;

/// <summary>What is counted about calls.</summary>
internal enum CallEvent
{
    Logins,
    WrongPasswords,
    PermissionChanges,
    DeniedCalls,
    DeniedWatches,
    Locks,
    LocksAfterWaiting,
    RangeStreams,
    WatchFragments,

    // Answers that were sent as cursors, and arrived whole.
    LargeRanges,
    LargeTransactions,
    LargePreviousValues,
    LargeWatchResponses,

    // Of these, the answers that were half sent when this happened at their member.
    AcrossCompaction,
    AcrossDefragmentation,
    AcrossSnapshot,

    /// <summary>Calls that ended because the revision of their answer was compacted.</summary>
    CutOff,

    /// <summary>Pieces that waited for memory.</summary>
    MemoryWaits,

    /// <summary>Calls that were ended to free memory.</summary>
    Shed,

    /// <summary>Proposals that still waited when their member learned of the next leader.</summary>
    AcrossLeaders,

    /// <summary>Those of them whose member was then served for long enough before a client's deadline. If one got lost, the run would fail.</summary>
    JudgedAcrossLeaders,

    // Proposals that a follower has sent again: to the next leader, and to the same one after a receipt.
    ProposedAgain,
    ProposedAgainInTerm,

    /// <summary>Reads of a follower that the leader has answered without a round of heartbeats.</summary>
    ShortReads,

    WritesWithId,

    /// <summary>Attempts that reached a member after their client had given up on them.</summary>
    LateAttempts,

    // Answers to attempts that arrived after their write was applied.
    RebuiltResults,
    RebuiltRefusals,
    LostResults,

    /// <summary>Attempts whose member could not tell.</summary>
    CannotTell,

    // Writes whose outcome a living member has left unknown, by cause. No range needs any.
    UnknownWithoutService,
    UnknownAfterSnapshot,
    UnknownBesideOlder,

    // Writes with an ID whose client has ended without a result: after a member could not tell, after one has refused a repeat, and otherwise.
    UnknownWithIdForgotten,
    UnknownWithIdRefused,
    UnknownWithIdUnanswered,
}

/// <summary>How often the calls of some runs have met each situation.</summary>
internal sealed class CallCounts
{
    /// <summary>Below this number, chance decides whether a rare situation occurs.</summary>
    private const int RunsMin = 70;

    private const CallEvent FirstUnknown = CallEvent.UnknownWithoutService;

    private static readonly CallEvent[] Events = Enum.GetValues<CallEvent>();

    private readonly long[] _counts = new long[Events.Length];

    public int Runs { get; private set; }

    /// <summary>What has never happened, although there were enough runs. They prove nothing about it.</summary>
    public IReadOnlyList<CallEvent> Missing => Runs < RunsMin ? [] : [.. Events.Where(what => what < FirstUnknown && this[what] == 0)];

    /// <summary>The unknown outcomes of all causes.</summary>
    public long Unknown => _counts.Skip((int)FirstUnknown).Sum();

    public long this[CallEvent what] => _counts[(int)what];

    public void Add(CallEvent what, bool hasHappened = true) => _counts[(int)what] += hasHappened ? 1 : 0;

    /// <summary>Adds the counts of one run; null for one with plain calls, which does not count.</summary>
    public void AddRun(CallCounts? run)
    {
        if (run is null)
            return;
        Runs++;
        foreach (CallEvent what in Events)
            _counts[(int)what] += run[what];
    }

    public override string ToString() =>
        $"calls: {List(static what => what < FirstUnknown)}{(Missing.Count > 0 ? $"; never happened: {string.Join(", ", Missing)}" : "")}\n"
        + $"unknown outcomes: {List(static what => what >= FirstUnknown)}";

    private string List(Func<CallEvent, bool> chosen) => string.Join(", ", Events.Where(chosen).Select(what => $"{what} {this[what]}"));
}
