namespace Tenet.State.Leases;

/// <summary>The state of a lease.</summary>
/// <param name="RemainingSeconds">The remaining whole seconds. Valid only if <paramref name="Counted"/> is true.</param>
/// <param name="GrantedSeconds">The granted time to live.</param>
/// <param name="Counted">
/// True if this member measures time. If not, it has lost the leadership in the meantime, and the client gets the error "leader changed".
/// </param>
/// <param name="Keys">The attached keys in key order, if they were requested.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaseTimeToLive(long RemainingSeconds, long GrantedSeconds, bool Counted, IReadOnlyList<ReadOnlyMemory<byte>> Keys);
