using System.Diagnostics.CodeAnalysis;

namespace Tenet.Server.Requests;

/// <summary>
/// The passwords that wait to be hashed. Source addresses take turns, and users of one address take turns, so many jobs of one user delay
/// no other. When the queue is full, a new job replaces one of the busiest user at the busiest address, unless its own user has as many.
/// </summary>
/// <param name="waitingMax">The number of jobs that may wait.</param>
internal sealed class PasswordQueue(int waitingMax)
{
    private readonly Dictionary<string, Place> _places = new(StringComparer.Ordinal);
    private readonly Queue<string> _turns = new();
    private int _count;

    /// <summary>True if a job would be accepted now.</summary>
    public bool Takes(string source, string user)
    {
        Place? place = _places.GetValueOrDefault(source);
        int ofUser = place?.Lanes.GetValueOrDefault(user)?.Count ?? 0;
        return _count < waitingMax || MostWaiting(place, ofUser) is not null;
    }

    /// <summary>Adds a job, perhaps in the place of another.</summary>
    /// <returns>False if the queue is full for this user.</returns>
    public bool TryAdd(string source, string user, PasswordJob job, out PasswordJob? displaced)
    {
        displaced = null;
        if (!Takes(source, user))
            return false;
        if (_count == waitingMax)
        {
            Place? mine = _places.GetValueOrDefault(source);
            (Place place, string other) = MostWaiting(mine, mine?.Lanes.GetValueOrDefault(user)?.Count ?? 0)!.Value;
            displaced = place.Lanes[other].Last!.Value;
            place.Lanes[other].RemoveLast();
            if (place.Lanes[other].Count == 0)
            {
                place.Lanes.Remove(other);
                place.Turns.Remove(other);
            }

            place.Count--;
            _count--;
        }

        if (!_places.TryGetValue(source, out Place? at))
        {
            _places[source] = at = new Place();
            _turns.Enqueue(source);
        }

        if (!at.Lanes.TryGetValue(user, out LinkedList<PasswordJob>? waiting))
        {
            at.Lanes[user] = waiting = [];
            at.Turns.AddLast(user);
        }

        waiting.AddLast(job);
        at.Count++;
        _count++;
        return true;
    }

    /// <summary>Takes the job whose turn it is.</summary>
    public bool TryTake([NotNullWhen(true)] out PasswordJob? job)
    {
        job = null;
        if (!_turns.TryDequeue(out string? source))
            return false;
        Place place = _places[source];
        string user = place.Turns.First!.Value;
        place.Turns.RemoveFirst();
        LinkedList<PasswordJob> lane = place.Lanes[user];
        job = lane.First!.Value;
        lane.RemoveFirst();
        place.Count--;
        _count--;
        if (lane.Count > 0)
            place.Turns.AddLast(user);
        else
            place.Lanes.Remove(user);
        if (place.Count > 0)
            _turns.Enqueue(source);
        else
            _places.Remove(source);
        return true;
    }

    /// <summary>
    /// The user whose job a new one may replace: the one with the most jobs at the address with the most. Null if the new job's own address
    /// <paramref name="mine"/>, or its user with <paramref name="ofUser"/> jobs, would then have as many.
    /// </summary>
    private (Place Place, string User)? MostWaiting(Place? mine, int ofUser)
    {
        Place? fullest = null;
        foreach (Place place in _places.Values)
        {
            if (fullest is null || place.Count > fullest.Count)
                fullest = place;
        }

        string most = fullest!.Lanes.MaxBy(static lane => lane.Value.Count).Key;
        bool waitsMore = fullest == mine ? fullest.Lanes[most].Count > ofUser + 1 : fullest.Count > (mine?.Count ?? 0) + 1;
        return waitsMore ? (fullest, most) : null;
    }

    private sealed class Place
    {
        public Dictionary<string, LinkedList<PasswordJob>> Lanes { get; } = new(StringComparer.Ordinal);

        public LinkedList<string> Turns { get; } = new();

        public int Count { get; set; }
    }
}

/// <summary>One password to be hashed.</summary>
/// <param name="Run">Runs the job and completes the caller's task.</param>
/// <param name="Refuse">Fails the caller's task without running the job.</param>
internal sealed record PasswordJob(Action Run, Action Refuse);
