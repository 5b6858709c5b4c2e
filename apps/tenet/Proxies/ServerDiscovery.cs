using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using Tenet.Client.Discovery;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Net;
using Tenet.Proxy.Forwarding;
using Tenet.Transport.Tls;

namespace Tenet.App.Proxies;

/// <summary>Finds the etcd servers of a domain by its SRV records <c>_etcd-client-ssl._tcp</c> and <c>_etcd-client._tcp</c>.</summary>
/// <param name="records">The DNS client.</param>
/// <param name="log">Receives the servers found.</param>
internal sealed class ServerDiscovery(SrvRecords records, ILog log)
{
    private static readonly TimeSpan DialMax = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Finds the servers. Without <paramref name="insecure"/>, only those whose certificate is valid for the domain are returned.
    /// </summary>
    /// <param name="domain">The domain; empty finds no servers.</param>
    /// <param name="serviceName">The suffix of the service names.</param>
    /// <param name="authorities">The path of the trusted CA certificates; empty for those of the system.</param>
    /// <param name="insecure">True to accept the records without verification.</param>
    /// <param name="cancellation">Cancels the search.</param>
    /// <exception cref="IOException">There are no such records.</exception>
    /// <exception cref="TlsSettingsException">The file with the CA certificates is invalid.</exception>
    public async Task<IReadOnlyList<(string Url, GatewayEndpoint Server)>> FindAsync(
        string domain, string serviceName, string authorities, bool insecure, CancellationToken cancellation)
    {
        if (domain.Length == 0)
            return [];
        ClusterServices services = await records.FindClusterAsync(domain, serviceName, cancellation);
        List<(string Url, GatewayEndpoint Server)> secure = Servers("https", services.Secure);
        List<(string Url, GatewayEndpoint Server)> plain = Servers("http", services.Plain);
        List<(string Url, GatewayEndpoint Server)> found = [.. secure, .. plain];
        Log("discovered cluster from SRV", domain, found);
        if (insecure)
            return found;

        Log("validating discovered SRV endpoints", domain, found);
        TlsClient tls = new(new TlsSettings { TrustedCaFile = authorities, ServerName = domain }, log);
        List<string> problems = [.. plain.Select(static one => $"\"{one.Url}\" is insecure")];
        List<(string Url, GatewayEndpoint Server)> valid = [];
        foreach ((string Url, GatewayEndpoint Server) one in secure)
        {
            if (await ProblemAsync(tls, one.Server, cancellation) is { } problem)
                problems.Add($"\"{one.Url}\" failed to dial ({problem})");
            else
                valid.Add(one);
        }

        if (problems.Count == 0)
            Log("using validated discovered SRV endpoints", domain, valid);
        else
            log.Warn("failed to validate discovered endpoints", new("srv-server", domain), new("endpoints", valid.Select(static one => one.Url).ToArray()), new("error", string.Join(',', problems)));
        return valid;
    }

    private static List<(string Url, GatewayEndpoint Server)> Servers(string scheme, IReadOnlyList<DnsService> services) =>
    [
        .. services.Select(service => (
            string.Create(CultureInfo.InvariantCulture, $"{scheme}://{service.Host}:{service.Port}"),
            new GatewayEndpoint(service.Host, service.Port, service.Priority, service.Weight))),
    ];

    private static async Task<string?> ProblemAsync(TlsClient tls, GatewayEndpoint server, CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(DialMax);
        try
        {
            await using Stream connection = await Outgoing.Direct.ConnectAsync(server.Host, server.Port, timeout.Token);
            await using Stream stream = await tls.OpenAsync(connection, server.Host, SslApplicationProtocol.Http2, timeout.Token);
            return null;
        }
        catch (Exception failure) when (failure is IOException or SocketException || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return failure.Message;
        }
    }

    private void Log(string message, string domain, List<(string Url, GatewayEndpoint Server)> servers) =>
        log.Info(message, new("srv-server", domain), new("endpoints", servers.Select(static one => one.Url).ToArray()));
}
