using System.Collections.Concurrent;
using Tenet.Foundation.Guests;

namespace Tenet.Protocol.Accounting;

/// <summary>
/// The work of a connection that waits for the thread pool. The connection has at most one item in the pool's queue, which works for a short time.
/// So thousands of requests, events or cancellations on one connection do not stand before the next request of another.
/// </summary>
internal sealed class ConnectionBacklog(Scheduler scheduler) : IThreadPoolWorkItem
{
    private readonly long _sliceTicks = scheduler.Clock.TimestampFrequency / 2000;
    private readonly ConcurrentQueue<IThreadPoolWorkItem> _items = new();
    private int _queued;

    public void Add(IThreadPoolWorkItem item)
    {
        _items.Enqueue(item);
        Schedule();
    }

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            RunSlice();
        }
        catch (Exception failure) when (Guard.Catches(failure))
        {
            scheduler.Fail(failure);
        }
    }

    private void RunSlice()
    {
        // Counted down first: a handler that blocks must not hold up the work behind it.
        Interlocked.Decrement(ref _queued);
        long end = scheduler.Clock.GetTimestamp() + _sliceTicks;
        while (_items.TryDequeue(out IThreadPoolWorkItem? item))
        {
            if (!_items.IsEmpty)
                Schedule();
            item.Execute();
            if (scheduler.Clock.GetTimestamp() > end)
                break;
        }

        if (!_items.IsEmpty)
            Schedule();
    }

    private void Schedule()
    {
        if (Interlocked.CompareExchange(ref _queued, 1, 0) == 0)
            scheduler.Post(this);
    }
}
