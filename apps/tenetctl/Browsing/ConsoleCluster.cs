using Tenet.Client;
using Tenet.Client.Calls;

namespace Tenet.Ctl.Browsing;

/// <summary>The cluster behind <c>tenetctl console</c>, and as whom the page calls it.</summary>
/// <param name="Own">Connections with the command's user.</param>
/// <param name="Anonymous">Connections without a user. They have the command's certificate too.</param>
/// <param name="Timeout">The time limit of an ordinary call.</param>
internal sealed record ConsoleCluster(ClientInvoker Own, ClientInvoker Anonymous, TimeSpan? Timeout)
{
    /// <summary>Members ignore the common name of a certificate if a call has this header, which JSON gateways send.</summary>
    private const string GatewayHeader = "grpcgateway-accept";

    /// <summary>The name that the page shows; empty for none.</summary>
    public string Name { get; init; } = "";

    /// <summary>The command's user, from its flags or its certificate. Empty if only the cluster knows it, and null if the command has none.</summary>
    public string? User { get; init; }

    /// <param name="token">The token of a user who has signed in on the page; empty for none.</param>
    public ClusterCalls As(string token)
    {
        CallOptions options = new() { Timeout = Timeout };
        if (token.Length > 0)
            return new ClusterCalls(Anonymous, options with { Metadata = [new("token", token), new(GatewayHeader, "*/*")] });
        return new ClusterCalls(Own, options);
    }
}
