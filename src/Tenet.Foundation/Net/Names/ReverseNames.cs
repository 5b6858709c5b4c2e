using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Tenet.Foundation.Net.Names;

/// <summary>Finds all names of an address as Go's resolver does: those of the hosts file, or else its PTR records.</summary>
/// <param name="hostsFile">The path of the hosts file.</param>
/// <param name="settings">Gets the name servers. It is called for each query, so changes need no restart.</param>
internal sealed class ReverseNames(string hostsFile, Func<ResolverSettings> settings)
{
    public static ReverseNames OfSystem { get; } = new("/etc/hosts", static () => ResolverSettings.OfSystem("/etc/resolv.conf"));

    /// <returns>The names, which may end with a dot. None if the address has none, or no server answers.</returns>
    public async Task<IReadOnlyList<string>> FindAsync(IPAddress address, CancellationToken cancellation)
    {
        string[] lines = SystemFile.ReadLines(hostsFile);
        string[] listed = [.. lines.SelectMany(line => NamesIn(line, address))];
        if (listed.Length > 0)
            return listed;
        (IReadOnlyList<DnsRecord> records, _) = await new NameServers(settings(), TimeProvider.System)
            .FindAsync(PointerName(address), DnsType.Pointer, static failure => failure.Message, cancellation).ConfigureAwait(false);
        return [.. records.Select(static record => record.Target)];
    }

    private static string[] NamesIn(string line, IPAddress address)
    {
        string[] words = line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return words.Length > 1 && IPAddress.TryParse(words[0], out IPAddress? listed) && listed.Equals(address) ? words[1..] : [];
    }

    /// <summary>RFC 1035, 3.5 and RFC 3596, 2.5.</summary>
    private static string PointerName(IPAddress address)
    {
        IEnumerable<byte> backwards = Enumerable.Reverse(address.GetAddressBytes());
        return address.AddressFamily == AddressFamily.InterNetwork
            ? $"{string.Join('.', backwards)}.in-addr.arpa."
            : $"{string.Concat(backwards.Select(static one => string.Create(CultureInfo.InvariantCulture, $"{one & 15:x}.{one >> 4:x}.")))}ip6.arpa.";
    }
}
