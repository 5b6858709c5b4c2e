using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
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
                + "If authentication is enabled, the page asks for a name and password.",
            Group = CommandGroups.Utility,
        };
        Flag<long> port = command.Flags.Integer("port", 8379, "port of the page on the loopback address; 0 takes a free one");
        Flag<bool> write = command.Flags.Switch("write", false, "let the page change keys and the cluster");
        command.Run = async invocation =>
        {
            await using Session session = await Session.OpenAsync(globals, invocation);
            using Interruption interruption = new(invocation.Cancellation);
            TlsFiles tls = TlsFiles.Of(globals);
            bool isSecure = tls.Load() is not null;
            string[] endpoints = [.. session.Endpoints.Select(endpoint => endpoint.Contains("://", StringComparison.Ordinal) ? endpoint : $"{(isSecure ? "https" : "http")}://{endpoint}")];
            string url = $"http://127.0.0.1:{(port.Value == 0 ? FreePort() : port.Value)}/";
            using MemberCalls calls = new(_ => tls.Load());
            using ConsoleServer server = new(url, endpoints, calls, write.Value ? ConsoleMode.Write : ConsoleMode.Read);
            try
            {
                server.Start();
            }
            catch (HttpListenerException problem)
            {
                throw new CommandException(ExitCode.Error, $"{url} cannot be served: {problem.Message}. Choose another port with --port.", problem);
            }

            if (HasCommonName(tls.Cert))
                invocation.Console.Error.Line($"{tls.Cert} has a common name. While authentication is on, members refuse it for the console: use a certificate without one, and sign in on the page.");
            invocation.Console.Out.Line($"Open {url} in a browser. Ctrl+C ends it.");
            invocation.Console.Out.Flush();
            await server.RunAsync(interruption.Token);
            return ExitCode.Success;
        };
        return command;
    }

    private static bool HasCommonName(string certificateFile)
    {
        if (certificateFile.Length == 0)
            return false;
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(File.ReadAllText(certificateFile));
        return DistinguishedName.CommonNameOf(certificate.SubjectName.RawData).Length > 0;
    }

    private static int FreePort()
    {
        using TcpListener probe = new(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }
}
