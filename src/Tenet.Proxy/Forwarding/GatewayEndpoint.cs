namespace Tenet.Proxy.Forwarding;

/// <summary>A server to which connections are forwarded.</summary>
/// <param name="Host">The host name or address.</param>
/// <param name="Port">The port.</param>
/// <param name="Priority">Servers with the lowest value are used first, and others only if none of them can be reached.</param>
/// <param name="Weight">Servers with a weight are chosen in proportion to it; servers without weights are used in turn.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GatewayEndpoint(string Host, int Port, ushort Priority = 0, ushort Weight = 0)
{
    /// <summary>The host and port as in log lines.</summary>
    public string Address => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
