using Medallion.Threading;
using Tenet.Client;

namespace Tenet.DistributedLock;

/// <summary>
/// A lock that is held. Disposing releases it. If it is never disposed, it is released when the garbage collector finds it.
/// </summary>
public sealed class TenetLockHandle : IDistributedSynchronizationHandle
{
    private readonly HeldLock _held;
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenRegistration _loss;
    private int _isReleased;

    internal TenetLockHandle(HeldLock held)
    {
        _held = held;
        // The callback must not refer to this object: the client would keep it alive, and the finalizer would never run.
        _loss = held.Lost.UnsafeRegister(static lost => ((CancellationTokenSource)lost!).Cancel(), _lost);
    }

    /// <summary>Releases a lock that was forgotten.</summary>
    ~TenetLockHandle() => _ = Task.Run(ReleaseAsync);

    /// <summary>
    /// Cancelled when the lock is lost. If the network is cut, that happens before another client can take the lock; if its key is deleted, maybe after.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The lock was released.</exception>
    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(Volatile.Read(ref _isReleased) != 0, this);
            return _lost.Token;
        }
    }

    /// <inheritdoc cref="HeldLock.FencingRevision"/>
    public long FencingRevision => _held.FencingRevision;

    /// <inheritdoc cref="HeldLock.StillHeld"/>
    public Condition StillHeld => _held.StillHeld;

    /// <summary>Releases the lock.</summary>
    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return new(ReleaseAsync());
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose()
    {
        GC.SuppressFinalize(this);
        ReleaseAsync().GetAwaiter().GetResult();
    }

    private async Task ReleaseAsync()
    {
        if (Interlocked.Exchange(ref _isReleased, 1) != 0)
            return;
        // Releasing the lock must not cancel HandleLostToken.
        _loss.Unregister();
        await _held.DisposeAsync().ConfigureAwait(false);
    }
}
