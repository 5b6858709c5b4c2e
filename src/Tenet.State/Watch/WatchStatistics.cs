namespace Tenet.State.Watch;

/// <summary>The current numbers of a hub, for metrics.</summary>
/// <param name="Streams">The number of open streams.</param>
/// <param name="Watchers">The number of watchers.</param>
/// <param name="SlowWatchers">The number of watchers that wait for a catch-up pass or for space in their stream.</param>
/// <param name="PendingEvents">The number of events in the queues of the streams.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct WatchStatistics(int Streams, int Watchers, int SlowWatchers, long PendingEvents);
