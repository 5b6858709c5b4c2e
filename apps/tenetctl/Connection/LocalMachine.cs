using Tenet.Client.Connections;
using Tenet.CommandLine;
using Tenet.Foundation.Net;

namespace Tenet.Ctl.Connection;

/// <summary>On a machine that <c>tenet init</c> or <c>tenet join</c> has set up, fills in the flags that reach its member as root.</summary>
/// <remarks>It reads the lists of URLs, and not the machine's connection file: every release keeps those current, and they tell the own member and the standbys.</remarks>
internal static class LocalMachine
{
    /// <summary>Changes no flag that is given, and nothing if the endpoints are not those of this machine's cluster.</summary>
    /// <exception cref="CommandException">The machine's files are needed, and this user cannot read them.</exception>
    public static void Complete(GlobalFlags flags, string directory)
    {
        string pki = Path.Combine(directory, MachineLayout.Pki);
        if (flags.DiscoverySrv.IsGiven || !IsIn(directory) || Urls(flags, pki, MachineLayout.Endpoints) is not [var own, ..] known)
            return;
        string[] standbys = Urls(flags, pki, MachineLayout.Standbys);
        flags.OtherEndpoints = flags.Endpoints.IsGiven || HasLeft(pki) ? [] : known[1..];
        flags.KnownEndpoints = flags.Endpoints.IsGiven ? [] : [.. known.Union(standbys).Skip(1)];
        if (flags.Endpoints.IsGiven && !flags.Endpoints.Value.All(endpoint => IsAmong([.. known, .. standbys], endpoint.Trim())))
            return;

        // The machines of a cluster reach each other directly, whatever proxy they have for backups.
        flags.Outgoing = Outgoing.Direct;
        ContextChoice.Fill(flags, new ConnectionFile
        {
            Endpoints = [own],
            CaCert = Path.Combine(pki, MachineLayout.Ca),
            Cert = Path.Combine(pki, MachineLayout.RootCertificate),
            Key = Path.Combine(pki, MachineLayout.RootKey),
        });
    }

    public static bool IsIn(string directory) => File.Exists(Path.Combine(directory, MachineLayout.Configuration));

    /// <summary>The others that such a machine knows may be a fork that still accepts writes.</summary>
    private static bool HasLeft(string pki) =>
        ((string[])[MachineLayout.Superseded, MachineLayout.Removed]).Any(verdict => File.Exists(Path.Combine(pki, verdict)));

    private static bool IsAmong(string[] known, string endpoint)
    {
        string url = endpoint.Contains("://", StringComparison.Ordinal) ? endpoint : $"https://{endpoint}";
        string port = known[0][(known[0].LastIndexOf(':') + 1)..];
        return known.Contains(url) || url == $"https://127.0.0.1:{port}" || url == $"https://localhost:{port}";
    }

    private static string[] Urls(GlobalFlags flags, string pki, string file)
    {
        try
        {
            return File.ReadAllLines(Path.Combine(pki, file));
        }
        catch (UnauthorizedAccessException denied) when (!flags.Endpoints.IsGiven && !flags.CaCert.IsGiven && !flags.Cert.IsGiven)
        {
            throw new CommandException(ExitCode.BadArguments, $"cannot read {pki}: run this as root, or give --endpoints and the files of your user", denied);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
