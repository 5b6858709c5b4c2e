using Medallion.Threading;
using Tenet.Client;

namespace Tenet.DistributedLock;

/// <summary>Implements the library's four acquire methods with one method of the client.</summary>
/// <param name="options">Settings of the lease behind the lock.</param>
/// <param name="attempt">Takes the lock if it is free within <see cref="LockOptions.TryTimeout"/>.</param>
internal sealed class Acquisition(LockOptions options, Func<LockOptions, CancellationToken, Task<HeldLock?>> attempt)
{
    public IDistributedSynchronizationHandle? Try(TimeSpan timeout, CancellationToken cancellation) => Handle(HoldAsync(timeout, cancellation).GetAwaiter().GetResult());

    public IDistributedSynchronizationHandle Take(TimeSpan? timeout, CancellationToken cancellation) =>
        Try(timeout ?? Timeout.InfiniteTimeSpan, cancellation) ?? throw TookTooLong(timeout);

    public ValueTask<IDistributedSynchronizationHandle?> TryAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        return AwaitAsync(HoldAsync(timeout, cancellation));

        static async ValueTask<IDistributedSynchronizationHandle?> AwaitAsync(Task<HeldLock?> held) => Handle(await held.ConfigureAwait(false));
    }

    public ValueTask<IDistributedSynchronizationHandle> TakeAsync(TimeSpan? timeout, CancellationToken cancellation)
    {
        return AwaitAsync(HoldAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellation), timeout);

        static async ValueTask<IDistributedSynchronizationHandle> AwaitAsync(Task<HeldLock?> held, TimeSpan? timeout) =>
            Handle(await held.ConfigureAwait(false)) ?? throw TookTooLong(timeout);
    }

    private static TenetLockHandle? Handle(HeldLock? held) => held is null ? null : new TenetLockHandle(held);

    private static TimeoutException TookTooLong(TimeSpan? timeout) => new($"the lock was not free within {timeout}");

    /// <summary>Acquires the lock within the timeout; null if the cluster says that it is still taken.</summary>
    private Task<HeldLock?> HoldAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        if ((long)timeout.TotalMilliseconds is < Timeout.Infinite or > int.MaxValue)
            throw new ArgumentOutOfRangeException(nameof(timeout), timeout, $"it must be from 0 to {int.MaxValue} ms, or Timeout.InfiniteTimeSpan");
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<HeldLock?>(cancellation);
        return attempt(options with { TryTimeout = timeout }, cancellation);
    }
}
