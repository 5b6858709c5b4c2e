using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.State.Apply;

namespace Tenet.Server.Messages;

/// <summary>
/// All proposals whose callers wait, by request id. Whoever removes a request completes it, so a result, a timeout and the end of the
/// member never complete it twice.
/// </summary>
internal sealed class PendingRequests
{
    private const int ShardCount = 16;

    private readonly Shard[] _shards = CreateShards();
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public void Add(PendingRequest request)
    {
        Shard shard = ShardOf(request.Id);
        bool added;
        lock (shard.Lock)
            added = shard.ById.TryAdd(request.Id, request);
        Invariant.That(added, $"request {request.Id:x} is registered twice");
        Interlocked.Increment(ref _count);
    }

    /// <summary>Removes a request; null if nobody waits for it (any more).</summary>
    public PendingRequest? Remove(ulong id)
    {
        Shard shard = ShardOf(id);
        PendingRequest? request;
        lock (shard.Lock)
            shard.ById.Remove(id, out request);
        if (request is not null)
            Interlocked.Decrement(ref _count);
        return request;
    }

    /// <summary>Removes a request and completes it with a refusal, unless it was removed already.</summary>
    public bool Refuse(ulong id, EtcdError error)
    {
        if (Remove(id) is not { } request)
            return false;
        request.Complete(new ApplyOutcome(Error: error));
        return true;
    }

    /// <summary>All requests that started before a moment or whose caller has gone away, and if asked those with a write ID. They stay registered.</summary>
    public void FindOverdue(long startedBefore, bool withIds, List<PendingRequest> found)
    {
        foreach (Shard shard in _shards)
        {
            lock (shard.Lock)
            {
                foreach (PendingRequest request in shard.ById.Values)
                {
                    if (request.StartedAt < startedBefore || request.Context is { Cancellation.IsCancellationRequested: true } || (withIds && request.Context is IdentifiedCall))
                        found.Add(request);
                }
            }
        }
    }

    /// <summary>The requests that have been proposed and meet a condition. They stay registered.</summary>
    public List<PendingRequest> Proposed(Func<PendingRequest, bool> condition)
    {
        List<PendingRequest> found = [];
        foreach (Shard shard in _shards)
        {
            lock (shard.Lock)
                found.AddRange(shard.ById.Values.Where(request => request.ProposedInTerm != 0 && condition(request)));
        }

        return found;
    }

    private static Shard[] CreateShards()
    {
        var shards = new Shard[ShardCount];
        for (int i = 0; i < shards.Length; i++)
            shards[i] = new Shard();
        return shards;
    }

    private Shard ShardOf(ulong id) => _shards[id % ShardCount];

    private sealed class Shard
    {
        public readonly Lock Lock = new();
        public readonly Dictionary<ulong, PendingRequest> ById = [];
    }
}
