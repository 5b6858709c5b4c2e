using System.Numerics;
using Tenet.State.Leases;

namespace Tenet.Server.Tasks;

/// <summary>The expired leases that wait for their revocation, in an order in which many of one client do not hold up the few of another.</summary>
/// <remarks>
/// A lease does not tell whose it is, but the leases of one program look alike. So leases with a similar time to live and number of keys form a group,
/// and the groups take turns. In a group the oldest and the newest alternate: a lease that expired just before or after a storm of its own kind is at one end.
/// </remarks>
internal sealed class RevocationQueue
{
    /// <summary>More keys than locks, elections and registrations have on one lease.</summary>
    private const int ManyKeys = 16;

    private readonly Dictionary<(int Ttl, int Keys), Lane> _lanes = [];
    private readonly Queue<Lane> _turns = new();
    private readonly HashSet<long> _ids = [];

    public int Count => _ids.Count;

    /// <summary>Adds a lease, unless it waits already.</summary>
    public void Add(ExpiredLease lease)
    {
        if (!_ids.Add(lease.Id))
            return;
        (int, int) kind = (BitOperations.Log2((ulong)lease.TtlSeconds), lease.KeyCount > ManyKeys ? 2 : Math.Sign(lease.KeyCount));
        if (!_lanes.TryGetValue(kind, out Lane? lane))
            _lanes[kind] = lane = new Lane();
        if (lane.Ids.Count == 0)
            _turns.Enqueue(lane);
        lane.Ids.AddLast(lease.Id);
    }

    public bool TryTake(out long id)
    {
        id = 0;
        if (!_turns.TryDequeue(out Lane? lane))
            return false;
        LinkedListNode<long> taken = lane.NewestIsNext ? lane.Ids.Last! : lane.Ids.First!;
        lane.NewestIsNext = !lane.NewestIsNext;
        lane.Ids.Remove(taken);
        if (lane.Ids.Count > 0)
            _turns.Enqueue(lane);
        id = taken.Value;
        _ids.Remove(id);
        if (_ids.Count == 0)
            Clear();
        return true;
    }

    /// <summary>Drops all leases, and the memory that a storm needed.</summary>
    public void Clear()
    {
        _lanes.Clear();
        _turns.Clear();
        _ids.Clear();
        _ids.TrimExcess();
    }

    /// <summary>The leases of one group, oldest first.</summary>
    private sealed class Lane
    {
        public LinkedList<long> Ids { get; } = new();

        public bool NewestIsNext { get; set; }
    }
}
