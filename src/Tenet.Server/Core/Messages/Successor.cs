namespace Tenet.Server.Messages;

/// <summary>A voter as its leader sees it. A <i>delay</i> is a wait in percent of the time that such work may take, so all kinds of work can be compared.</summary>
internal sealed record Successor(ulong Id)
{
    /// <summary>The delay of work that has used up its time.</summary>
    public const int StalledDelay = 100;

    /// <summary>What "much better" means. An append may wait for the sync before it and then for its own, so equal disks differ by a factor of two.</summary>
    public const int BetterFactor = 4;

    /// <summary>True if it has answered a heartbeat within half an election timeout.</summary>
    public bool Answers { get; init; }

    /// <summary>True if it takes the leader's entries. A transfer to one that needs a snapshot would hold all writes in vain.</summary>
    public bool TakesEntries { get; init; }

    /// <summary>True if it waits for the leader's database.</summary>
    public bool AwaitsSnapshot { get; init; }

    /// <summary>The delay of its acknowledgements. The leader measures that itself, so it is known of etcd too.</summary>
    public int LogDelay { get; init; }

    /// <summary>The worst recent delay of any of its work; 0 if that is much better than a stall.</summary>
    public int Delay { get; init; }

    /// <summary>The other members that the leader hears, and to which this one is not connected both ways.</summary>
    public IReadOnlyList<ulong> CutOff { get; init; } = [];

    /// <summary>Its connection with the leader.</summary>
    public PeerConnection Connection { get; init; }

    /// <summary>Since when it has been connected, as a timestamp; null if it is not.</summary>
    public long? ConnectedSince { get; init; }

    /// <summary>Its priority, once it has been fit for long enough; otherwise 0.</summary>
    public ulong Priority { get; init; }

    public bool CanTakeOver => Answers && TakesEntries;

    /// <summary>True if every member that serves now would serve under this one too.</summary>
    public bool ReachesAll => CutOff.Count == 0 && Connection.Ways == Dialled.BothWays;

    /// <returns>The delay, or 0 if it is too short to matter.</returns>
    public static int Notable(int delay) => BetterFactor * delay > StalledDelay ? delay : 0;

    /// <summary>
    /// Chooses the successor, for every hand-over that no operator directs: each takes the first that suits its purpose. In a rolling restart, the voter
    /// that has been connected longest is etcd's choice too.
    /// </summary>
    public static Successor[] BestFirst(IEnumerable<Successor> voters) => [.. voters.Order(Comparer<Successor>.Create(Compare))];

    private static int Compare(Successor one, Successor other) => one.Rank.CompareTo(other.Rank);

    private (bool, bool, int, bool, int, ulong, long) Rank =>
        (!CanTakeOver, Delay >= StalledDelay, CutOff.Count, Connection.Ways != Dialled.BothWays, Delay, ulong.MaxValue - Priority, ConnectedSince ?? long.MaxValue);
}
