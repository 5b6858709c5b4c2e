using System.Diagnostics;
using Microsoft.AspNetCore.Connections;
using Tenet.Foundation.Guests;
using Tenet.Protocol.Accounting;
using Tenet.Rpc.Http2;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Listening;

/// <summary>The open HTTP/2 connections of a server.</summary>
/// <param name="options">The options of the server.</param>
/// <param name="usage">What the connections are charged to.</param>
internal sealed class Http2Callers(GrpcServerOptions options, UsageLedger usage) : IAsyncDisposable
{
    /// <summary>The number of keep-alive checks within the ping interval or the ping timeout, whichever is shorter.</summary>
    private const int LooksPerTime = 4;

    private static readonly TimeSpan LookMax = TimeSpan.FromMinutes(1);

    private readonly TimeSpan _pingAfter = AtLeastASecond(AreGiven(options) ? options.KeepAliveInterval : GrpcServerOptions.DefaultKeepAliveInterval);
    private readonly TimeSpan _pingTimeout = AtLeastASecond(AreGiven(options) ? options.KeepAliveTimeout : GrpcServerOptions.DefaultKeepAliveTimeout);
    private readonly HashSet<Http2Connection> _open = [];
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _gone = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ITimer? _timer;
    private bool _leaving;

    /// <summary>How many calls are open.</summary>
    public int CallCount
    {
        get
        {
            lock (_lock)
                return _open.Sum(static connection => connection.OpenCount);
        }
    }

    /// <summary>Serves a connection until it ends, and closes it.</summary>
    /// <param name="context">The connection. Bytes that were peeked at have not been consumed.</param>
    /// <param name="mindsPings">True to limit how often the caller may ping.</param>
    /// <param name="application">Answers its requests.</param>
    public async Task ServeAsync(ConnectionContext context, bool mindsPings, IHttp2Application application)
    {
        PingPolicy? pings = mindsPings ? new PingPolicy(options.KeepAliveMinTime) : null;
        Http2Connection? connection = null;
        ConnectionAccount account = usage.Connect(context, () => connection?.Abort());
        connection = new(
            context.Stream(), context.Abort, context.Features, context.RemoteEndPoint, new Http2Options(options.ConcurrentStreamsMax, pings, _pingAfter, _pingTimeout), application);
        TlsSession? tls = context.Features.Get<TlsSession>();
        tls?.Drain = connection.Shutdown.Begin;
        Add(connection);
        try
        {
            await connection.RunAsync();
            if (tls is not null)
                await tls.CloseAsync();
        }
        finally
        {
            account.Closed();
            Remove(connection);
            await context.DisposeAsync();
        }
    }

    /// <summary>Sends GOAWAY on all connections. They close once their calls have ended.</summary>
    public void Leave()
    {
        Http2Connection[] open;
        lock (_lock)
        {
            _leaving = true;
            if (_open.Count == 0)
                _gone.TrySetResult();
            open = [.. _open];
        }

        foreach (Http2Connection connection in open)
            connection.Shutdown.Begin();
    }

    /// <summary>Completes when all connections have closed after <see cref="Leave"/>.</summary>
    public Task AllGone => _gone.Task;

    /// <summary>Closes the remaining connections.</summary>
    public async ValueTask DisposeAsync()
    {
        Leave();
        Http2Connection[] open;
        lock (_lock)
            open = [.. _open];
        foreach (Http2Connection connection in open)
            connection.Abort();
        await _gone.Task;
    }

    private void Add(Http2Connection connection)
    {
        bool leaving;
        lock (_lock)
        {
            _open.Add(connection);
            leaving = _leaving;
            TimeSpan shortest = _pingAfter < _pingTimeout ? _pingAfter : _pingTimeout;
            TimeSpan look = shortest / LooksPerTime < LookMax ? shortest / LooksPerTime : LookMax;
            _timer ??= Guard.Timer(TimeProvider.System, LookAfterAll, look, look, options.Log);
        }

        if (leaving)
            connection.Shutdown.Begin();
    }

    private void Remove(Http2Connection connection)
    {
        lock (_lock)
        {
            _open.Remove(connection);
            if (_open.Count > 0)
                return;
            _timer?.Dispose();
            _timer = null;
            if (_leaving)
                _gone.TrySetResult();
        }
    }

    private void LookAfterAll()
    {
        Http2Connection[] open;
        lock (_lock)
            open = [.. _open];
        long now = Stopwatch.GetTimestamp();
        foreach (Http2Connection connection in open)
            connection.LookAfter(now);
    }

    private static bool AreGiven(GrpcServerOptions options) => options.KeepAliveInterval > TimeSpan.Zero && options.KeepAliveTimeout > TimeSpan.Zero;

    private static TimeSpan AtLeastASecond(TimeSpan asked) => asked < TimeSpan.FromSeconds(1) ? TimeSpan.FromSeconds(1) : asked;
}
