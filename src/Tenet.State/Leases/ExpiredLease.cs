namespace Tenet.State.Leases;

/// <summary>A lease that has expired and is not revoked yet.</summary>
/// <param name="Id">The lease ID.</param>
/// <param name="Expiry">When it expired.</param>
/// <param name="TtlSeconds">The granted time to live.</param>
/// <param name="KeyCount">How many keys its revocation deletes.</param>
internal readonly record struct ExpiredLease(LeaseId Id, TimeSpan Expiry, long TtlSeconds, int KeyCount);
