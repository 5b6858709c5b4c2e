using Tenet.Foundation.Metrics;

namespace Tenet.State.Leases;

/// <summary>Counts the leases that a <see cref="Lessor"/> grants and revokes.</summary>
internal sealed class LeaseMetrics(MetricRegistry registry)
{
    private readonly Counter _granted = registry.Counter("etcd_debugging_lease_granted_total", "Leases granted.");
    private readonly Counter _revoked = registry.Counter("etcd_debugging_lease_revoked_total", "Leases revoked.");
    private readonly Histogram _ttl = registry.Histogram("etcd_debugging_lease_ttl_total", "Time to live of granted leases, in seconds.", Histogram.ExponentialBounds(1, 2, 24));

    public void AddGrant(long ttlSeconds)
    {
        _granted.Increment();
        _ttl.Observe(ttlSeconds);
    }

    public void AddRevocation() => _revoked.Increment();
}
