using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Options;
using Tenet.Foundation.Net;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Rpc.Calls;
using Tenet.Rpc.Gateway;
using Tenet.Rpc.Http;
using Tenet.Rpc.Listening;
using Tenet.Transport;
using Tenet.Transport.Listening;

namespace Tenet.Rpc;

/// <summary>
/// Serves gRPC over HTTP/2, and HTTP/1.1 through Kestrel. Every address of the options serves both on one port, with or without TLS. It dispatches to
/// methods and pages without knowing what they do.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GrpcServer : IAsyncDisposable
{
    // Linux's constants, which are the same on all architectures that .NET runs on.
    private const int LinuxTcp = 6;
    private const int LinuxNotSentLow = 25;

    /// <summary>The maximum number of unsent bytes that the kernel buffers for a connection.</summary>
    private const int UnsentBytesMax = 128 * 1024;

    /// <summary>As at etcd's client ports.</summary>
    private const int KeepAliveIdleSeconds = 30;

    /// <summary>The interval at which a stopping server checks for open calls.</summary>
    private static readonly TimeSpan OpenCallsPoll = TimeSpan.FromMilliseconds(10);

    /// <summary>The time after the last call has ended for the last responses to drain and for callers to close.</summary>
    private static readonly TimeSpan LingerMax = TimeSpan.FromSeconds(3);

    /// <summary>Practically infinite. Kestrel's own infinite timeout overflows and closes a connection within a second.</summary>
    private static readonly TimeSpan NoTimeout = TimeSpan.FromDays(3650);

    private readonly KestrelServer _kestrel;
    private readonly IReadOnlyList<SharedPort> _ports;
    private readonly SocketConnections _sockets;
    private readonly Http2Callers _callers;
    private readonly CallServices _services;
    private readonly CancellationTokenSource _stopping;
    private readonly Lock _lock = new();
    private Task? _stopped;

    private GrpcServer(
        KestrelServer kestrel, IReadOnlyList<SharedPort> ports, SocketConnections sockets, Http2Callers callers, CallServices services, CancellationTokenSource stopping)
    {
        _services = services;
        _sockets = sockets;
        _callers = callers;
        _kestrel = kestrel;
        _ports = ports;
        _stopping = stopping;
        Urls = [.. ports.Select(port => port.Url)];
    }

    /// <summary>The addresses as bound, in the order of the options, with the real port where 0 was asked for.</summary>
    public IReadOnlyList<string> Urls { get; }

    /// <summary>
    /// Binds every address and starts to answer. Throws <see cref="IOException"/> naming the address if one cannot be bound (then none
    /// stays bound), and <see cref="ArgumentException"/> for a URL that cannot be served.
    /// </summary>
    public static async Task<GrpcServer> StartAsync(GrpcServerOptions options, CancellationToken cancellation = default)
    {
        KestrelLog log = new(options.Log, "client transport");
        CancellationTokenSource stopping = new();
        SocketConnections sockets = new(endPoint => Listen(endPoint, options.SocketReuse), log);
        List<SharedPort> ports = new();
        try
        {
            CallServices services = Services(options, stopping.Token);
            Http2Callers callers = new(options, services.Usage);
            Lazy<JsonGateway> gateway = new(() => new(services));
            foreach (RpcListener listener in options.Listeners)
            {
                var address = ListenAddress.ParseAmong(listener.Url, options.Listeners.Select(static other => other.Url));
                ports.Add(await SharedPort.BindAsync(listener, address, sockets, new PageTable(listener, listener.Gateway ? gateway : null), services, callers));
            }

            KestrelServer kestrel = new(Options.Create(KestrelOptions(options, ports)), new PortTransport(), log);
            await kestrel.StartAsync(new PageApplication(options.Log), cancellation);
            return new GrpcServer(kestrel, ports, sockets, callers, services, stopping);
        }
        catch
        {
            foreach (SharedPort port in ports)
                await port.UnbindAsync();
            sockets.Dispose();
            stopping.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Stops accepting connections and calls, sends GOAWAY, and cancels endless calls (they end as <c>server stopped</c>). Other calls get at most
    /// <paramref name="grace"/> to finish; then the remaining connections are closed. Later calls of this method wait for the first.
    /// </summary>
    public Task StopAsync(TimeSpan grace)
    {
        lock (_lock)
            return _stopped ??= StopOnceAsync(grace);
    }

    /// <summary>Stops without grace.</summary>
    public ValueTask DisposeAsync() => new(StopAsync(TimeSpan.Zero));

    /// <summary>Gets a function that serves these methods, and none of the server's own, on an HTTP/2 connection that another listener has accepted.</summary>
    /// <returns>It returns false if the server has stopped. Its caller closes the connection then.</returns>
    internal Func<ConnectionContext, bool> Serving(IReadOnlyList<Method> methods)
    {
        CallApplication calls = new(_services with { Handlers = new CallHandlers(methods, _services.Metrics) }, pages: null);
        return connection =>
        {
            if (_stopping.IsCancellationRequested)
                return false;
            _ = _callers.ServeAsync(connection, mindsPings: true, calls);
            return true;
        };
    }

    private async Task StopOnceAsync(TimeSpan grace)
    {
        foreach (SharedPort port in _ports)
            await port.UnbindAsync();
        await _stopping.CancelAsync();
        _callers.Leave();
        using CancellationTokenSource timeout = new(grace);
        using var linger = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token);
        Task closing = _kestrel.StopAsync(linger.Token);
        Task allGone = Task.WhenAll(closing, _callers.AllGone);
        while (!allGone.IsCompleted && !timeout.IsCancellationRequested && _callers.CallCount > 0)
            await allGone.WaitAsync(OpenCallsPoll).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // After a GOAWAY, callers close a connection when their last call has ended. The server does not wait for those that do not.
        if (!timeout.IsCancellationRequested)
            linger.CancelAfter(LingerMax);
        await Task.WhenAny(allGone, Task.Delay(Timeout.Infinite, linger.Token));
        await _callers.DisposeAsync();
        await closing;
        _kestrel.Dispose();
        _sockets.Dispose();
        _stopping.Dispose();
    }

    private static CallServices Services(GrpcServerOptions options, CancellationToken stopping)
    {
        RpcMetrics metrics = new(options.Metrics, options.ExtensiveMetrics);
        CallHandlers handlers = new(options.Methods, metrics);
        options.Metrics.BeforeReading(handlers.MakeAll);
        UsageLedger usage = options.Usage ?? new UsageLedger(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 3, TimeSpan.FromSeconds(1), options.Log, "proxy");
        return new CallServices(handlers, new CallLimits(options.ReceiveBytesMax, options.SendBytesMax), metrics, usage, options.Log, stopping);
    }

    private static Socket Listen(EndPoint endPoint, SocketReuse reuse)
    {
        Socket socket = ListenSocket.Bind(endPoint, reuse);
        if (socket.ProtocolType == ProtocolType.Tcp)
        {
            // Accepted sockets inherit this, so that a client that vanished without closing is noticed even with pings off.
            TcpKeepAlive.Set(socket, KeepAliveIdleSeconds);
            // They inherit this too: a watch event must not wait behind megabytes of a range response in the kernel's buffer.
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption(LinuxTcp, LinuxNotSentLow, BitConverter.GetBytes(UnsentBytesMax));
        }

        return socket;
    }

    private static KestrelServerOptions KestrelOptions(GrpcServerOptions options, IReadOnlyList<SharedPort> ports)
    {
        KestrelServerOptions kestrel = new() { AddServerHeader = false };
        KestrelServerLimits limits = kestrel.Limits;
        limits.MaxRequestBodySize = null;
        // A silent or slow stream is normal here: flow control holds it, and pings notice a dead peer.
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        limits.KeepAliveTimeout = NoTimeout;
        limits.RequestHeadersTimeout = TimeSpan.FromMinutes(5);
        limits.MaxRequestHeadersTotalSize = HeadReader.BytesMax;
        limits.MaxRequestHeaderCount = HeadReader.LinesMax;
        foreach (SharedPort port in ports)
            kestrel.ListenForHttp1(port.Http1);
        return kestrel;
    }
}
