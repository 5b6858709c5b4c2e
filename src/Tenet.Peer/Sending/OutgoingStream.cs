using System.IO.Pipelines;
using Tenet.Foundation;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Net;
using Tenet.Peer.Framing;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Peer.Sending;

/// <summary>
/// A connection that a peer has opened to receive messages (docs/spec/consensus.md, 4.4). Messages are put into a bounded queue. The
/// sender writes a small batch itself, and a thread of the connection writes the rest. Sending never waits for the connection.
/// </summary>
internal sealed class OutgoingStream : IDisposable
{
    /// <summary>The maximum number of queued messages. Further ones are dropped.</summary>
    private const int QueuedMax = 4096;

    /// <summary>The maximum number of messages in a batch.</summary>
    private const int BatchMessagesMax = QueuedMax / 2;

    /// <summary>The maximum size of a batch in bytes, which limits the buffer.</summary>
    private const int BatchBytesMax = 128 * 1024;

    /// <summary>The bytes of entries that a sender encodes and encrypts itself. It runs the consensus loop, whose turns must stay short.</summary>
    private const int SenderBytesMax = 64 * 1024;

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

    /// <summary>Held by the thread that writes, and guards the frames, the buffer and the next two fields. Senders never wait for it.</summary>
    private readonly Lock _writing = new();

    /// <summary>The connection; null before and after the time in which it may be written.</summary>
    private PipeWriter? _body;

    /// <summary>A sender's write that has failed or has to wait. The connection's thread sees to it.</summary>
    private Task<FlushResult>? _unfinished;

    private long _unflushedBytes;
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

    /// <summary>Queues a message until <see cref="Flush"/>; false if the queue is full or closed.</summary>
    public bool TrySend(Message message)
    {
        Interlocked.Add(ref _unflushedBytes, ConsensusInbox.BytesOf(message));
        return _queue.TryAdd(message);
    }

    /// <summary>Has the queued messages written.</summary>
    public void Flush()
    {
        bool isSmall = Interlocked.Exchange(ref _unflushedBytes, 0) <= SenderBytesMax;
        if (_queue.NeedsSender && !(isSmall && TryWriteHere()))
            _queue.Wake();
    }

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
            do
                WriteBatches(body);
            while (_queue.WaitForMore());
            _ended.Token.ThrowIfCancellationRequested();
        }
        catch (OperationCanceledException)
        {
            problem = gone.IsCancellationRequested ? "the connection was closed" : FailedCall.TimedOut;
        }
        catch (Exception failure) when (failure is IOException or InvalidOperationException)
        {
            problem = failure.Message;
        }
        finally
        {
            // The server reuses the writer when the request has ended. A write that still waits makes it abort the connection instead.
            lock (_writing)
            {
                _body = null;
                problem ??= _unfinished is null ? null : "the connection was closed";
            }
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
        _queue.Wake();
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

    /// <returns>False if something is left for the connection's thread.</returns>
    private bool TryWriteHere()
    {
        if (!_writing.TryEnter())
            return false;
        try
        {
            if (_body is null || _unfinished is not null)
                return false;
            if (!Fill())
                return true;
            ValueTask<FlushResult> write = BeginWrite(_body);
            if (!write.IsCompletedSuccessfully)
            {
                _unfinished = write.AsTask();
                return false;
            }

            EndWrite(write.Result);
            return !_queue.NeedsSender;
        }
        catch (Exception failure) when (failure is IOException or InvalidOperationException or OperationCanceledException)
        {
            _unfinished = Task.FromException<FlushResult>(failure);
            return false;
        }
        finally
        {
            _writing.Exit();
        }
    }

    private void WriteBatches(PipeWriter body)
    {
        lock (_writing)
        {
            _body = null;
            if (_unfinished is { } write)
                EndWrite(write.GetAwaiter().GetResult());
            _unfinished = null;
            while (Fill())
                EndWrite(OwnThread.Wait(BeginWrite(body)));

            // Not after a failure: the frames that follow would continue some that were lost.
            _body = body;
        }
    }

    private ValueTask<FlushResult> BeginWrite(PipeWriter body)
    {
        Volatile.Write(ref _writingSince, _context.Clock.GetTimestamp());
        return body.WriteAsync(_buffer.Written, _ended.Token);
    }

    private void EndWrite(FlushResult result)
    {
        Volatile.Write(ref _writingSince, 0);
        if (result.IsCompleted || result.IsCanceled)
            throw new IOException("the connection was closed");
        _sentBytes.Add(_buffer.Length);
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
