namespace Tenet.Proxy.Watching;

/// <summary>The watches of a range, oldest first. They and their watchers change only under the group's lock.</summary>
internal sealed class WatchGroup(WatchedRange range)
{
    public WatchedRange Range => range;

    public Lock Lock { get; } = new();

    public List<SharedWatch> Watches { get; } = [];

    /// <summary>Finds a watch that a watcher can join without missing events or getting too many; null if there is none.</summary>
    public SharedWatch? Find(Watcher watcher)
    {
        foreach (SharedWatch watch in Watches)
        {
            if (watch is { IsOpen: true, IsEnded: false } && (watcher.Start == 0 ? watch.IsLive : watcher.Start >= watch.Next))
                return watch;
        }

        return null;
    }

    /// <summary>Finds a watch that is being opened with the revision that a watcher wants; null if there is none.</summary>
    public SharedWatch? FindOpening(Watcher watcher) => Watches.Find(watch => watch is { IsOpen: false, IsEnded: false } && watch.Start == watcher.Start);

    /// <summary>
    /// Moves the watchers of this watch to another that has reached the same revision. Called after each response, so that a watcher with a start
    /// revision has its own watch only until it has caught up.
    /// </summary>
    public void Merge(SharedWatch watch)
    {
        if (watch.IsEnded)
            return;
        foreach (SharedWatch other in Watches)
        {
            if (other == watch || other is not { IsOpen: true, IsEnded: false } || other.Next != watch.Next)
                continue;
            other.Absorb(watch);
            Watches.Remove(watch);
            return;
        }
    }
}
