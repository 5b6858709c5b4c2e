using Medallion.Threading;

namespace Tenet.DistributedLock;

/// <summary>A lock or a semaphore: the library gives both the same methods.</summary>
internal sealed class CountedLock(string name, int maxCount, Acquisition acquisition) : IDistributedLock, IDistributedSemaphore
{
    public string Name => name;

    public int MaxCount => maxCount;

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) => acquisition.Try(timeout, cancellationToken);

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) => acquisition.Take(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        acquisition.TryAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        acquisition.TakeAsync(timeout, cancellationToken);
}
