using Medallion.Threading;
using Tenet.Client;

namespace Tenet.DistributedLock;

/// <summary>Implements the library's four acquire methods with two methods of the client.</summary>
/// <param name="time">The client's clock.</param>
/// <param name="wait">Waits for the lock.</param>
/// <param name="attempt">Takes the lock if it is free.</param>
internal sealed class Acquisition(TimeProvider time, Func<CancellationToken, Task<HeldLock>> wait, Func<CancellationToken, Task<HeldLock?>> attempt)
{
    /// <summary>A shorter timeout may pass before the cluster has answered, although the lock is free.</summary>
    private static readonly TimeSpan s_attemptTime = TimeSpan.FromSeconds(1);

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

    /// <summary>Acquires the lock within the timeout; null if the timeout passed first.</summary>
    private Task<HeldLock?> HoldAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        if ((long)timeout.TotalMilliseconds is < Timeout.Infinite or > int.MaxValue)
            throw new ArgumentOutOfRangeException(nameof(timeout), timeout, $"it must be from 0 to {int.MaxValue} ms, or Timeout.InfiniteTimeSpan");
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<HeldLock?>(cancellation);
        return timeout == TimeSpan.Zero ? attempt(cancellation) : WaitAsync(timeout, cancellation);
    }

    private async Task<HeldLock?> WaitAsync(TimeSpan timeout, CancellationToken cancellation) =>
        await WithinAsync(timeout, async limit => await wait(limit).ConfigureAwait(false), cancellation).ConfigureAwait(false)
        ?? (timeout < s_attemptTime ? await WithinAsync(s_attemptTime, attempt, cancellation).ConfigureAwait(false) : null);

    private async Task<HeldLock?> WithinAsync(TimeSpan timeout, Func<CancellationToken, Task<HeldLock?>> acquire, CancellationToken cancellation)
    {
        using CancellationTokenSource timer = new(timeout, time);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timer.Token);
        while (true)
        {
            try
            {
                return await acquire(limit.Token).ConfigureAwait(false);
            }
            catch (OwnershipLostException)
            {
                // Only the place in the queue was lost, for example because the network was cut: wait again at the end of the queue.
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                return null;
            }
        }
    }
}
