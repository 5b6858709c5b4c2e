using Google.Protobuf;

namespace Tenet.Client;

/// <summary>
/// Distributed locks, reader-writer locks and semaphores. Clients get them in the order of their requests. Locks exclude those of
/// <c>etcdctl lock</c>, etcd's Lock service and Go's <c>concurrency.Mutex</c> with the same name, reader-writer locks those of Go's
/// <c>recipe.RWMutex</c>. Locks of different kinds or names do not exclude each other.
/// </summary>
public sealed class Locks
{
    private readonly KeyQueue _queue;

    internal Locks(KeyQueue queue) => _queue = queue;

    /// <summary>Waits for a lock and takes it. Cancelling leaves the queue.</summary>
    /// <exception cref="OwnershipLostException">The lease or the key was lost while waiting.</exception>
    /// <exception cref="AccessDeniedException">The cluster refused the user or its permission, at the start or while waiting.</exception>
    public Task<HeldLock> AcquireAsync(string name, LockOptions? options = null, CancellationToken cancellation = default) =>
        EnterAsync(QueueRule.Exclusive(name), options, cancellation);

    /// <summary>Takes a lock if it is free within <see cref="LockOptions.TryTimeout"/>; returns null if the cluster says that it is not.</summary>
    /// <exception cref="UnavailableException">The cluster did not answer, so the lock may be free or taken.</exception>
    public Task<HeldLock?> TryAcquireAsync(string name, LockOptions? options = null, CancellationToken cancellation = default) =>
        TryEnterAsync(QueueRule.Exclusive(name), options, cancellation);

    /// <summary>
    /// Waits for a reader-writer lock and takes it for reading, together with other readers. A reader waits for writers who asked before.
    /// </summary>
    /// <inheritdoc cref="AcquireAsync"/>
    public Task<HeldLock> AcquireReadAsync(string name, LockOptions? options = null, CancellationToken cancellation = default) =>
        EnterAsync(QueueRule.Reader(name), options, cancellation);

    /// <summary>Takes a reader-writer lock for reading if no writer has it or waits for it; returns null otherwise.</summary>
    public Task<HeldLock?> TryAcquireReadAsync(string name, LockOptions? options = null, CancellationToken cancellation = default) =>
        TryEnterAsync(QueueRule.Reader(name), options, cancellation);

    /// <summary>Waits for a reader-writer lock and takes it for writing, alone.</summary>
    /// <inheritdoc cref="AcquireAsync"/>
    public Task<HeldLock> AcquireWriteAsync(string name, LockOptions? options = null, CancellationToken cancellation = default) =>
        EnterAsync(QueueRule.Writer(name), options, cancellation);

    /// <summary>Takes a reader-writer lock for writing if it is free; returns null otherwise.</summary>
    public Task<HeldLock?> TryAcquireWriteAsync(string name, LockOptions? options = null, CancellationToken cancellation = default) =>
        TryEnterAsync(QueueRule.Writer(name), options, cancellation);

    /// <summary>Waits for a semaphore, which a number of clients can hold at the same time.</summary>
    /// <param name="name">The name of the semaphore.</param>
    /// <param name="maxCount">How many can hold it. All its users must name the same number.</param>
    /// <param name="options">Settings of the lease behind it; null for the defaults.</param>
    /// <param name="cancellation">Leaves the queue.</param>
    /// <exception cref="OwnershipLostException">The lease or the key was lost while waiting.</exception>
    /// <exception cref="AccessDeniedException">The cluster refused the user or its permission, at the start or while waiting.</exception>
    public Task<HeldLock> AcquireSemaphoreAsync(string name, int maxCount, LockOptions? options = null, CancellationToken cancellation = default) =>
        EnterAsync(Semaphore(name, maxCount), options, cancellation);

    /// <summary>Takes a place of a semaphore if one is free; returns null if none is.</summary>
    /// <inheritdoc cref="AcquireSemaphoreAsync"/>
    public Task<HeldLock?> TryAcquireSemaphoreAsync(string name, int maxCount, LockOptions? options = null, CancellationToken cancellation = default) =>
        TryEnterAsync(Semaphore(name, maxCount), options, cancellation);

    private static QueueRule Semaphore(string name, int maxCount)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxCount, 1);
        return QueueRule.Semaphore(name, maxCount);
    }

    private static ByteString HolderOf(LockOptions? options) => Bytes.Of(options?.Holder ?? LockHolder.ThisProcess);

    private async Task<HeldLock> EnterAsync(QueueRule rule, LockOptions? options, CancellationToken cancellation) =>
        new(await _queue.EnterAsync(rule, HolderOf(options), options ?? LockOptions.Default, cancellation).ConfigureAwait(false));

    private async Task<HeldLock?> TryEnterAsync(QueueRule rule, LockOptions? options, CancellationToken cancellation) =>
        await _queue.TryEnterAsync(rule, HolderOf(options), options ?? LockOptions.Default, cancellation).ConfigureAwait(false) is { } held ? new HeldLock(held) : null;
}
