using Tenet.Raft;
using Tenet.Server.Threads;

namespace Tenet.Server.Messages;

/// <summary>Whether the member's log has all that its ID has promised, and how far the member may take part in Raft. Any thread.</summary>
internal sealed class LogHealth(WakeSignal healing)
{
    private volatile LossEvidence? _loss;
    private volatile Floor? _floor;
    private volatile Floor? _reached;
    private volatile bool _isUnconfirmed;
    private volatile bool _isFirstElection;
    private volatile bool _isRemoved;

    /// <summary>The last index of a log that shows no sign that this ID has ever run; otherwise 0.</summary>
    public ulong BlankIndex { get; private set; }

    /// <summary>True if the member has started on a restored directory that no leader has written to.</summary>
    public bool IsRestored { get; private set; }

    /// <summary>True if the member has started on a log whose first entry adds it.</summary>
    public bool IsFirstFounder { get; private set; }

    /// <summary>True while the member takes no part in Raft, because its ID may have promised what it does not remember.</summary>
    public bool IsMute => _isUnconfirmed || _isRemoved || _loss is not null;

    /// <summary>True until enough peers have said that the ID of an empty or restored member never ran.</summary>
    public bool IsUnconfirmed => _isUnconfirmed;

    /// <summary>True once the cluster has removed this ID.</summary>
    public bool IsRemoved => _isRemoved;

    /// <summary>What shows that the log has lost entries; null if nothing does.</summary>
    public LossEvidence? Loss => _loss;

    /// <summary>What limits the member's votes; null if nothing does.</summary>
    public Floor? Floor => _floor;

    public bool HasCaughtUp => _reached is { } reached && ReferenceEquals(reached, _floor);

    /// <summary>Sets what the start has found. Called before any loop exists.</summary>
    public void Begin(RecoveredMember recovered, bool heals, LossEvidence? noted)
    {
        BlankIndex = recovered.IsBlank || recovered.IsRestored ? recovered.LastIndex : 0;
        IsRestored = recovered.IsRestored;
        IsFirstFounder = recovered.IsFirstFounder;
        _isUnconfirmed = recovered.NeedsConfirmation && heals;
        _floor = recovered.Floor;
        _loss = _floor is null ? noted : null;
    }

    /// <summary>Enough peers have said that this ID never ran.</summary>
    /// <param name="isFirstElection">True if this member was restored, and no peer that has answered has had a leader yet.</param>
    public void ConfirmId(bool isFirstElection = false)
    {
        _isFirstElection = isFirstElection;
        _isUnconfirmed = false;
    }

    /// <summary>This member's log is unused, and a candidate has one that a leader has written to. That may be from before a restore.</summary>
    /// <returns>True if the member falls silent and asks its peers again.</returns>
    public bool ReportUsedCandidate()
    {
        if (!_isFirstElection)
            return false;
        _isUnconfirmed = true;
        healing.Set();
        return true;
    }

    /// <summary>A peer knows of entries that this ID has confirmed and its log lacks. The member falls silent at once.</summary>
    public void ReportLoss(LossEvidence loss)
    {
        _loss ??= loss;
        healing.Set();
    }

    /// <summary>The log on disk has reached the floor.</summary>
    public void ReportCaughtUp(Floor floor)
    {
        _reached = floor;
        healing.Set();
    }

    public void ReportRemoved()
    {
        _isRemoved = true;
        healing.Set();
    }

    /// <summary>The member takes part in Raft again. Its note must be durable.</summary>
    public void TakeFloor(Floor floor)
    {
        _floor = floor;
        _loss = null;
    }

    public void EndFloor() => _floor = null;
}

/// <summary>Proof that an ID has run with more of a log than it has now.</summary>
/// <param name="Text">The proof, for the operator.</param>
/// <param name="IsFoundedAgain">True if the member has founded a cluster of one with the IDs of a cluster that still runs.</param>
internal sealed record LossEvidence(string Text, bool IsFoundedAgain = false)
{
    /// <summary>The leader whose heartbeat is the proof, and its term; zeros for another proof.</summary>
    public (ulong Id, ulong Term) Leader { get; init; }
}
