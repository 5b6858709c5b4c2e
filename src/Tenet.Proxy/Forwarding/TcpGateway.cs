using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Net;
using Tenet.Transport.Listening;

namespace Tenet.Proxy.Forwarding;

/// <summary>
/// Forwards TCP connections to servers without reading their content. A server that cannot be reached gets no connections until it is
/// available again. Broken connections are not restored, because the gateway does not know their state.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TcpGateway : IAsyncDisposable
{
    private const int BufferBytes = 64 * 1024;

    /// <summary>The time limit for connecting to a server.</summary>
    private static readonly TimeSpan DialMax = TimeSpan.FromSeconds(10);

    /// <summary>The default retry delay of etcd.</summary>
    private static readonly TimeSpan StandardRetryDelay = TimeSpan.FromMinutes(5);

    private readonly Socket _listener;
    private readonly EndpointRotation _rotation;
    private readonly TimeSpan _retryDelay;
    private readonly TimeProvider _clock;
    private readonly ILog _log;
    private readonly DescriptorWarnings _warnings;
    private readonly long _firstDescriptor;
    private readonly HostDialer _dialer = new(Outgoing.TcpSocket);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<Task, bool> _open = new();
    private readonly Task _running;
    private int _stopped;

    private TcpGateway(Socket listener, IPAddress address, IReadOnlyList<GatewayEndpoint> endpoints, TimeSpan retryDelay, TimeProvider clock, ILog log)
    {
        _listener = listener;
        ListenAddress = new IPEndPoint(address, ((IPEndPoint)listener.LocalEndPoint!).Port);
        _rotation = new EndpointRotation(endpoints, Random.Shared);
        _retryDelay = retryDelay > TimeSpan.Zero ? retryDelay : StandardRetryDelay;
        _clock = clock;
        _log = log;
        _warnings = new DescriptorWarnings(log, ListenAddress.ToString());
        _firstDescriptor = listener.Handle;
        log.Info("ready to proxy client requests", new LogField("endpoints", endpoints.Select(static endpoint => endpoint.Address).ToArray()));
        _running = Task.WhenAll(AcceptAsync(), RetryUnavailableAsync());
    }

    /// <summary>The bound address.</summary>
    public IPEndPoint ListenAddress { get; }

    /// <summary>The number of open connections.</summary>
    public int ConnectionCount => _open.Count;

    /// <summary>Starts the gateway.</summary>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    /// <exception cref="IOException">The process may have too few file descriptors.</exception>
    public static TcpGateway Start(IPEndPoint address, IReadOnlyList<GatewayEndpoint> endpoints, TimeSpan retryDelay, ILog? log = null, TimeProvider? clock = null)
    {
        DescriptorReserve.CheckLimit();
        Socket listener = ListenSocket.Bind(address, SocketReuse.None);
        try
        {
            listener.Listen();
            return new TcpGateway(listener, address.Address, endpoints, retryDelay, clock ?? TimeProvider.System, log ?? NoLog.Instance);
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }

    /// <summary>Stops listening and closes all connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _stopped, 1) == 1)
            return;
        await _stop.CancelAsync();
        _listener.Dispose();
        await _running;
        await Task.WhenAll(_open.Keys);
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            Socket accepted;
            try
            {
                accepted = await _listener.AcceptAsync(_stop.Token);
            }
            catch (Exception failure) when (_stop.IsCancellationRequested && failure is OperationCanceledException or ObjectDisposedException or SocketException)
            {
                return;
            }
            catch (SocketException failure)
            {
                // Probably there are no free file descriptors; some may become available.
                _log.Warn("failed to accept a connection", new LogField("error", failure.Message));
                await Task.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None);
                continue;
            }

            if (!HasDescriptorsFor(accepted))
            {
                accepted.Dispose();
                _warnings.TurnsAway();
                continue;
            }

            Task forwarding = ForwardAsync(accepted);
            _open[forwarding] = true;
            _ = forwarding.ContinueWith(done => _open.TryRemove(done, out _), TaskScheduler.Default);
        }
    }

    /// <summary>
    /// The runtime ends the process if there is no free descriptor. Each connection needs two, and its number does not show the dials that a burst
    /// has still to make. So they are counted too, from the listener's number on.
    /// </summary>
    private bool HasDescriptorsFor(Socket client) => DescriptorReserve.IsForClients(Math.Max(client.Handle, _firstDescriptor + 2L * _open.Count) + 2);

    private async Task ForwardAsync(Socket client)
    {
        // Not on the accepting thread.
        await Task.Yield();
        using (client)
        {
            try
            {
                using Socket? server = await ReachAsync();
                if (server is null)
                    return;
                client.NoDelay = true;
                TcpKeepAlive.Set(client);
                await using NetworkStream near = new(client);
                await using NetworkStream far = new(server);
                using CancellationTokenSource broken = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
                await Task.WhenAll(CopyAsync(near, far, broken), CopyAsync(far, near, broken));
            }
            catch (Exception ended) when (ended is IOException or SocketException or OperationCanceledException)
            {
                _log.Debug("a forwarded connection ended", new LogField("error", ended.Message));
            }
        }
    }

    /// <summary>Forwards data in one direction, and its end; the other direction may continue. A failure ends both directions.</summary>
    private static async Task CopyAsync(NetworkStream from, NetworkStream to, CancellationTokenSource broken)
    {
        try
        {
            await from.CopyToAsync(to, BufferBytes, broken.Token);
            to.Socket.Shutdown(SocketShutdown.Send);
        }
        catch
        {
            await broken.CancelAsync();
            throw;
        }
    }

    /// <summary>Connects to the next server that can be reached; null if there is none.</summary>
    private async Task<Socket?> ReachAsync()
    {
        while (_rotation.Next() is { } endpoint)
        {
            try
            {
                return await DialAsync(endpoint);
            }
            catch (Exception failure) when (failure is SocketException || (failure is OperationCanceledException && !_stop.IsCancellationRequested))
            {
                _rotation.Left(endpoint);
                _log.Warn("deactivated endpoint", new("address", endpoint.Address), new("interval", _retryDelay), new("error", failure.Message));
            }
        }

        return null;
    }

    private async Task<Socket> DialAsync(GatewayEndpoint endpoint)
    {
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        timeout.CancelAfter(DialMax);
        return await _dialer.ConnectAsync(endpoint.Host, endpoint.Port, timeout.Token);
    }

    /// <summary>Tries unavailable servers periodically.</summary>
    private async Task RetryUnavailableAsync()
    {
        try
        {
            while (true)
            {
                await Task.Delay(_retryDelay, _clock, _stop.Token);
                await Task.WhenAll(_rotation.Away().Select(TryAgainAsync));
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The gateway stops.
        }
    }

    private async Task TryAgainAsync(GatewayEndpoint endpoint)
    {
        try
        {
            using Socket reached = await DialAsync(endpoint);
            _rotation.CameBack(endpoint);
            _log.Info("activated", new LogField("address", endpoint.Address));
        }
        catch (Exception failure) when (failure is SocketException || (failure is OperationCanceledException && !_stop.IsCancellationRequested))
        {
            _log.Warn(
                "failed to activate endpoint (stay inactive for another interval)",
                new("address", endpoint.Address),
                new("interval", _retryDelay),
                new("error", failure.Message));
        }
    }
}
