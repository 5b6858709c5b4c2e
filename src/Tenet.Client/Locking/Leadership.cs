using Google.Protobuf;

namespace Tenet.Client;

/// <summary>A leadership that was won in an election. Disposing resigns.</summary>
public sealed class Leadership : IAsyncDisposable
{
    private readonly HeldKey _held;
    private readonly TenetClient _client;

    internal Leadership(HeldKey held, TenetClient client) => (_held, _client) = (held, client);

    /// <summary>The key in etcd that represents the leadership.</summary>
    public string Key => _held.Key.ToStringUtf8();

    /// <summary>A number that is greater for each later leader. See <see cref="HeldLock.FencingRevision"/> for its use.</summary>
    public long FencingRevision => _held.CreateRevision;

    /// <summary>The lease of the leadership.</summary>
    public long LeaseId => _held.LeaseId;

    /// <summary>
    /// Cancelled when the leadership is resigned or lost. If its lease cannot be renewed, that happens before another candidate can
    /// become the leader. If another client deletes the key or revokes the lease, it may happen after.
    /// </summary>
    public CancellationToken Lost => _held.Lost;

    /// <summary>True if the lease cannot have expired, and no deletion of the key has been seen.</summary>
    public bool IsHeld => _held.IsHeld;

    /// <summary>A condition that is true in a transaction only while this is the leader.</summary>
    public Condition StillHeld => _held.Condition;

    /// <summary>Replaces the value that observers see.</summary>
    /// <exception cref="OwnershipLostException">This is no longer the leader.</exception>
    public Task ProclaimAsync(string value, CancellationToken cancellation = default) => ProclaimAsync(Bytes.Of(value), cancellation);

    /// <inheritdoc cref="ProclaimAsync(string, CancellationToken)"/>
    public Task ProclaimAsync(ReadOnlyMemory<byte> value, CancellationToken cancellation = default) => ProclaimAsync(Bytes.Of(value), cancellation);

    /// <summary>Returns the key, for logs and debuggers.</summary>
    public override string ToString() => Key;

    /// <summary>Resigns.</summary>
    public ValueTask DisposeAsync() => _held.DisposeAsync();

    private async Task ProclaimAsync(ByteString value, CancellationToken cancellation)
    {
        TxnResult result = await _client.Kv.Txn()
            .If(StillHeld)
            .Then(Operation.Put(_held.Key.Memory, value.Memory, new PutOptions { LeaseId = LeaseId }))
            .CommitAsync(cancellation).ConfigureAwait(false);
        if (!result.Succeeded)
            throw new OwnershipLostException("election: not leader");
    }
}
