using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Foundation.Threads;
using Tenet.Protocol.Accounting;

namespace Tenet.Rpc.Http2;

/// <summary>
/// One caller's HTTP/2 connection (RFC 9113), from its first frame to its end. One thread at a time reads it and starts its requests; responses come
/// from any thread. Its parts share <see cref="Sync"/>, which guards the streams and all output.
/// </summary>
internal sealed class Http2Connection
{
    /// <summary>Reads in a row after which other connections get the thread.</summary>
    private const int ReadsMax = 16;

    /// <summary>The time that a caller has to read a GOAWAY with an error and to close, as in grpc-go.</summary>
    private static readonly TimeSpan LingerMax = TimeSpan.FromSeconds(1);

    private readonly Stream _transport;
    private readonly Action _abort;
    private readonly ReceiveBuffer _input;
    private readonly FrameReader _reader;
    private readonly KeepAlive _keepAlive;

    /// <param name="transport">The stream of the connection.</param>
    /// <param name="abort">Closes the transport at once, whatever is under way.</param>
    /// <param name="features">The features of the connection, with its <see cref="ConnectionAccount"/>.</param>
    /// <param name="remote">The caller's address; null if it has none.</param>
    /// <param name="options">The limits of the connection.</param>
    /// <param name="application">Answers the requests.</param>
    public Http2Connection(Stream transport, Action abort, IFeatureCollection features, EndPoint? remote, Http2Options options, IHttp2Application application)
    {
        _transport = transport;
        _abort = abort;
        _input = new ReceiveBuffer(transport);
        Features = features;
        Remote = remote;
        Options = options;
        Account = features.GetRequiredFeature<ConnectionAccount>();
        Output = new FrameOutput(Account.Own);
        Bandwidth = new BandwidthPing(Output);
        Streams = new StreamTable(this);
        Writer = new SocketWriter(this, transport);
        Responses = new ResponseSender(this);
        Shutdown = new GracefulShutdown(this);
        Requests = new RequestStarter(this, application);
        _keepAlive = new KeepAlive(this);
        _reader = new FrameReader(this, _input);
    }

    public Lock Sync { get; } = new();

    public IFeatureCollection Features { get; }

    /// <summary>The caller's address; null if it has none.</summary>
    public EndPoint? Remote { get; }

    public Http2Options Options { get; }

    public ConnectionAccount Account { get; }

    public FrameOutput Output { get; }

    public BandwidthPing Bandwidth { get; }

    public StreamTable Streams { get; }

    public SocketWriter Writer { get; }

    public ResponseSender Responses { get; }

    public RequestStarter Requests { get; }

    public GracefulShutdown Shutdown { get; }

    public IdleFrames IdleFrames { get; } = new();

    /// <summary>How many requests are open.</summary>
    public int OpenCount
    {
        get
        {
            lock (Sync)
                return Streams.Count;
        }
    }

    /// <summary>Serves the connection until it has ended. A caller cannot make it throw.</summary>
    public async Task RunAsync()
    {
        try
        {
            _reader.SendSettings();
            await ReadAllAsync();
        }
        catch (Http2Exception broken)
        {
            await DismissAsync(broken);
        }
        catch (Exception gone) when (IsDisconnect(gone))
        {
            // The caller has disconnected, or the server is stopping.
        }
        finally
        {
            Writer.Close();
            EndStreams();
            _input.Return();
        }
    }

    /// <summary>Closes it at once.</summary>
    public void Abort()
    {
        Writer.Break();
        _abort();
    }

    /// <summary>Called periodically. Pings an idle caller, and aborts the connection if a ping or a header block times out.</summary>
    public void LookAfter(long now)
    {
        if (_reader.Headers.IsOverdue(now) || !_keepAlive.IsAlive(now))
            Abort();
        lock (Sync)
        {
            if (Bandwidth.Release())
                Writer.Schedule();
        }
    }

    private static bool IsDisconnect(Exception failure) => failure is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException;

    private async Task ReadAllAsync()
    {
        int wanted = FrameReader.Preface.Length;
        for (int reads = 1; await _input.ReadAsync(wanted); reads++)
        {
            long now = Stopwatch.GetTimestamp();
            _keepAlive.Heard(now);
            wanted = TakeFrames(now);
            if (Writer.WaitWhileCrowded() is { } crowded)
                await crowded;
            if (reads % ReadsMax == 0)
                await Task.Yield();
        }
    }

    /// <summary>Processes one read. Its writes are proposed together, and the responses that are ready by its end are sent together.</summary>
    /// <returns>How many bytes the next frame needs.</returns>
    private int TakeFrames(long now)
    {
        using Errands.Scope errands = Errands.Accept(ErrandKinds.Consensus);
        Requests.ReadBegins(now);
        Writer.Hold();
        try
        {
            int wanted = _reader.TakeFrames();
            Requests.BeginOpened();
            Errands.Run();
            return wanted;
        }
        finally
        {
            Writer.Release();
        }
    }

    /// <summary>
    /// Sends GOAWAY with the error (RFC 9113, 5.4.1), then reads and discards data until the caller closes. Closing with unread data would reset the
    /// connection, and the GOAWAY could be lost.
    /// </summary>
    private async Task DismissAsync(Http2Exception broken)
    {
        try
        {
            Shutdown.Dismiss(broken);
            EndStreams();
            byte[] dropped = new byte[4096];
            using CancellationTokenSource timeout = new(LingerMax);
            while (await _transport.ReadAsync(dropped, timeout.Token) > 0)
            {
                // The caller has not seen the GOAWAY yet.
            }
        }
        catch (Exception gone) when (IsDisconnect(gone))
        {
            // The time is up, or the connection is lost.
        }
    }

    /// <summary>Ends all open requests, because the connection is lost.</summary>
    private void EndStreams()
    {
        List<Http2Stream> open;
        lock (Sync)
            open = Streams.RemoveAll();
        foreach (Http2Stream stream in open)
            stream.Abandon();
        Requests.BeginOpened();
    }
}
