namespace Tenet.Server.Messages;

/// <summary>
/// Whether the member's work moves, and who is connected to it (docs/spec/fitness.md). The consensus loop publishes a new value at each tick. Probes,
/// findings and hand-overs all read this one.
/// </summary>
internal sealed record Fitness(TimeProvider Clock)
{
    /// <summary>The value before the first tick.</summary>
    public static Fitness Unmeasured { get; } = new(TimeProvider.System);

    /// <summary>The timestamp by which the loop must have published the next value.</summary>
    public long ValidUntil { get; init; } = long.MaxValue;

    /// <summary>The work that stands still; null if all moves. A loop that stands still cannot say so, and the age of the value shows it instead.</summary>
    public Stall? Stall
    {
        get => Clock.GetTimestamp() > ValidUntil ? Stall.Consensus : field;
        init;
    }

    public DiskFitness Disk { get; init; } = DiskFitness.Unmeasured;

    /// <summary>The connection with each other member.</summary>
    public IReadOnlyList<PeerConnection> Connections { get; init; } = [];

    /// <summary>The peers that this member hears, but that have been unable to dial it for a while.</summary>
    public IEnumerable<ulong> OneWayPeers => Connections.Where(static connection => connection.IsLockedOut).Select(static connection => connection.Id);

    /// <summary>On the leader: the other voters, the best successor first.</summary>
    public IReadOnlyList<Successor> Successors { get; init; } = [];
}

/// <summary>Which of two members has dialled the other. Raft works over one direction, but renewals, questions and snapshots need their own.</summary>
internal enum Dialled
{
    Neither,
    OneWay,
    BothWays,
}

/// <summary>The connection with one peer.</summary>
/// <param name="Id">The peer.</param>
/// <param name="Ways">Who has dialled.</param>
/// <param name="IsLockedOut">True if only this member has dialled, for longer than a restart explains.</param>
internal readonly record struct PeerConnection(ulong Id, Dialled Ways, bool IsLockedOut);
