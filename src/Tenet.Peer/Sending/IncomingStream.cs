using System.Net;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Net;
using Tenet.Foundation.Text;
using Tenet.Foundation.Threads;
using Tenet.Peer.Framing;
using Tenet.Protocol.Versions;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server;
using Tenet.Server.Errors;

namespace Tenet.Peer.Sending;

/// <summary>
/// Keeps a stream from a peer open. The receiver opens the connection (docs/spec/consensus.md, 4.4). After any failure it tries again.
/// </summary>
internal sealed class IncomingStream : IAsyncDisposable
{
    /// <summary>The minimum time between two attempts.</summary>
    private static readonly TimeSpan AttemptInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest pause after a refusal. Each attempt costs both sides a TLS handshake, and a new member refuses until it has its data.</summary>
    private static readonly TimeSpan RefusedPauseMax = TimeSpan.FromSeconds(2);

    /// <summary>The minimum time between two log lines about dropped messages.</summary>
    private static readonly TimeSpan DropLineInterval = TimeSpan.FromSeconds(1);

    private readonly PeerContext _context;
    private readonly PeerLink _link;
    private readonly StreamKind _kind;
    private readonly EndEvidence _evidence = new();
    private readonly Counter _receivedBytes;
    private readonly Counter _receivedFailures;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private StreamAttempt? _attempt;
    private long _dropLineAt;
    private TimeSpan _refusedPause;
    private volatile bool _isRetired;

    public IncomingStream(PeerContext context, PeerLink link, StreamKind kind)
    {
        _context = context;
        _link = link;
        _kind = kind;
        _receivedBytes = context.Metrics.ReceivedBytes.With(link.HexId);
        _receivedFailures = context.Metrics.ReceivedFailures.With(link.HexId);
        _running = Task.Run(RunAsync);
    }

    private enum Outcome
    {
        Unreachable,
        Refused,
        Ended,
    }

    /// <summary>True if it has no connection, and will open none.</summary>
    public bool HasEnded => _running.IsCompleted;

    /// <summary>Stops connecting, but reads the open connection to its end. The peer ends it when a newer stream arrives, and loses no message.</summary>
    public void Retire() => _isRetired = true;

    /// <summary>Closes the connection and stops connecting.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
    }

    /// <summary>Called several times a second. Ends connections on which no data arrives.</summary>
    public void Watch(long now) => Volatile.Read(ref _attempt)?.Watch(now);

    private async Task RunAsync()
    {
        try
        {
            while (!_isRetired)
            {
                Task pause = Task.Delay(AttemptInterval, _context.Clock, _stopping.Token);
                Task dialled = _link.NextDial;
                bool isRefused = false;
                using (StreamAttempt attempt = new(_context, _stopping.Token))
                {
                    Volatile.Write(ref _attempt, attempt);
                    try
                    {
                        isRefused = await TryOnceAsync(attempt) == Outcome.Refused;
                    }
                    catch (Exception failure) when (!_stopping.IsCancellationRequested)
                    {
                        // An unexpected failure. The loop must continue, because otherwise the member would receive nothing from this peer.
                        Line(LogLevel.Error, "a stream from a peer failed", failure.ToString());
                    }

                    Volatile.Write(ref _attempt, null);
                }

                await pause;
                await BackOffAsync(isRefused, dialled);
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // Stopped.
        }
    }

    /// <summary>Waits longer after each refusal in a row. A peer that opens its own stream has accepted this member, which ends the wait.</summary>
    private async Task BackOffAsync(bool isRefused, Task dialled)
    {
        if (isRefused)
            await dialled.WaitAsync(_refusedPause, _context.Clock, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Token.ThrowIfCancellationRequested();
        long longer = Math.Min((2 * _refusedPause + AttemptInterval).Ticks, RefusedPauseMax.Ticks);
        _refusedPause = isRefused && !dialled.IsCompleted ? TimeSpan.FromTicks(longer) : TimeSpan.Zero;
    }

    private async Task<Outcome> TryOnceAsync(StreamAttempt attempt)
    {
        HttpResponseMessage? response = null;
        bool isOpen = false;
        string url = _link.Urls.Pick();
        try
        {
            response = await DialAsync(url, attempt);
            if (await RefusalAsync(response, attempt.Token) is { } refusal)
            {
                _link.Urls.Unreachable(url);
                _link.Activity.Deactivate("dial", _kind.Name(), refusal);
                _evidence.OnAnswer();
                return Outcome.Refused;
            }

            isOpen = true;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException || IsTimeout(failure))
        {
            _link.Urls.Unreachable(url);
            _link.Activity.Deactivate("dial", _kind.Name(), FailedCall.Describe(failure, url));
            // Not while the other stream is open, because messages in transit on it would look like a sign of life. That stream detects the
            // end of the process itself.
            if (_evidence.OnFailure(url, failure, _link.Urls.All) && !_link.MayReceive)
                _context.Local.ReportGone(_link.MemberId);
            return Outcome.Unreachable;
        }
        finally
        {
            if (!isOpen)
                response?.Dispose();
        }

        using (response)
        {
            _link.IncomingOpened();
            _link.Activity.Activate();
            _evidence.OnConnected();
            Line(LogLevel.Info, "established TCP streaming connection with remote peer", null);
            string? problem;
            try
            {
                problem = attempt.CanBlock
                    ? await OwnThread.RunAsync("tenet peer reader", () => ReceiveHere(response, attempt))
                    : await ReceiveAsync(response, attempt);
            }
            finally
            {
                _link.IncomingEnded();
            }

            if (_isRetired && problem is null)
                return Outcome.Ended;
            Line(LogLevel.Warn, "lost TCP streaming connection with remote peer", problem ?? "EOF");
            if (problem is not null)
                _link.Activity.Deactivate("read", _kind.Name(), problem);
            return Outcome.Ended;
        }
    }

    private bool IsTimeout(Exception failure) => failure is OperationCanceledException && !_stopping.IsCancellationRequested;

    private async Task<HttpResponseMessage> DialAsync(string url, StreamAttempt attempt)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, $"{url}{_kind.Path()}/{_context.LocalHexId}");
        PeerHeaders.Introduce(request.Headers, _context.Local);
        request.Headers.TryAddWithoutValidation(PeerHeaders.To, _link.HexId);
        request.Options.Set(PeerConnections.OnOpened, attempt.Opened);
        return await _context.Streams.SendAsync(request, attempt.Token);
    }

    /// <summary>Null if the stream is open; otherwise the reason why the peer refused it.</summary>
    private async Task<string?> RefusalAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (!PeerVersion.TryParse(PeerHeaders.Find(response, PeerHeaders.ServerVersion), out Version version))
            return "unsupported stream type";
        if (OldestEtcd.IsOlder(version))
        {
            // An answer without these headers comes from something else, such as a load balancer.
            bool isPeer = PeerHeaders.Find(response, PeerHeaders.ServerVersion) is not null && PeerHeaders.Find(response, PeerHeaders.ClusterId) == HexId.Text(_context.Local.ClusterId);
            if (isPeer)
                _link.OnVersion(version);
            return isPeer ? "incompatible version" : "unsupported stream type";
        }

        if (IsFork(response))
            return PeerErrors.SenderForked.Message;
        switch (response.StatusCode)
        {
            case HttpStatusCode.OK:
                _link.OnVersion(version);
                _link.ConfirmsRenewals = PeerHeaders.Find(response, PeerHeaders.ConfirmsRenewals) == "true";
                _link.TakesBoundProposals = PeerHeaders.Find(response, PeerHeaders.TakesBoundProposals) == "true";
                return null;
            case HttpStatusCode.Gone:
                _context.Local.ReportRemoved();
                return "the member has been permanently removed from the cluster";
            case HttpStatusCode.NotFound:
                return $"peer {_link.HexId} failed to find local node {_context.LocalHexId}";
            case HttpStatusCode.PreconditionFailed:
                return await PeerAnswer.ProblemAsync(response, _context, _link.HexId, "", cancellation);
            default:
                return $"unhandled http status {(int)response.StatusCode}";
        }
    }

    /// <summary>A refusal without a history may come from a process that is not the peer. Other refusals than 412 keep their meaning.</summary>
    private bool IsFork(HttpResponseMessage response)
    {
        string? history = PeerHeaders.Find(response, PeerHeaders.History);
        bool isTold = response.StatusCode == HttpStatusCode.OK || (response.StatusCode == HttpStatusCode.PreconditionFailed && history is not null);
        return isTold && !_context.Local.Admit(_link.MemberId, History.Parse(history));
    }

    /// <summary>
    /// Receives on this thread, which also runs the turns that the messages cause (see <see cref="StreamSocket"/>). Heartbeats come
    /// on the message stream, so only the reader of appends may wait for a disk.
    /// </summary>
    private string? ReceiveHere(HttpResponseMessage response, StreamAttempt attempt)
    {
        using Errands.Scope errands = Errands.Accept(_kind == StreamKind.Append ? ErrandKinds.All : ErrandKinds.Consensus);
        return ReceiveAsync(response, attempt).GetAwaiter().GetResult();
    }

    /// <summary>Receives messages until the connection ends. If reads can block, everything runs on the calling thread.</summary>
    /// <returns>Null if the other side closed the connection; otherwise the failure.</returns>
    private async Task<string?> ReceiveAsync(HttpResponseMessage response, StreamAttempt attempt)
    {
        try
        {
            Stream body = await response.Content.ReadAsStreamAsync(attempt.Token);
            FrameSource source = new(attempt.CanBlock ? new BlockingReads(body) : body);
            attempt.Connected(source);
            FrameReader frames = _kind.Reader(source, _context.Local.MemberId, _link.MemberId);
            long counted = 0;
            while (await source.HasMoreAsync(attempt.Token))
            {
                if (_context.Local.IsFork(_link.MemberId))
                    return PeerErrors.SenderForked.Message;
                if (await frames.ReadAsync(attempt.Token) is { } message)
                    Deliver(message);
                _receivedBytes.Add(source.Taken - counted);
                counted = source.Taken;
            }

            return null;
        }
        catch (Exception failure) when (failure is FrameException or RaftWireException)
        {
            return failure.Message;
        }
        catch (IOException)
        {
            // The connection was closed abruptly, possibly by this side during a blocking read.
            _stopping.Token.ThrowIfCancellationRequested();
            return attempt.Token.IsCancellationRequested ? FailedCall.TimedOut : null;
        }
        catch (OperationCanceledException) when (!_stopping.IsCancellationRequested)
        {
            return FailedCall.TimedOut;
        }
    }

    private void Deliver(Message message)
    {
        if (_context.Local.Receive(message) is not { } refusal)
            return;
        _receivedFailures.Increment();
        long now = _context.Clock.GetTimestamp();
        if (now < _dropLineAt)
            return;
        _dropLineAt = now + _context.Clock.TimestampsOf(DropLineInterval);
        _context.Log.Warn(
            "dropped internal Raft message",
            new("message-type", message.Type.ToString()),
            new("local-member-id", _context.LocalHexId),
            new("from", HexId.Text(message.From)),
            new("error", refusal));
    }

    private void Line(LogLevel level, string text, string? error)
    {
        LogField type = new("stream-reader-type", _kind.Name());
        LogField local = new("local-member-id", _context.LocalHexId);
        LogField remote = new("remote-peer-id", _link.HexId);
        if (error is null)
            _context.Log.Write(level, null, text, [type, local, remote]);
        else
            _context.Log.Write(level, null, text, [type, local, remote, new("error", error)]);
    }
}
