using System.Text;
using Tenet.Foundation;

namespace Tenet.Raft.Tracking;

/// <summary>
/// The leader's view of one member (docs/spec/consensus.md, 1.6). Always Match &lt; Next: the member is known to hold everything up to Match, and the
/// entries between the two have been sent but not acknowledged.
/// </summary>
internal sealed class Progress
{
    private readonly Inflights _inflights;
    private ulong _sentCommit;

    /// <summary>A member that is yet to be probed.</summary>
    public Progress(ulong match, ulong next, bool isLearner, Inflights inflights)
    {
        Match = match;
        Next = next;
        IsLearner = isLearner;
        _inflights = inflights;
    }

    /// <summary>The last index the member is known to hold.</summary>
    public ulong Match { get; private set; }

    /// <summary>The next index to send.</summary>
    public ulong Next { get; private set; }

    /// <summary>How entries are sent.</summary>
    public ProgressState State { get; private set; }

    /// <summary>While a snapshot is under way: its index.</summary>
    public ulong PendingSnapshot { get; private set; }

    /// <summary>True if the member has sent a message since the last check of the quorum.</summary>
    public bool RecentActive { get; set; }

    /// <summary>True if the next append must wait for a response or a heartbeat.</summary>
    public bool IsFlowPaused { get; set; }

    /// <summary>Whether it has no vote.</summary>
    public bool IsLearner { get; private set; }

    /// <summary>The newest read request that it has confirmed, counted within this leadership.</summary>
    public ulong ReadPosition { get; set; }

    /// <summary>Where the leader's log ended when the member acknowledged more than that; 0 if it has not.</summary>
    public ulong ExceededIndex { get; set; }

    /// <summary>True if it has committed entries that the leader never had. Its log is another cluster's, so none of its answers counts.</summary>
    public bool IsForeign => ExceededIndex != 0;

    /// <summary>Whether the window is full.</summary>
    public bool IsWindowFull => _inflights.IsFull;

    /// <summary>True if no append may be sent now.</summary>
    public bool IsPaused => State == ProgressState.Snapshot || IsFlowPaused || IsForeign;

    /// <summary>Returns a copy as a learner or a voter; this object is unchanged.</summary>
    public Progress As(bool learner)
    {
        var copy = (Progress)MemberwiseClone();
        copy.IsLearner = learner;
        return copy;
    }

    /// <summary>Changes the size of the window. What is in flight stays.</summary>
    public void LimitInflightBytes(ulong bytesMax) => _inflights.BytesMax = bytesMax;

    /// <summary>Switches to probing, one message at a time. If a snapshot was in flight, probing starts after it.</summary>
    public void BecomeProbe()
    {
        ulong next = State == ProgressState.Snapshot ? Math.Max(Match + 1, PendingSnapshot + 1) : Match + 1;
        Enter(ProgressState.Probe);
        Next = next;
        _sentCommit = Math.Min(_sentCommit, Next - 1);
    }

    /// <summary>The member has only this much of what it has confirmed. A lower match index commits nothing, so it is always safe.</summary>
    public void Retract(ulong match)
    {
        Match = match;
        PendingSnapshot = 0;
        BecomeProbe();
    }

    /// <summary>The logs agree up to Match: send as fast as the window allows.</summary>
    public void BecomeReplicate()
    {
        Enter(ProgressState.Replicate);
        Next = Match + 1;
    }

    /// <summary>A snapshot of this index is in flight; no append is sent until it has arrived or failed.</summary>
    public void BecomeSnapshot(ulong index)
    {
        Enter(ProgressState.Snapshot);
        PendingSnapshot = index;
        Next = index + 1;
        _sentCommit = index;
    }

    /// <summary>The snapshot under way will not arrive.</summary>
    public void AbortSnapshot()
    {
        PendingSnapshot = 0;
        BecomeProbe();
    }

    /// <summary>Records a sent append with this number of entries and payload bytes.</summary>
    public void Sent(int entries, ulong payloadBytes)
    {
        Invariant.That(State != ProgressState.Snapshot, $"sending append in unhandled state StateSnapshot");
        if (State == ProgressState.Probe)
        {
            IsFlowPaused |= entries > 0;
            return;
        }

        if (entries > 0)
        {
            Next += (ulong)entries;
            _inflights.Add(Next - 1, payloadBytes);
        }

        // With a full window even an empty append counts as a probe: one is enough until the member responds.
        IsFlowPaused = _inflights.IsFull;
    }

    /// <summary>A message that carries this commit index has been sent.</summary>
    public void SentCommit(ulong commit) => _sentCommit = commit;

    /// <summary>Whether a message would tell the member of a commit index that it does not know and can use.</summary>
    public bool CanBumpCommit(ulong commit) => commit > _sentCommit && _sentCommit < Next - 1;

    /// <summary>Records that the member holds everything up to the index; false if that was already known.</summary>
    public bool MaybeUpdate(ulong index)
    {
        if (index <= Match)
            return false;
        Match = index;
        Next = Math.Max(Next, index + 1);
        IsFlowPaused = false;
        return true;
    }

    /// <summary>The member refused an append after <paramref name="rejected"/>; false if that answer is outdated.</summary>
    public bool MaybeDecrease(ulong rejected, ulong hint)
    {
        if (State == ProgressState.Replicate)
        {
            if (rejected <= Match)
                return false;
            Next = Match + 1;
            _sentCommit = Math.Min(_sentCommit, Next - 1);
            return true;
        }

        if (Next - 1 != rejected)
            return false;
        Next = Math.Max(Math.Min(rejected, hint + 1), Match + 1);
        _sentCommit = Math.Min(_sentCommit, Next - 1);
        IsFlowPaused = false;
        return true;
    }

    /// <summary>Frees the window up to the acknowledged index.</summary>
    public void Release(ulong index) => _inflights.Release(index);

    /// <inheritdoc/>
    public override string ToString()
    {
        StringBuilder text = new();
        text.Append($"State{State} match={Match} next={Next}");
        text.Append(IsLearner ? " learner" : "").Append(IsPaused ? " paused" : "");
        if (PendingSnapshot > 0)
            text.Append($" pendingSnap={PendingSnapshot}");
        text.Append(RecentActive ? "" : " inactive");
        if (_inflights.Count > 0)
            text.Append($" inflight={_inflights.Count}").Append(_inflights.IsFull ? "[full]" : "");
        return text.ToString();
    }

    private void Enter(ProgressState state)
    {
        IsFlowPaused = false;
        PendingSnapshot = 0;
        State = state;
        _inflights.Clear();
    }
}
