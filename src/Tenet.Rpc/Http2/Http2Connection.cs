using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Http.Features;

namespace Tenet.Rpc.Http2;

/// <summary>
/// One caller's HTTP/2 connection (RFC 9113). One thread at a time reads it and starts its requests. Responses come from any thread, and those that
/// are ready at the same time are sent together. The lock guards the streams and all output.
/// </summary>
internal sealed partial class Http2Connection : IThreadPoolWorkItem
{
    /// <summary>The time that a caller has to read a GOAWAY with an error and to close, as in grpc-go.</summary>
    private static readonly TimeSpan LingerMax = TimeSpan.FromSeconds(1);

    /// <summary>The time for which requests may be answered on the reading thread. Further ones go to the thread pool.</summary>
    private static readonly long s_sliceTicks = Stopwatch.Frequency / 5000;

    /// <summary>The time limit for receiving a header block, as in etcd.</summary>
    private static readonly TimeSpan HeadersMax = TimeSpan.FromMinutes(5);

    /// <summary>Reads in a row after which other connections get the thread.</summary>
    private const int ReadsMax = 16;

    /// <summary>The maximum number of abandoned requests whose handlers are still running. Above it the connection is not read.</summary>
    private const int AbandonedMax = 1024;

    /// <summary>The maximum number of stream objects that a connection keeps for reuse.</summary>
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

    /// <param name="transport">The stream of the connection.</param>
    /// <param name="abort">Closes the transport at once, whatever is under way.</param>
    /// <param name="features">The features of the connection.</param>
    /// <param name="remote">The caller's address; null if it has none.</param>
    /// <param name="options">The limits of the connection.</param>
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

    /// <summary>The features of the connection.</summary>
    public IFeatureCollection Features { get; }

    /// <summary>The caller's address; null if it has none.</summary>
    public EndPoint? Remote { get; }

    /// <summary>The caller's address, for logs.</summary>
    public string Peer => field ??= Remote is IPEndPoint remote ? remote.ToString() : "@";

    /// <summary>True if the reading thread has used up its time slice, so that the next request should run on another thread.</summary>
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

    /// <summary>Serves the connection until it has ended. A caller cannot make it throw.</summary>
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
            // The caller has disconnected, or the server is stopping.
        }
        finally
        {
            Close();
            _input.Return();
        }
    }

    /// <summary>Sends GOAWAY, so that the caller opens no more requests here. The connection ends when the open requests have ended.</summary>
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

    /// <summary>Called periodically. Pings an idle caller, and aborts the connection if a ping or a header block times out.</summary>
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

    /// <summary>Keeps a stream object for the next request. Holds the lock.</summary>
    public void Recycle(Http2Stream stream)
    {
        Fulfil(stream);
        if (_unused.Count < UnusedMax)
            _unused.Push(stream);
    }

    /// <summary>Records that the handler of a request has finished. Holds the lock.</summary>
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
    /// Sends GOAWAY with the error, then reads and discards data until the caller closes. Closing with unread data would reset the connection, and
    /// the GOAWAY could be lost.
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
                // The caller has not seen the GOAWAY yet.
            }
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException)
        {
            // The time is up, or the connection is lost.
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
