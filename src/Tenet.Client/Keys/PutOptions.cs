namespace Tenet.Client;

/// <summary>Options of a put.</summary>
public sealed record PutOptions
{
    internal static PutOptions Default { get; } = new();

    /// <summary>The lease to attach the key to; 0 for none.</summary>
    public long LeaseId { get; init; }

    /// <summary>
    /// The time after which the key is deleted; null for never. The key gets a new lease of its own, whose TTL is rounded up to whole seconds and to
    /// the minimum of the cluster. It cannot be set beside <see cref="LeaseId"/> or <see cref="KeepLease"/>, or in a transaction.
    /// </summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>True to include the previous key and value in the result.</summary>
    public bool Previous { get; init; }

    /// <summary>True to keep the current value and ignore the given one. The key must exist.</summary>
    public bool KeepValue { get; init; }

    /// <summary>True to keep the current lease. The key must exist.</summary>
    public bool KeepLease { get; init; }

    /// <summary>What is wrong with them; null if nothing is.</summary>
    internal string? Problem => this switch
    {
        { TimeToLive.Ticks: <= 0 } => "TimeToLive must be above zero. For a key that never expires, leave it null",
        { TimeToLive: not null } and ({ LeaseId: not 0 } or { KeepLease: true }) => "TimeToLive gives the key a lease of its own. Do not set LeaseId or KeepLease beside it",
        _ => null,
    };
}
