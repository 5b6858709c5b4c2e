namespace Tenet.Raft.Roles;

/// <summary>
/// Handles ticks and messages for one role. A role object lives from one transition to the next; longer-lived state is in <see cref="RaftCore"/>.
/// Messages arrive after the term check, so they belong to the current term or have none. A role ignores the messages whose handlers it does not
/// override.
/// </summary>
internal abstract class Role(RaftCore core)
{
    /// <summary>Which role this is.</summary>
    public abstract RaftRole Kind { get; }

    /// <summary>The state that all roles share.</summary>
    protected RaftCore Core { get; } = core;

    /// <summary>Handles a tick: a promotable member campaigns if it has not heard from a leader within its election timeout.</summary>
    public virtual void Tick()
    {
        Core.ElectionElapsed++;
        if (Core.IsPromotable && Core.ElectionElapsed >= Core.RandomizedElectionTimeout)
        {
            Core.ElectionElapsed = 0;
            Core.Campaign();
        }
    }

    /// <summary>Processes a message.</summary>
    public StepResult Step(Message message)
    {
        switch (message)
        {
            case Proposal proposal:
                return Propose([.. proposal.Entries], proposal.From);
            case AppendEntries append:
                OnAppend(append);
                break;
            case AppendResponse response:
                OnAppendResponse(response);
                break;
            case Heartbeat heartbeat:
                OnHeartbeat(heartbeat);
                break;
            case HeartbeatResponse response:
                OnHeartbeatResponse(response);
                break;
            case InstallSnapshot install:
                OnSnapshot(install);
                break;
            case VoteResponse response:
                OnVoteResponse(response);
                break;
            case ReadIndexRequest request:
                OnReadIndex(request);
                break;
            case ReadIndexResponse response:
                OnReadIndexResponse(response);
                break;
            case TransferLeader transfer:
                OnTransferLeader(transfer);
                break;
            case TimeoutNow timeout:
                OnTimeoutNow(timeout);
                break;
        }

        return StepResult.Accepted;
    }

    /// <summary>Handles proposals from <paramref name="from"/>: accepts all of them or none.</summary>
    public abstract StepResult Propose(ReadOnlySpan<Entry> entries, ulong from);

    /// <summary>Forgets the current leader.</summary>
    public virtual void ForgetLeader()
    {
    }

    /// <summary>A message could not be delivered.</summary>
    public virtual void OnUnreachable(ulong id)
    {
    }

    /// <summary>A snapshot was delivered, or could not be.</summary>
    public virtual void OnSnapshotStatus(ulong id, bool delivered)
    {
    }

    /// <summary>A request for a read index.</summary>
    public virtual void OnReadIndex(ReadIndexRequest request)
    {
    }

    /// <summary>A member asks for a transfer of leadership.</summary>
    public virtual void OnTransferLeader(TransferLeader transfer)
    {
    }

    protected virtual void OnAppend(AppendEntries append)
    {
    }

    protected virtual void OnAppendResponse(AppendResponse response)
    {
    }

    protected virtual void OnHeartbeat(Heartbeat heartbeat)
    {
    }

    protected virtual void OnHeartbeatResponse(HeartbeatResponse response)
    {
    }

    protected virtual void OnSnapshot(InstallSnapshot install)
    {
    }

    protected virtual void OnVoteResponse(VoteResponse response)
    {
    }

    protected virtual void OnReadIndexResponse(ReadIndexResponse response)
    {
    }

    protected virtual void OnTimeoutNow(TimeoutNow timeout)
    {
    }
}
