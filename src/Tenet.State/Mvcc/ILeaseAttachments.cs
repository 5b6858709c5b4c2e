namespace Tenet.State.Mvcc;

/// <summary>The assignment of keys to leases. The store uses it on the apply thread, and while it is restored.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ILeaseAttachments
{
    /// <summary>True if a lease with this ID exists.</summary>
    bool Exists(long lease);

    /// <summary>Gets the lease that a key is attached to; 0 if there is none.</summary>
    long LeaseOf(ReadOnlySpan<byte> key);

    /// <summary>Attaches a key to a lease. The bytes are stored without a copy and must not change.</summary>
    /// <returns>False if the lease does not exist; nothing is attached then.</returns>
    bool Attach(long lease, ReadOnlyMemory<byte> key);

    /// <summary>Detaches a key from a lease. Does nothing if it is not attached to it.</summary>
    void Detach(long lease, ReadOnlySpan<byte> key);
}
