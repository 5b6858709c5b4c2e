namespace Tenet.Raft;

/// <summary>
/// The work that the driver must do now. The parts are independent, except where a field states an order. Any number of Readys may be in progress at
/// the same time, as long as their appends are stored, and their applies are applied, in the order in which the Readys were returned
/// (docs/spec/consensus.md, 1.14.3).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Ready
{
    /// <summary>The leader and this member's role, if either changed. Need not be stored.</summary>
    public SoftState? SoftState { get; init; }

    /// <summary>The hard state, if it changed. It is also part of <see cref="Append"/>, which is where it is stored.</summary>
    public HardState? HardState { get; init; }

    /// <summary>
    /// Messages for peers. They may be sent at once, before anything of this Ready is stored. The exception is a vote request (MsgVote), which must
    /// wait until <see cref="Append"/> is durable: a candidate that is elected before its term is durable could be elected in that term twice (Raft
    /// dissertation, 3.8).
    /// </summary>
    public IReadOnlyList<Message> Messages { get; init; } = [];

    /// <summary>Answers to read requests, in the order of the requests.</summary>
    public IReadOnlyList<ReadState> ReadStates { get; init; } = [];

    /// <summary>Work for the log.</summary>
    public StorageAppend? Append { get; init; }

    /// <summary>Work for the state machine. Its entries are already durable on this member.</summary>
    public StorageApply? Apply { get; init; }
}
