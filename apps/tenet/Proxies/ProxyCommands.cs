using Tenet.CommandLine;

namespace Tenet.App.Proxies;

/// <summary>The program's sub-commands (docs/spec/api.md, 6.7): <c>grpc-proxy</c> and <c>gateway</c>.</summary>
internal static class ProxyCommands
{
    /// <summary>True if the command line starts with one of them; otherwise it contains a member's flags.</summary>
    public static bool Has(IReadOnlyList<string> arguments) => arguments is ["grpc-proxy" or "gateway", ..];

    public static Command Create() => new Command("tenet", "a member of a Tenet or etcd cluster").Add(GrpcProxyCommand.Create(), GatewayCommand.Create());

    public static Task<int> RunAsync(IReadOnlyList<string> arguments)
    {
        // Only the gRPC proxy has --enable-pprof.
        if (arguments[0] == "gateway")
            DiagnosticSocket.Remove();
        // etcd prints the error twice.
        return new CommandProgram(Create()) { ErrorEnding = static problem => problem }.RunAsync(arguments, CommandConsole.OfProcess());
    }
}
