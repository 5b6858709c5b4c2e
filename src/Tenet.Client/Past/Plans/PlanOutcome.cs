using Tenet.Client.Calls;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Selecting;

namespace Tenet.Client.Past.Plans;

/// <summary>What became of the keys of a plan. Each key that was reached is counted once.</summary>
/// <param name="namedMax">How many keys each note names.</param>
internal sealed class PlanOutcome(int namedMax)
{
    private readonly long[] _done = new long[ChangePlan.Kinds.Count];

    /// <summary>Keys that somebody else has brought into the planned state after the preview.</summary>
    public long AlreadyDone { get; set; }

    public KeyNote Conflicts { get; } = new("conflicts", "Skipped, because they changed after the preview", namedMax);

    public KeyNote LeaseEnded { get; } = new("lease_ended", "Skipped, because their lease ended after the preview", namedMax);

    public KeyNote TooLarge { get; } = new("too_large", "Skipped, because they exceed --max-request-bytes of the members or of this command", namedMax);

    public KeyNote Denied { get; } = new("denied", "Skipped, because this user may not write them or another key of their lease. Root can write them", namedMax);

    public KeyNote Unknown { get; } = new("unknown", "Outcome unknown. These keys may have been written", namedMax);

    public IReadOnlyList<KeyNote> Notes => [Conflicts, LeaseEnded, TooLarge, Denied, Unknown];

    /// <summary>A revision from just before the first write; 0 if certainly nothing was written.</summary>
    public long RevisionBefore { get; set; }

    /// <summary>Why the run ended early; null if it did not.</summary>
    public Exception? Stop { get; set; }

    public bool IsStoppedByFullPrefix => Stop is CallException { Reason: Reason.FullPrefix };

    /// <summary>The revisions that the run is known to have written.</summary>
    public RevisionSet Revisions { get; } = new();

    /// <summary>True if it may have written others too.</summary>
    public bool HasLostAnswers { get; set; }

    public long Done => _done.Sum();

    public long Reached => Done + AlreadyDone + Notes.Sum(static note => note.Count);

    public long DoneOf(ChangeKind kind) => _done[(int)kind];

    public void CountDone(Change change) => _done[(int)change.WrittenKind]++;
}
