using Tenet.Hosting;
using Tenet.Server;
using Tenet.WebConsole;

namespace Tenet.App;

/// <summary>Tells a person at a terminal where a member that has started can be reached.</summary>
internal static class Greeting
{
    /// <param name="options">The member's options.</param>
    /// <param name="listening">The URLs of its listeners, which have the ports that the system chose.</param>
    public static string Of(TenetOptions options, IReadOnlyList<string> listening)
    {
        EtcdUrl[] clients = [.. options.ListenClientUrls.Select((url, at) => Reachable(url, listening.ElementAtOrDefault(at)))];
        EtcdUrl[] httpOnly = [.. options.ListenClientHttpUrls.Select((url, at) => Reachable(url, listening.ElementAtOrDefault(clients.Length + at)))];

        // On a machine of tenet init, tenetctl finds the member and its certificates by itself.
        string tool = options.Machine is null && clients is [var first, ..] ? $"tenetctl{FlagsFor(first, options)}" : "tenetctl";
        return $"""

            Tenet is running. Ctrl+C stops it.

              Clients:  {string.Join(", ", clients.Select(static url => url.Text))}
              Console:  {WayToConsole(options, httpOnly.Length > 0 ? httpOnly : clients, $"{tool} console")}
              Try:      {tool} status


            """;
    }

    private static string WayToConsole(TenetOptions options, EtcdUrl[] urls, string command)
    {
        EtcdUrl[] forBrowsers = [.. urls.Where(static url => !url.IsSocketFile)];
        if (options.Console == ConsoleMode.Off || !options.JsonGateway)
            return $"off at this member, so run: {command}";
        if (forBrowsers.FirstOrDefault(url => !NeedsCertificate(url, options)) is { } open)
            return $"{open.Text}/";
        return $"a browser {(forBrowsers is [] ? "cannot open a socket file" : "would need a client certificate")}, so run: {command}";
    }

    private static bool NeedsCertificate(EtcdUrl url, TenetOptions options) => url.IsSecure && (options.ClientTls.ClientCertAuth || options.ClientTls.TrustedCaFile.Length > 0);

    private static string FlagsFor(EtcdUrl url, TenetOptions options)
    {
        string endpoint = url.Text is "http://localhost:2379" or "http://127.0.0.1:2379" ? "" : $" --endpoints {url.Text}";
        string trust = options.ClientTls.IsEmpty ? " --insecure-skip-tls-verify" : " --cacert FILE";
        return endpoint + (url.IsSecure ? trust : "") + (NeedsCertificate(url, options) ? " --cert FILE --key FILE" : "");
    }

    /// <summary>Nobody can call the address 0.0.0.0, or the port 0.</summary>
    private static EtcdUrl Reachable(EtcdUrl url, string? bound)
    {
        if (url.IsSocketFile)
            return url;
        EtcdUrl reachable = url with
        {
            Host = url.Host is "" or "0.0.0.0" or "::" ? "localhost" : url.Host,
            Port = url.PortNumber() == 0 && bound is not null ? bound[(bound.LastIndexOf(':') + 1)..] : url.Port,
        };
        return reachable with { Text = $"{url.Scheme}://{reachable.Address}" };
    }
}
