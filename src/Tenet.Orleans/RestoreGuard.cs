using Microsoft.Extensions.DependencyInjection;

namespace Tenet.Orleans;

/// <summary>
/// Stops a silo that knows more than the membership table does. Orleans ignores a table whose version is not above its own. After a
/// restore, such a silo would not learn of new silos or of its own eviction, and would run the same grains as they do.
/// </summary>
/// <param name="services">The host's services. They are resolved late, because Orleans' membership depends on the table.</param>
internal sealed class RestoreGuard(IServiceProvider services)
{
    /// <summary>What the silo knows, also from gossip; null in a client. Take it before a read, so that a sound table is at least as new.</summary>
    public ClusterMembershipSnapshot? Known => services.GetService<IClusterMembershipService>()?.CurrentSnapshot;

    public void Check(ClusterMembershipSnapshot? known, MembershipTableData table)
    {
        if (known is null || Loss(known, table) is not { } loss)
            return;
        OrleansException failure = new($"the membership table was restored or deleted, or this silo was evicted: {loss}. Start the silo again");
        services.GetRequiredService<IFatalErrorHandler>().OnFatalException(this, failure.Message, failure);
        throw failure;
    }

    private string? Loss(ClusterMembershipSnapshot known, MembershipTableData table)
    {
        SiloAddress self = services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        SiloStatus status = known.GetSiloStatus(self);
        if (status is not (SiloStatus.Joining or SiloStatus.Active))
            return null;
        if (table.TryGet(self)?.Item1 is not { } row || row.Status < status)
            return $"the table does not list {self.ToParsableString()} as {status}";
        if (table.Version.Version < known.Version.Value)
            return $"the version went back from {known.Version.Value} to {table.Version.Version}";
        if (table.Version.Version > known.Version.Value)
            return null;

        // Silos that joined after a restore may have raised the version to the same number again.
        HashSet<SiloAddress> active = [.. known.Members.Values.Where(static silo => silo.Status == SiloStatus.Active).Select(static silo => silo.SiloAddress)];
        IEnumerable<SiloAddress> listed = table.Members.Where(static silo => silo.Item1.Status == SiloStatus.Active).Select(static silo => silo.Item1.SiloAddress);
        return active.SetEquals(listed) ? null : $"version {known.Version.Value} lists other silos than before";
    }
}
