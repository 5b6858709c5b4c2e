using System.Net;
using Tenet.Client.Calls;
using Tenet.Foundation.Net.Names;

namespace Tenet.Client.Discovery;

/// <summary>Queries DNS servers for SRV records over UDP, and over TCP if the response is too long.</summary>
public sealed class SrvRecords
{
    private readonly ResolverSettings _settings;
    private readonly NameServers _servers;

    /// <summary>Creates a resolver for full names with the given servers.</summary>
    /// <param name="servers">The servers, asked in this order.</param>
    /// <param name="timeout">The time limit for each attempt.</param>
    public SrvRecords(IReadOnlyList<IPEndPoint> servers, TimeSpan timeout)
        : this(new ResolverSettings(servers, timeout))
    {
    }

    internal SrvRecords(ResolverSettings settings, TimeProvider? time = null) => (_settings, _servers) = (settings, new NameServers(settings, time ?? TimeProvider.System));

    /// <summary>Creates a resolver with the servers, search domains and options of <c>/etc/resolv.conf</c>.</summary>
    /// <param name="configuration">The path of the file.</param>
    public static SrvRecords OfSystem(string configuration = "/etc/resolv.conf") => new(ResolverSettings.OfSystem(configuration));

    /// <summary>Creates a resolver with the same settings whose timeouts run on this clock.</summary>
    internal SrvRecords On(TimeProvider time) => new(_settings, time);

    /// <summary>Finds the client endpoints of a domain's cluster. Records of one of the two services are sufficient.</summary>
    /// <param name="domain">The domain.</param>
    /// <param name="serviceName">
    /// A suffix for the service names: with x, _etcd-client-x is looked up instead of _etcd-client. Empty for none.
    /// </param>
    /// <param name="cancellation">Cancels the query.</param>
    /// <exception cref="IOException">There are no records for either service.</exception>
    public async Task<ClusterServices> FindClusterAsync(string domain, string serviceName, CancellationToken cancellation)
    {
        string suffix = serviceName.Length > 0 ? "-" + serviceName : "";
        (IReadOnlyList<DnsService> secure, string? secureProblem) = await TryFindAsync($"_etcd-client-ssl{suffix}._tcp.{domain}", cancellation).ConfigureAwait(false);
        (IReadOnlyList<DnsService> plain, string? plainProblem) = await TryFindAsync($"_etcd-client{suffix}._tcp.{domain}", cancellation).ConfigureAwait(false);
        return secureProblem is null || plainProblem is null
            ? new(secure, plain)
            : throw new IOException($"dns lookup errors: {secureProblem} and {plainProblem}");
    }

    /// <summary>Finds the SRV records of a name, the most preferred first.</summary>
    /// <param name="name">
    /// The name, such as <c>_etcd-client._tcp.example.com</c>. With a dot at the end, search domains are not used.
    /// </param>
    /// <param name="cancellation">Cancels the query.</param>
    /// <exception cref="IOException">There are no records, or no server answers.</exception>
    public async Task<IReadOnlyList<DnsService>> FindAsync(string name, CancellationToken cancellation)
    {
        string? problem = null;
        foreach (string whole in _settings.NamesOf(name))
        {
            (IReadOnlyList<DnsRecord> records, string found) = await _servers.FindAsync(whole, DnsType.Service, FailureText.Of, cancellation).ConfigureAwait(false);
            IEnumerable<DnsService> services = records.Select(static record => new DnsService(record.Priority, record.Weight, record.Port, record.Target));
            if (records.Count > 0)
                return [.. services.OrderBy(static service => service.Priority).ThenByDescending(static service => service.Weight)];
            problem = found;
        }

        throw new IOException($"lookup {name} {problem}");
    }

    private async Task<(IReadOnlyList<DnsService> Found, string? Problem)> TryFindAsync(string name, CancellationToken cancellation)
    {
        try
        {
            return (await FindAsync(name, cancellation).ConfigureAwait(false), null);
        }
        catch (IOException failure)
        {
            return ([], failure.Message);
        }
    }
}
