namespace Tenet.State.Watch;

/// <summary>The state of a watcher.</summary>
internal enum WatcherState
{
    /// <summary>The watcher gets every write immediately.</summary>
    Synced,

    /// <summary>The watcher waits for events from the history.</summary>
    Unsynced,

    /// <summary>A catch-up pass is reading the history for the watcher.</summary>
    Reading,

    /// <summary>The stream of the watcher had no space. It continues from the history when there is space.</summary>
    Victim,

    /// <summary>
    /// The watcher was cancelled because its history is compacted. It stays registered without events until the client cancels it.
    /// </summary>
    Compacted,

    /// <summary>The watcher is cancelled. A catch-up pass that has it ignores it.</summary>
    Gone,
}

/// <summary>A watcher of a stream. Its mutable state is protected by the hub's lock.</summary>
internal sealed class Watcher(WatchStream stream, long id, WatchedRange range, long startRevision)
{
    public WatchStream Stream { get; } = stream;

    public long Id { get; } = id;

    public WatchedRange Range { get; } = range;

    /// <summary>The requested start revision; 0 to start after the creation.</summary>
    public long StartRevision { get; } = startRevision;

    public required bool DropsPuts { get; init; }

    public required bool DropsDeletes { get; init; }

    public required bool WithPrevious { get; init; }

    public required bool MayBeFragmented { get; init; }

    public required bool NotifiesProgress { get; init; }

    public WatcherState State { get; set; }

    /// <summary>
    /// The next revision to send. Not updated while the watcher is synced: it then has all events up to the hub's revision, and the number
    /// matters only for a start revision in the future.
    /// </summary>
    public long NextRevision { get; set; }

    /// <summary>The watcher's position in the order of unsynced watchers; a new number each time it becomes unsynced.</summary>
    public long Turn { get; set; }

    /// <summary>True after a catch-up pass with this watcher has met damage. Only the thread of the passes uses it.</summary>
    public bool ReadsAlone { get; set; }

    /// <summary>The index in the range's list of synced watchers.</summary>
    public int Slot { get; set; }

    /// <summary>True while a response with stored events waits for it. Protected by its stream's queue lock.</summary>
    public bool HasStoredEvents { get; set; }

    /// <summary>About its memory, with that of its range and of a place in the queue.</summary>
    public long Bytes => 640 + Range.Key.Length + (Range.End?.Length ?? 0);

    /// <summary>True if it had events since the last progress notifications of the stream.</summary>
    public bool HadEvents { get; set; }
}
