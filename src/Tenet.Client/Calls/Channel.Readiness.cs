using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Health;

namespace Tenet.Client.Calls;

/// <content>What a client with several endpoints needs in order to tell whether this one is alive.</content>
public sealed partial class Channel
{
    /// <summary>Any metadata makes a call use HttpClient, whose connection carries the streams.</summary>
    private static readonly CallOptions s_probing = new() { Metadata = [new(CallMetadata.ApiVersionName, CallMetadata.ApiVersion)] };

    private int _openCalls;
    private int _openStreams;

    /// <summary>True if a connection is open and its server has sent its SETTINGS.</summary>
    internal bool IsConnected => _connections.IsConnected;

    /// <inheritdoc cref="Http2.ChannelConnections.LastHeard"/>
    internal long LastHeard => _connections.LastHeard;

    /// <inheritdoc cref="Http2.ChannelConnections.ConnectedAt"/>
    internal long ConnectedAt => _connections.ConnectedAt;

    internal bool HasOpenCalls => Volatile.Read(ref _openCalls) > 0;

    internal bool HasOpenStreams => Volatile.Read(ref _openStreams) > 0;

    internal void CountStreams(int change) => Interlocked.Add(ref _openStreams, change);

    /// <summary>Opens a connection without making a call.</summary>
    /// <exception cref="CallException">No connection could be opened.</exception>
    internal async Task ConnectAsync()
    {
        // HttpClient connects only for a request. This one is cancelled just before it would be sent, and the connection stays.
        CancellationToken greeted = _connections.NextGreeting;
        if (IsConnected)
            return;
        Task request = UnaryAsync(HealthMethods.Check, new HealthCheckRequest(), s_probing, greeted);
        await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!IsConnected)
            throw request.Exception?.InnerException ?? Failed(new EndOfStreamException(), wasSent: false);
    }

    /// <summary>True if the server sends anything within the limit. It is asked with a health check, because servers limit HTTP/2 pings.</summary>
    internal async Task<bool> IsAliveAsync(TimeSpan limit)
    {
        long askedAt = Time.Milliseconds();
        Task request = UnaryAsync(HealthMethods.Check, new HealthCheckRequest(), s_probing with { Timeout = limit }, CancellationToken.None);
        await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return LastHeard >= askedAt;
    }

    /// <summary>Closes the connections to a server that has stopped answering. Their calls fail; later calls connect again.</summary>
    internal void Abort()
    {
        IOException reason = new("the server has stopped answering", new TimeoutException());
        _connections.Abort(reason);
        _direct.Abort(reason);
    }
}
