using Tenet.Raft;
using Tenet.Server.Threads;
using Tenet.State.Backends;

namespace Tenet.Server.Messages;

/// <summary>The inboxes of the loops between a request and its answer, and the signals that wake the loops.</summary>
internal sealed class Inboxes
{
    public Inboxes()
    {
        Consensus = new ConsensusInbox(ConsensusSignal);
        Log = new LogInbox(LogSignal);
        Apply = new ApplyInbox(ApplySignal);
        Commits = new Mailbox<CommitJob>(CommitSignal);
        ApplyWaits = new ApplyWaits(TimersSignal);
    }

    public WakeSignal ConsensusSignal { get; } = new();

    public WakeSignal LogSignal { get; } = new();

    public WakeSignal ApplySignal { get; } = new();

    public WakeSignal CommitSignal { get; } = new();

    /// <summary>Wakes the thread of the timers, which also runs compactions.</summary>
    public WakeSignal TimersSignal { get; } = new();

    /// <summary>Wakes the loop that serves watchers.</summary>
    public WakeSignal WatchSignal { get; } = new();

    /// <summary>Wakes the thread of the healing, which also runs the corruption checks.</summary>
    public WakeSignal HealingSignal { get; } = new();

    public ConsensusInbox Consensus { get; }

    public LogInbox Log { get; }

    public ApplyInbox Apply { get; }

    public ApplyWaits ApplyWaits { get; }

    /// <summary>Batches of the backend to be made durable.</summary>
    public Mailbox<CommitJob> Commits { get; }
}

/// <summary>A batch for the commit loop to make durable, and what waits for that.</summary>
/// <param name="Batch">The batch; null if everything is committed already.</param>
/// <param name="Waiters">Callers that forced the commit.</param>
/// <param name="Snapshot">A Raft snapshot of exactly the batch's last entry, to be written when the batch is durable.</param>
/// <param name="ForFollowers">Messages whose snapshot is of exactly the batch's last entry, to be sent with the database when the batch is durable.</param>
internal sealed record CommitJob(
    SealedBatch? Batch, IReadOnlyList<TaskCompletionSource> Waiters, Snapshot? Snapshot, IReadOnlyList<InstallSnapshot> ForFollowers);
