using System.Net;
using System.Net.Sockets;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Foundation.Net.Names;

namespace Tenet.Transport.Tls;

/// <summary>
/// Checks whether a certificate belongs to the address that a peer connects from (docs/spec/consensus.md, 4.11): by its IP addresses,
/// otherwise by its DNS names, which are resolved in both directions. A certificate with neither is accepted from any address.
/// </summary>
internal static class CallerNames
{
    /// <summary>Gets the reason why it does not belong to the address, in etcd's words; null if it does.</summary>
    public static async Task<string?> ProblemAsync(AlternativeNames names, IPAddress address, ReverseNames reverse, CancellationToken cancellation)
    {
        if (names is { Addresses.Count: 0, Dns.Count: 0 } || names.Cover(address))
            return null;
        if (names.Dns.Count == 0)
            return $"x509: certificate is valid for {string.Join(", ", names.Addresses)}, not {address}";
        (bool found, string? failure) = await AskSystemAsync(address, names.Dns, cancellation);

        // The system's resolver gives only one of an address's names, and a pod has one for each service that selects it.
        if (found || AnyFits(await reverse.FindAsync(address, cancellation), names.Dns))
            return null;
        string list = string.Join(' ', names.Dns.Select(static name => $"\"{name}\""));
        return $"tls: \"{address}\" does not match any of DNSNames [{list}]{(failure is null ? "" : $" ({failure})")}";
    }

    /// <summary>As in etcd, a wildcard stands for any number of labels here.</summary>
    private static bool AnyFits(IEnumerable<string> hosts, IReadOnlyList<string> names) => hosts.Select(static host => host.TrimEnd('.'))
        .Any(host => names.Any(name => name == host || (name.StartsWith("*.", StringComparison.Ordinal) && host.EndsWith(name[1..], StringComparison.Ordinal))));

    private static async Task<(bool Found, string? Failure)> AskSystemAsync(IPAddress address, IReadOnlyList<string> names, CancellationToken cancellation)
    {
        string? failure = null;
        try
        {
            IPHostEntry entry = await OnOwnThread(() => Dns.GetHostEntry(address), cancellation);
            if (AnyFits(entry.Aliases.Prepend(entry.HostName), names))
                return (true, null);
        }
        catch (SocketException problem)
        {
            failure = $"lookup {address}: {problem.Message}";
        }

        foreach (string name in names.Where(static name => !name.StartsWith("*.", StringComparison.Ordinal)))
        {
            try
            {
                if ((await OnOwnThread(() => Dns.GetHostAddresses(name), cancellation)).Contains(address))
                    return (true, null);
            }
            catch (Exception problem) when (problem is SocketException or ArgumentException)
            {
                failure = $"lookup {name}: {problem.Message}";
            }
        }

        return (false, failure);
    }

    /// <summary>Runs a lookup on its own thread, because the system's resolver blocks as long as a name server does not answer.</summary>
    private static Task<T> OnOwnThread<T>(Func<T> ask, CancellationToken cancellation) =>
        Task.Factory.StartNew(ask, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(cancellation);
}
