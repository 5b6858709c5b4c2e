using Medallion.Threading;
using Tenet.Client;

namespace Tenet.DistributedLock;

/// <summary>
/// Creates the locks of a cluster for the DistributedLock library. Any string is a valid name. Waiters get a lock in the order of their
/// requests. Locks exclude holders of <see cref="TenetClient.Locks"/> with the same name, and so those of <c>etcdctl lock</c> and Go's
/// <c>concurrency</c> package. Handles are <see cref="TenetLockHandle"/>s.
/// </summary>
public sealed class TenetDistributedSynchronizationProvider : IDistributedLockProvider, IDistributedReaderWriterLockProvider, IDistributedSemaphoreProvider
{
    private readonly Locks _locks;
    private readonly LockOptions _options;

    /// <param name="client">The cluster.</param>
    /// <param name="options">
    /// Settings of the lease behind each lock. By default, others wait 20 s after a holder has crashed or lost its network.
    /// </param>
    public TenetDistributedSynchronizationProvider(TenetClient client, LockOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        _locks = client.Locks;
        _options = options ?? new LockOptions { TimeToLive = TimeSpan.FromSeconds(20) };
    }

    /// <inheritdoc/>
    public IDistributedLock CreateLock(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return new CountedLock(name, maxCount: 1, new Acquisition(_options, (options, stop) => _locks.TryAcquireAsync(name, options, stop)));
    }

    /// <inheritdoc/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return new ReaderWriterLock(
            name,
            new Acquisition(_options, (options, stop) => _locks.TryAcquireReadAsync(name, options, stop)),
            new Acquisition(_options, (options, stop) => _locks.TryAcquireWriteAsync(name, options, stop)));
    }

    /// <inheritdoc/>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(maxCount, 1);
        return new CountedLock(name, maxCount, new Acquisition(_options, (options, stop) => _locks.TryAcquireSemaphoreAsync(name, maxCount, options, stop)));
    }
}
