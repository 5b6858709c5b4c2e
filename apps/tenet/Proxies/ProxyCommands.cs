using Tenet.CommandLine;

namespace Tenet.App.Proxies;

/// <summary>The program's sub-commands (docs/spec/api.md, 6.7): <c>grpc-proxy</c> and <c>gateway</c>.</summary>
internal static class ProxyCommands
{
    /// <summary>True if the command line starts with one of them; otherwise it contains a member's flags.</summary>
    public static bool Has(IReadOnlyList<string> arguments) => arguments is ["grpc-proxy" or "gateway", ..];

    public static Command[] Create() => [GrpcProxyCommand.Create(), GatewayCommand.Create()];
}
