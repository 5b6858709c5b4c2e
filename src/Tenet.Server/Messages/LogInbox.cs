using Tenet.Raft;
using Tenet.Server.Threads;
using Tenet.Wal;

namespace Tenet.Server.Messages;

/// <summary>The messages to the log loop.</summary>
internal sealed class LogInbox(WakeSignal signal)
{
    /// <summary>Work from Raft, to be made durable in this order.</summary>
    public Mailbox<StorageAppend> Appends { get; } = new(signal);

    /// <summary>Snapshots whose file is on disk: their record may now be written, and the log before them may be deleted.</summary>
    public Mailbox<WalSnapshot> Snapshots { get; } = new(signal);
}
