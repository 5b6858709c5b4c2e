using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Foundation.Net;

namespace Tenet.Ctl.Checks;

/// <summary>Reads the memory size of a member from its metrics.</summary>
internal static class ResidentMemory
{
    private const string Metric = "process_resident_memory_bytes";

    /// <summary>Gets the memory size; null if it is unknown, and the reason has been written.</summary>
    public static async Task<double?> AskAsync(Outgoing outgoing, string endpoint, SslClientAuthenticationOptions? tls, OutputWriter output, CancellationToken cancellation)
    {
        using HttpClient client = PageClient.For(outgoing, endpoint, tls, TimeSpan.FromMinutes(1));
        try
        {
            foreach (string line in (await client.GetStringAsync("/metrics", cancellation)).Split('\n'))
            {
                if (line.StartsWith(Metric + " ", StringComparison.Ordinal))
                    return double.TryParse(line.AsSpan(Metric.Length), CultureInfo.InvariantCulture, out double bytes) && bytes > 0 ? bytes : null;
            }

            output.Line($"could not find: {Metric}");
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException or TaskCanceledException { InnerException: TimeoutException })
        {
            output.Line($"fetch error: {FailureText.Of(exception)}");
        }

        return null;
    }
}
