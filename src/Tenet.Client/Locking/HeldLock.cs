namespace Tenet.Client;

/// <summary>A lock that is held. Disposing releases it.</summary>
public sealed class HeldLock : IAsyncDisposable
{
    private readonly HeldKey _held;

    internal HeldLock(HeldKey held) => _held = held;

    /// <summary>The key in etcd that represents the lock.</summary>
    public string Key => _held.Key.ToStringUtf8();

    /// <summary>
    /// A number that is greater for each later holder. To protect a resource, let it refuse holders with a lower number than it has seen:
    /// that works even if a former holder has not noticed that it lost the lock.
    /// </summary>
    public long FencingRevision => _held.CreateRevision;

    /// <summary>The lease of the lock. Keys that are attached to it are deleted when the lock ends.</summary>
    public long LeaseId => _held.LeaseId;

    /// <summary>
    /// Cancelled when the lock is released or lost. If its lease cannot be renewed, that happens before another client can take the lock. If another
    /// client deletes the key or revokes the lease, it may happen after: use <see cref="StillHeld"/> for writes.
    /// </summary>
    public CancellationToken Lost => _held.Lost;

    /// <summary>True if the lease cannot have expired, and no deletion of the key has been seen.</summary>
    public bool IsHeld => _held.IsHeld;

    /// <summary>
    /// A condition that is true in a transaction only while this lock is held. Former holders cannot write with such a transaction.
    /// </summary>
    public Condition StillHeld => _held.Condition;

    /// <summary>Returns the key, for logs and debuggers.</summary>
    public override string ToString() => Key;

    /// <summary>Releases the lock.</summary>
    public ValueTask DisposeAsync() => _held.DisposeAsync();
}
