using Tenet.Foundation;
using Tenet.Protocol.Accounting;
using Tenet.State.Mvcc;

namespace Tenet.State.Watch;

/// <content>
/// The memory of a stream. Queued events use only memory that the member can spare. Without it, a watcher gets one response that names a place in the
/// history, and waits as a victim behind that. Large responses are sent as <see cref="EventMessages"/>.
/// </content>
public sealed partial class WatchStream : IWatchUsage
{
    /// <summary>The memory of an event without its bytes.</summary>
    internal const int EventOverheadBytes = 160;

    /// <summary>Queued events are charged beyond this size, and in such steps. So the few events of an ordinary stream touch no shared counter.</summary>
    private const int ChargeStepBytes = 4 * 1024;

    /// <summary>The previous values of a response are loaded into memory, to be shared with other streams, up to this number.</summary>
    private const int PreviousCountMax = 256;

    private long _memory;
    private long _charged;

    /// <summary>The response with events that the writer has now; its revision is 0 if there is none.</summary>
    private (long WatchId, long Revision, long Memory) _taken;

    private ReadLimits Limits => _hub.History.Store?.Limits ?? ReadLimits.Default;

    /// <summary>The damage that has ended the stream; null if none has.</summary>
    internal CorruptionException? Damage { get; private set; }

    List<(byte[] Key, long Lag)> IWatchUsage.Watchers() => _hub.LagsOf(this);

    /// <summary>Ends the stream, because a watcher's events cannot be read. Its client can resume at another member.</summary>
    internal void End(CorruptionException damage)
    {
        Damage = damage;
        Dispose();
    }

    /// <summary>Prepares a response from <see cref="TryDequeue"/> to be sent piece by piece.</summary>
    /// <returns>Null if the response is small and can be sent as it is.</returns>
    internal EventMessages? Open(in WatchReply reply, bool evenIfSmall = false)
    {
        if (TryLoadLargePrevious(reply) is { } previous)
            return new EventMessages(_hub.History.Store, reply, view: null, _hub.Options.FragmentBytes) { Previous = previous };

        PinnedView? view = reply.Stored?.View;
        long bytes = reply.EventBytes;
        if (view is null && reply.WithPrevious && !TryLoadPrevious(reply, ref bytes))
            view = Pin(reply.FirstRevision);
        if (view is not null || bytes > Limits.SmallBytes || evenIfSmall)
            return new EventMessages(_hub.History.Store, reply, view, _hub.Options.FragmentBytes);
        if (reply.WithPrevious)
            _hub.History.Store?.Metrics?.AddWatchReads(WatchEvent.CountWithPast(reply.Events));
        return null;
    }

    /// <summary>The first revision of each watcher that is queued or being sent.</summary>
    internal Dictionary<long, long> OldestUnsent()
    {
        Dictionary<long, long> oldest = [];
        lock (_queueLock)
        {
            if (_taken.Revision != 0)
                oldest[_taken.WatchId] = _taken.Revision;
            foreach (WatchReply reply in _queue.Where(static reply => !reply.IsAnswer))
                oldest.TryAdd(reply.WatchId, reply.FirstRevision);
        }

        return oldest;
    }

    private static long MemoryOf(in WatchReply reply) => reply.Stored is null ? reply.EventBytes + (long)reply.EventCount * EventOverheadBytes : 0;

    /// <summary>A value is mostly as large as the one before it. So the events tell whether their previous values would burden the garbage collector.</summary>
    private PreviousValues? TryLoadLargePrevious(in WatchReply reply)
    {
        if (!reply.WithPrevious || reply.EventCount == 0 || _hub.History.Store is not { } store)
            return null;
        bool areLarge = 2 * reply.EventBytes / reply.EventCount > Limits.SmallBytes;
        if (!areLarge || reply.EventBytes > Limits.PreviousBytesMax)
            return null;
        bool areShared = reply.Events[0].CountReader();
        return areShared ? null : PreviousValues.TryLoad(store, reply.Events, Account);
    }

    private bool TryLoadPrevious(in WatchReply reply, ref long bytes)
    {
        // Without a store they cannot be read later, so no limit holds.
        (int countMax, long bytesMax) = _hub.History.Store is null ? (int.MaxValue, long.MaxValue) : (PreviousCountMax, Limits.PreviousBytesMax);
        if (reply.EventCount > countMax)
            return false;
        foreach (WatchEvent change in reply.Events.AsSpan())
        {
            if (!change.TryLoadPrevious(_hub.History, bytesMax - (bytes - reply.EventBytes)))
                return false;
            bytes += change.PreviousKeyValue.Length;
        }

        return true;
    }

    /// <summary>Pins the revision before an event, which has its previous value, or the compact revision if that is later.</summary>
    private PinnedView Pin(long firstRevision)
    {
        PinnedView view = _hub.History.Store!.Pin(firstRevision - 1);
        view.Reader = Account;
        return view;
    }

    private bool TryQueueStoredNeedsLock(in WatchReply reply, Watcher watcher, Revision first, Revision last, int count)
    {
        if (watcher.HasStoredEvents)
            return RefuseNeedsLock();
        PinnedView view = Pin(first.Main);
        if (view.Revision > first.Main)
        {
            // It was compacted a moment ago. The next catch-up pass cancels the watcher.
            view.Dispose();
            _hub.SpaceArrived();
            return false;
        }

        watcher.HasStoredEvents = true;
        EnqueueEventsNeedsLock(reply with { Stored = new StoredEvents(watcher, first, last, count, view) });
        return true;
    }

    private bool TryChargeNeedsLock(long bytes)
    {
        long missing = _memory + bytes - ChargeStepBytes - _charged;
        if (missing > 0 && Account is { } account)
        {
            if (!account.TryChargeSpare(missing + ChargeStepBytes))
                return false;
            _charged += missing + ChargeStepBytes;
        }

        _memory += bytes;
        return true;
    }

    private void ReleaseTakenNeedsLock()
    {
        _memory -= _taken.Memory;
        _taken = default;
        if (_charged <= _memory + (_memory == 0 ? 0 : 8 * ChargeStepBytes))
            return;
        Account!.Charge(_memory - _charged);
        _charged = _memory;
    }
}
