using Tenet.Foundation;

namespace Tenet.Server.Messages;

/// <summary>The latest changes of the leader and steps of the healing, for the console. Any thread.</summary>
internal sealed class RecentEvents(TimeProvider clock)
{
    private const int CountMax = 100;

    private readonly Queue<RecentEvent> _events = new();
    private readonly Lock _lock = new();
    private DateTimeOffset _since = clock.GetUtcNow();

    /// <summary>The events, the oldest first, and the time from which they are complete.</summary>
    public (RecentEvent[] Events, DateTimeOffset Since) Read()
    {
        lock (_lock)
            return ([.. _events], _since);
    }

    public void Add(RecentEvent next)
    {
        lock (_lock)
        {
            if (_events.Count == CountMax)
                _since = _events.Dequeue().Time;
            _events.Enqueue(next with { Time = clock.GetUtcNow() });
        }
    }
}

/// <summary>Something that has happened to the member.</summary>
internal abstract record RecentEvent
{
    public DateTimeOffset Time { get; init; }

    /// <summary>The member has learned of a leader, or lost it. An ID is 0 for none.</summary>
    public sealed record Leader(MemberId Before, MemberId After, ulong Term) : RecentEvent;

    /// <summary>The healing has gone to another state.</summary>
    public sealed record Healing(HealingStep Step, string? Damage) : RecentEvent;
}
