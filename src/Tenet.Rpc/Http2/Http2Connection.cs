using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Http.Features;

namespace Tenet.Rpc.Http2;

/// <summary>
/// One caller's connection, from its first byte to its last (RFC 9113). One thread at a time reads it and begins its requests; answers come
/// from any thread, and those that are ready at the same time leave together. The lock guards the streams and all that is to be sent.
/// </summary>
internal sealed partial class Http2Connection : IThreadPoolWorkItem
{
    /// <summary>How long a caller that was dismissed has to read that and to close, as in grpc-go.</summary>
    private static readonly TimeSpan LingerMax = TimeSpan.FromSeconds(1);

    /// <summary>How long requests may be answered on the thread that reads them, before the others are given to the pool.</summary>
    private static readonly long s_sliceTicks = Stopwatch.Frequency / 5000;

    /// <summary>How long a caller may take for a header block: etcd's bound.</summary>
    private static readonly TimeSpan HeadersMax = TimeSpan.FromMinutes(5);

    /// <summary>Reads in a row after which other connections get the thread.</summary>
    private const int ReadsMax = 16;

    /// <summary>Answers to requests that their callers have given up, and that are still being made. Beyond that the connection is not read.</summary>
    private const int AbandonedMax = 1024;

    /// <summary>Objects for requests to come that a connection keeps.</summary>
    private const int UnusedMax = 64;

    private readonly Stream _transport;
    private readonly Action _abort;
    private readonly Http2Options _options;
    private readonly IHttp2Application _application;
    private readonly Lock _lock = new();
    private readonly Dictionary<int, Http2Stream> _streams = [];
    private readonly Stack<Http2Stream> _unused = new();
    private readonly ReceiveBuffer _input;
    private int _running;
    private bool _closed;
    private bool _isBroken;
    private bool _leaving;
    private long _sliceEnd;
    private long _lastHeard;
    private long _pinged;

    /// <param name="transport">The bytes.</param>
    /// <param name="abort">Closes the transport at once, whatever is under way.</param>
    /// <param name="features">What is known of the connection.</param>
    /// <param name="remote">The caller's address; null if it has none.</param>
    /// <param name="options">What holds for it.</param>
    /// <param name="application">Answers the requests.</param>
    public Http2Connection(Stream transport, Action abort, IFeatureCollection features, EndPoint? remote, Http2Options options, IHttp2Application application)
    {
        _transport = transport;
        _abort = abort;
        _options = options;
        _application = application;
        _input = new ReceiveBuffer(transport);
        Features = features;
        Remote = remote;
        _lastHeard = Stopwatch.GetTimestamp();
    }

    /// <summary>What is known of the connection.</summary>
    public IFeatureCollection Features { get; }

    /// <summary>The caller's address; null if it has none.</summary>
    public EndPoint? Remote { get; }

    /// <summary>The caller's address, for logs.</summary>
    public string Peer => field ??= Remote is IPEndPoint remote ? remote.ToString() : "@";

    /// <summary>Whether requests have been answered on this thread for so long that the next one should be answered on another.</summary>
    public bool IsLate => Stopwatch.GetTimestamp() > _sliceEnd;

    /// <summary>How many requests are open.</summary>
    public int OpenCount
    {
        get
        {
            lock (_lock)
                return _streams.Count;
        }
    }

    /// <summary>Serves the connection until it has ended. Never fails for what a caller does.</summary>
    public async Task RunAsync()
    {
        try
        {
            SendSettings();
            await ReadAllAsync();
        }
        catch (Http2Exception broken)
        {
            await DismissAsync(broken);
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException)
        {
            // The caller, or the server that stops.
        }
        finally
        {
            Close();
            _input.Return();
        }
    }

    /// <summary>Tells the caller to open no more requests here. The connection ends when those that are open have ended.</summary>
    public void Leave()
    {
        lock (_lock)
        {
            if (_closed || _leaving)
                return;
            _leaving = true;
            // Requests that are on their way already are still answered.
            PutGoAway(int.MaxValue, Http2Error.None, "");
            PutPing();
            Schedule();
        }
    }

    /// <summary>Closes it at once.</summary>
    public void Abort()
    {
        lock (_lock)
        {
            _isBroken = true;
            _outputTaken?.TrySetResult();
            _outputTaken = null;
        }

        _abort();
    }

    /// <summary>Called now and then: pings a caller that is silent, and gives up one that does not answer.</summary>
    public void LookAfter(long now)
    {
        bool isDead = false;
        lock (_lock)
        {
            if (_closed)
                return;
            if (_block is not null && Stopwatch.GetElapsedTime(_blockBegun, now) > HeadersMax)
            {
                isDead = true;
            }
            else if (_pinged != 0)
            {
                isDead = Stopwatch.GetElapsedTime(_pinged, now) > _options.PingTimeout;
            }
            else if (Stopwatch.GetElapsedTime(Volatile.Read(ref _lastHeard), now) > _options.PingAfter)
            {
                _pinged = now;
                PutPing();
                Schedule();
            }
        }

        if (isDead)
            Abort();
    }

    /// <summary>An object is ready for the next request. Holds the lock.</summary>
    public void Recycle(Http2Stream stream)
    {
        Fulfil(stream);
        if (_unused.Count < UnusedMax)
            _unused.Push(stream);
    }

    /// <summary>A request has been dealt with. Holds the lock.</summary>
    public void Released()
    {
        _running--;
        if (_outputTaken is null || IsFull)
            return;
        _outputTaken.TrySetResult();
        _outputTaken = null;
    }

    private async Task ReadAllAsync()
    {
        int wanted = Preface.Length;
        for (int reads = 1; await _input.ReadAsync(wanted); reads++)
        {
            _lastHeard = Stopwatch.GetTimestamp();
            _pinged = 0;
            wanted = TakeFrames();
            if (IsCrowded)
                await WaitForOutputAsync();
            if (reads % ReadsMax == 0)
                await Task.Yield();
        }
    }

    /// <summary>
    /// Says why, and then reads and drops until the caller has closed: to close with bytes unread would reset the connection and could
    /// destroy the reason.
    /// </summary>
    private async Task DismissAsync(Http2Exception broken)
    {
        try
        {
            lock (_lock)
            {
                PutGoAway(_lastStream, broken.Error, broken.Message);
                _goAwayQueued = true;
                Schedule();
            }

            EndStreams();
            byte[] dropped = new byte[4096];
            using CancellationTokenSource timeout = new(LingerMax);
            while (await _transport.ReadAsync(dropped, timeout.Token) > 0)
            {
                // It does not know yet.
            }
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException)
        {
            // It had its time.
        }
    }

    private void Close()
    {
        lock (_lock)
            _closed = true;
        EndStreams();
        lock (_lock)
            ReturnOutput();
    }

    /// <summary>Ends all open requests, because the connection is lost.</summary>
    private void EndStreams()
    {
        List<Http2Stream> open;
        lock (_lock)
        {
            open = [.. _streams.Values];
            _streams.Clear();
            _ready.Clear();
        }

        foreach (Http2Stream stream in open)
            stream.Abandon();
    }
}
