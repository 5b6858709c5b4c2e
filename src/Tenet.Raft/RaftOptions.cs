namespace Tenet.Raft;

/// <summary>How one member behaves. Defaults are etcd's where it sets one (docs/spec/consensus.md, 1.3).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftOptions
{
    /// <summary>This member's id: not 0 and not one of <see cref="LocalThreads"/>.</summary>
    public required ulong Id { get; init; }

    /// <summary>Ticks without a leader until a follower campaigns; the actual timeout is drawn from [this, twice this).</summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>Ticks between two heartbeats of a leader.</summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>
    /// The last index that was applied before a restart; entries up to it are not handed out again. 0: the snapshot's index.
    /// </summary>
    public ulong Applied { get; init; }

    /// <summary>Maximum encoded bytes of entries in one append message; at least one entry is always sent. 0: one entry per message.</summary>
    public ulong MessageBytesMax { get; init; } = 1024 * 1024;

    /// <summary>Maximum encoded bytes of committed entries in flight to the state machine. 0: <see cref="MessageBytesMax"/>.</summary>
    public ulong ApplyingBytesMax { get; init; }

    /// <summary>Maximum payload bytes of a leader's uncommitted entries; beyond it, proposals are dropped. 0: no limit.</summary>
    public ulong UncommittedBytesMax { get; init; }

    /// <summary>Maximum number of append messages in flight to one follower.</summary>
    public int InflightMessagesMax { get; init; } = 512;

    /// <summary>Maximum payload bytes of append messages in flight to one follower. 0: no limit.</summary>
    public ulong InflightBytesMax { get; init; }

    /// <summary>True if a leader steps down when it has not heard from a quorum for an election timeout, and voters respect its lease.</summary>
    public bool CheckQuorum { get; init; } = true;

    /// <summary>Whether a member asks if it would win before it disturbs the others with a new term.</summary>
    public bool PreVote { get; init; } = true;

    /// <summary>How reads are made safe.</summary>
    public ReadOnlyOption ReadOnlyOption { get; init; }

    /// <summary>Whether a follower drops proposals instead of forwarding them.</summary>
    public bool DisableProposalForwarding { get; init; }

    /// <summary>True if a leader accepts configuration changes without checking whether another one is pending.</summary>
    public bool DisableConfChangeValidation { get; init; }

    /// <summary>Whether a leader that was removed or demoted steps down at once.</summary>
    public bool StepDownOnRemoval { get; init; }

    /// <summary>True if a follower's request for a read index also confirms its leader. etcd's library has no such rule.</summary>
    internal bool ConfirmsByAsking { get; init; }

    internal void Validate()
    {
        Require(Id != 0, "cannot use none as id");
        Require(Id is not (LocalThreads.Append or LocalThreads.Apply), "cannot use local target as id");
        Require(HeartbeatTicks > 0, "heartbeat tick must be greater than 0");
        Require(ElectionTicks > HeartbeatTicks, "election tick must be greater than heartbeat tick");
        Require(InflightMessagesMax > 0, "max inflight messages must be greater than 0");
        Require(InflightBytesMax == 0 || InflightBytesMax >= MessageBytesMax, "max inflight bytes must be >= max message size");
        Require(
            ReadOnlyOption != ReadOnlyOption.LeaseBased || CheckQuorum,
            "CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased");
    }

    private static void Require(bool condition, string message)
    {
        if (!condition)
            throw new ArgumentException(message);
    }
}
