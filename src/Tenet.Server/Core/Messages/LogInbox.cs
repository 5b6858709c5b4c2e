using Tenet.Raft;
using Tenet.Server.Threads;
using Tenet.Wal;

namespace Tenet.Server.Messages;

/// <summary>The messages to the log loop.</summary>
internal sealed class LogInbox(WakeSignal signal)
{
    private const int FlushesMax = 64;

    /// <summary>Work from Raft, to be made durable in this order.</summary>
    public Mailbox<StorageAppend> Appends { get; } = new(signal);

    /// <summary>Snapshots whose file is on disk: their record may now be written, and the log before them may be deleted.</summary>
    public Mailbox<WalSnapshot> Snapshots { get; } = new(signal);

    /// <summary>Requests to store a commit index that no append has followed. One that finds the mailbox full is dropped: the disk is stalled.</summary>
    public Mailbox<LogFlush> Flushes { get; } = new(signal, FlushesMax);
}

/// <summary>How far the log's buffered records should get.</summary>
internal enum LogFlush
{
    /// <summary>To the operating system.</summary>
    Write,

    /// <summary>To the disk.</summary>
    Sync,
}
