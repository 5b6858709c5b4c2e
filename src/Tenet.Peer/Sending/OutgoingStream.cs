using System.IO.Pipelines;
using Tenet.Foundation;
using Tenet.Foundation.Metrics;
using Tenet.Peer.Framing;
using Tenet.Raft;

namespace Tenet.Peer.Sending;

/// <summary>
/// A connection that a peer has opened to receive messages (docs/spec/consensus.md, 4.4). Messages are put into a bounded queue, and a
/// thread of the connection writes them in batches. Sending never waits for the connection.
/// </summary>
internal sealed class OutgoingStream : IDisposable
{
    /// <summary>The maximum number of queued messages. Further ones are dropped.</summary>
    private const int QueuedMax = 4096;

    /// <summary>The maximum number of messages in a batch.</summary>
    private const int BatchMessagesMax = QueuedMax / 2;

    /// <summary>The maximum size of a batch in bytes, which limits the buffer.</summary>
    private const int BatchBytesMax = 128 * 1024;

    // Sent through the queue, so that a single loop writes everything.
    private static readonly Message LinkHeartbeat = new Heartbeat(0, 0, 0, 0, default);

    private readonly PeerContext _context;
    private readonly PeerLink _link;
    private readonly FrameWriter _frames;
    private readonly FrameBuffer _buffer = new();
    private readonly Counter _sentBytes;
    private readonly CancellationTokenSource _ended = new();
    private readonly Lock _ending = new();
    private readonly long _heartbeatTicks;
    private readonly long _timeoutTicks;
    private readonly MessageQueue _queue = new(QueuedMax);
    private long _heartbeatDue;
    private bool _disposed;

    // The start of the current write; 0 if there is none.
    private long _writingSince;

    public OutgoingStream(PeerContext context, PeerLink link, StreamKind kind)
    {
        _context = context;
        _link = link;
        Kind = kind;
        _frames = kind.Writer();
        _sentBytes = context.Metrics.SentBytes.With(link.HexId);
        // Three heartbeats within the read timeout of the other side.
        _heartbeatTicks = context.Clock.TimestampsOf(context.Options.ReadTimeout / 3);
        _timeoutTicks = context.Clock.TimestampsOf(context.Options.WriteTimeout);
        _heartbeatDue = context.Clock.GetTimestamp() + _heartbeatTicks;
    }

    /// <summary>The kind of the stream.</summary>
    public StreamKind Kind { get; }

    /// <summary>Queues a message; false if the queue is full or closed.</summary>
    public bool TrySend(Message message) => _queue.TryAdd(message);

    /// <summary>Writes messages until the connection ends or <see cref="Close"/> is called.</summary>
    /// <param name="body">The connection.</param>
    /// <param name="gone">Cancelled when the other side has closed the connection.</param>
    /// <returns>True if it ended without a failure; otherwise the connection must be aborted.</returns>
    public Task<bool> RunAsync(PipeWriter body, CancellationToken gone) => OwnThread.RunAsync("tenet peer writer", () => Run(body, gone));

    private bool Run(PipeWriter body, CancellationToken gone)
    {
        using CancellationTokenRegistration closed = gone.Register(static stream => ((OutgoingStream)stream!).End(), this);
        string? problem = null;
        try
        {
            while (_queue.WaitForMore())
                WriteBatches(body);
            _ended.Token.ThrowIfCancellationRequested();
        }
        catch (OperationCanceledException)
        {
            problem = gone.IsCancellationRequested ? "the connection was closed" : "i/o timeout";
        }
        catch (Exception failure) when (failure is IOException or InvalidOperationException)
        {
            problem = failure.Message;
        }

        // The end of a connection that was replaced is not worth a log line.
        if (_link.Detach(this) && problem is not null)
            _link.Lost(this, problem);
        // Queued messages are lost with the connection. Raft must learn that, or it would wait for their answers.
        if (_queue.TryTake(out _))
            _context.Local.ReportUnreachable(_link.MemberId);
        return problem is null;
    }

    /// <summary>Closes the queue because the connection was replaced or the peer was removed. It accepts no more messages.</summary>
    public void Close() => _queue.Close();

    /// <summary>Called several times a second. Sends heartbeats, and detects a peer that does not read.</summary>
    public void Watch(long now)
    {
        long since = Volatile.Read(ref _writingSince);
        if (since != 0 && now - since >= _timeoutTicks)
            End();
        if (now < _heartbeatDue)
            return;
        _heartbeatDue = now + _heartbeatTicks;
        _queue.TryAdd(LinkHeartbeat);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_ending)
            _disposed = true;
        _ended.Dispose();
    }

    private void End()
    {
        lock (_ending)
        {
            if (!_disposed)
                _ended.Cancel();
        }

        Close();
    }

    private void WriteBatches(PipeWriter body)
    {
        while (Fill())
        {
            Volatile.Write(ref _writingSince, _context.Clock.GetTimestamp());
            FlushResult result = OwnThread.Wait(body.WriteAsync(_buffer.Written, _ended.Token));
            Volatile.Write(ref _writingSince, 0);
            if (result.IsCompleted || result.IsCanceled)
                throw new IOException("the connection was closed");
            _sentBytes.Add(_buffer.Length);
        }
    }

    /// <summary>Fills the buffer with the next messages; false if there are none.</summary>
    private bool Fill()
    {
        _buffer.Clear();
        for (int i = 0; i < BatchMessagesMax && _buffer.Length < BatchBytesMax && _queue.TryTake(out Message? message); i++)
        {
            if (ReferenceEquals(message, LinkHeartbeat))
                _frames.WriteHeartbeat(_buffer);
            else
                _frames.Write(message, _buffer);
        }

        return _buffer.Length > 0;
    }
}
