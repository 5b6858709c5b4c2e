using Tenet.Client.Calls;
using Tenet.CommandLine;

namespace Tenet.Ctl.Connection;

/// <summary>For a command that works without the cluster, but whose user would find out too late that it cannot be reached.</summary>
internal static class ConnectionCheck
{
    /// <summary>Connects once to each endpoint, and warns if none takes the connection. It makes no call.</summary>
    public static async Task WarnAsync(GlobalFlags flags, IReadOnlyList<string> endpoints, TlsFiles files, string? context, OutputWriter warnings, CancellationToken cancellation)
    {
        ClientTls? tls = files.Open();
        TimeSpan limit = flags.DialTimeout.Value > TimeSpan.Zero ? flags.DialTimeout.Value : TimeSpan.FromMinutes(1);
        ChannelOptions options = new() { Tls = tls?.Options, TlsFiles = tls, Outgoing = flags.Outgoing, DialTimeout = limit };
        ConnectionFault?[] faults = await Task.WhenAll(endpoints.Select(endpoint => FaultAtAsync(endpoint, options, cancellation)));
        if (faults.Contains(null))
            return;
        warnings.Line($"warning: {ConnectionFailure.Text(faults.OfType<ConnectionFault>(), context)}");
        warnings.Flush();
    }

    private static async Task<ConnectionFault?> FaultAtAsync(string endpoint, ChannelOptions options, CancellationToken cancellation)
    {
        using Channel channel = new(endpoint, options);
        try
        {
            await channel.ConnectAsync().WaitAsync(cancellation);
            return null;
        }
        catch (Exception failure) when (failure is CallException or OperationCanceledException)
        {
            return ConnectionFault.Of(failure);
        }
    }
}
