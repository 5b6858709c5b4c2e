using Tenet.Raft;
using Tenet.Server.Threads;

namespace Tenet.Server.Messages;

/// <summary>The messages to the apply loop.</summary>
internal sealed class ApplyInbox(WakeSignal signal)
{
    /// <summary>
    /// The number of snapshots for followers that may wait to be made. Further ones are reported to Raft as failed, and it asks again.
    /// </summary>
    public const int SnapshotDemandsMax = 16;

    private int _commitDone;

    /// <summary>Committed entries and snapshots, in order.</summary>
    public Mailbox<ApplyWork> Work { get; } = new(signal);

    /// <summary>Followers that need a snapshot: the messages as Raft made them, to be sent with the applied state.</summary>
    public Mailbox<InstallSnapshot> SnapshotDemands { get; } = new(signal, SnapshotDemandsMax);

    /// <summary>Callers that want everything applied so far to be durable in the backend.</summary>
    public Mailbox<TaskCompletionSource> CommitDemands { get; } = new(signal);

    /// <summary>Storage versions to be stored, outside any entry (docs/spec/consensus.md, 7.3).</summary>
    public Mailbox<string> StorageVersions { get; } = new(signal);

    /// <summary>What a lack of space asks for. Each is asked for again while it is needed.</summary>
    public Mailbox<SpaceDemand> SpaceDemands { get; } = new(signal, 8);

    /// <summary>The commit loop has finished a job.</summary>
    public void CommitDone()
    {
        Interlocked.Exchange(ref _commitDone, 1);
        signal.Set();
    }

    /// <summary>Whether a job was finished since the last call.</summary>
    public bool TakeCommitDone() => Interlocked.Exchange(ref _commitDone, 0) == 1;
}

internal enum SpaceDemand
{
    /// <summary>A Raft snapshot, so that the older segments of the log can go.</summary>
    Snapshot,

    /// <summary>A count of all live keys.</summary>
    Count,
}

/// <summary>What the apply loop has to apply, in this order.</summary>
internal abstract record ApplyWork
{
    /// <summary>Committed entries.</summary>
    public sealed record Entries(StorageApply Apply) : ApplyWork;

    /// <summary>A leader's snapshot, which the log holds durably by now; its database lies beside the backend's file.</summary>
    public sealed record Install(Snapshot Snapshot) : ApplyWork;
}
