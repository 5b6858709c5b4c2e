using System.Collections.Concurrent;
using System.Diagnostics;

namespace Tenet.Rpc.Http2;

/// <summary>
/// The requests of a connection that wait for the thread pool. The connection has at most one item in the pool's queue, which works for a short
/// time. So thousands of requests on one connection do not stand before the next request of another.
/// </summary>
internal sealed class CallBacklog : IThreadPoolWorkItem
{
    private static readonly long s_sliceTicks = Stopwatch.Frequency / 2000;

    private readonly ConcurrentQueue<IThreadPoolWorkItem> _requests = new();
    private int _queued;

    public void Add(IThreadPoolWorkItem request)
    {
        _requests.Enqueue(request);
        Schedule();
    }

    void IThreadPoolWorkItem.Execute()
    {
        // Counted down first: a handler that blocks must not hold up the requests behind it.
        Interlocked.Decrement(ref _queued);
        long end = Stopwatch.GetTimestamp() + s_sliceTicks;
        while (_requests.TryDequeue(out IThreadPoolWorkItem? request))
        {
            if (!_requests.IsEmpty)
                Schedule();
            request.Execute();
            if (Stopwatch.GetTimestamp() > end)
                break;
        }

        if (!_requests.IsEmpty)
            Schedule();
    }

    private void Schedule()
    {
        if (Interlocked.CompareExchange(ref _queued, 1, 0) == 0)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
