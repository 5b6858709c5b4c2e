namespace Tenet.Client;

/// <summary>Settings of a lock or a leadership.</summary>
public sealed record LockOptions
{
    internal static LockOptions Default { get; } = new();

    /// <summary>
    /// The time to live of the lease behind it: after the holder has crashed, others wait this long. The lease is renewed while the holder
    /// is alive.
    /// </summary>
    public TimeSpan TimeToLive { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// How long <see cref="Locks.TryAcquireAsync"/> and the other Try methods wait in the queue; it may be infinite. They return null only if the
    /// cluster says after this time that the lock is taken. If it says nothing within five more seconds, or within the call timeout if that is
    /// shorter, they throw <see cref="UnavailableException"/>. A waiter that loses its place, in an outage or a restore, queues again.
    /// </summary>
    public TimeSpan TryTimeout { get; init; }

    /// <summary>
    /// What the console and <c>tenetctl lock --who</c> show as the holder of a lock. It is the value of the lock's key. Null stands for the machine,
    /// the process ID and the program. An election shows its own value instead.
    /// </summary>
    public string? Holder { get; init; }
}
