namespace Tenet.Server.Messages;

/// <summary>What fitness needs to know of the loop that ends leases. Any thread may read it.</summary>
internal sealed class LeaseExpiry
{
    private ulong _turns;

    /// <summary>Rises twice a second on every member. It counts turns and not revocations, because load delays those, and would delay another leader's too.</summary>
    public ulong Turns => Volatile.Read(ref _turns);

    /// <summary>True if this member leads, and a lease that has expired waits for that loop.</summary>
    public Func<bool> IsOverdue { get; set; } = static () => false;

    public void OnTurn() => Interlocked.Increment(ref _turns);
}
