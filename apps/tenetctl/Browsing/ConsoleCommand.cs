using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Tenet.Client;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Processes;
using Tenet.Foundation.Certificates.Verification;
using Tenet.WebConsole;

namespace Tenet.Ctl.Browsing;

/// <summary><c>console</c></summary>
internal static class ConsoleCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("console [options]", "Shows the cluster in a browser")
        {
            Description = "Serves a web page on this machine that shows keys, their history, and the cluster, until it is interrupted. It works with etcd too. "
                + "The page has the rights of --user, or of the certificate's common name. Without them, it asks for a name and password. "
                + "The address that the command prints contains a secret, and nothing is answered without it.",
            Group = CommandGroups.Health,
            Example = "tenetctl console\ntenetctl console --write --port 9000",
        };
        Flag<long> port = command.Flags.Integer("port", 8379, "port of the page on the loopback address; 0 takes a free one");
        Flag<bool> write = command.Flags.Switch("write", false, "let the page change keys and the cluster");
        Flag<string> name = command.Flags.Text("cluster-name", "", "name of the cluster that the page shows on every screen (default: that of the context)");
        Flag<string> secretFile = command.Flags.Text("secret-file", "", "file with the secret of the address, for a bookmark or a reverse proxy; without it, each start makes a new one");
        command.Run = async invocation =>
        {
            ConsoleSecret secret = ConsoleSecret.Of(secretFile.Value);
            await using Session session = await Session.OpenAsync(globals, invocation);
            using Interruption interruption = new(invocation.Cancellation);
            TlsFiles tls = TlsFiles.Of(globals);
            await using TenetClient anonymous = session.AnonymousClient();
            await using TenetClient own = session.AnotherClient();
            ConsoleCluster cluster = new(own.Invoker, anonymous.Invoker, session.Bounded.Timeout)
            {
                Name = name.IsGiven ? name.Value : globals.UsedContext ?? "",
                User = session.UserName ?? CommonName(tls.Cert),
            };
            string url = $"http://127.0.0.1:{(port.Value == 0 ? FreePort() : port.Value)}/";
            using MemberCalls calls = new(session.Outgoing, _ => tls.Load());
            string[] metricsUrls = MetricsUrls(session);
            using ConsoleServer server = new(url, secret, cluster, cancellation => calls.ReadMetricsAsync(metricsUrls, cancellation), write.Value ? ConsoleMode.Write : ConsoleMode.Read);
            try
            {
                server.Start();
            }
            catch (HttpListenerException problem)
            {
                throw new CommandException(ExitCode.Error, $"{url} cannot be served: {problem.Message}. Choose another port with --port.", problem);
            }

            invocation.Console.Out.Line($"Open {server.PageUrl} in a browser. Ctrl+C ends it.");
            invocation.Console.Out.Flush();
            await Task.WhenAll(server.RunAsync(interruption.Token), session.CheckConnectionAsync(interruption.Token));
            return ExitCode.Success;
        };
        return command;
    }

    /// <returns>Null if there is no certificate, or it has no common name.</returns>
    private static string? CommonName(string certificateFile)
    {
        if (certificateFile.Length == 0)
            return null;
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(File.ReadAllText(certificateFile));
        return DistinguishedName.CommonNameOf(certificate.SubjectName.RawData) is { Length: > 0 } name ? name : null;
    }

    private static string[] MetricsUrls(Session session) =>
    [
        .. session.Addresses
            .Where(static address => !address.StartsWith("unix", StringComparison.Ordinal))
            .Select(static address => address.Contains("://", StringComparison.Ordinal) ? address : "http://" + address),
    ];

    private static int FreePort()
    {
#pragma warning disable RS0030 // It serves nobody.
        using TcpListener probe = new(IPAddress.Loopback, 0);
#pragma warning restore RS0030
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }
}
