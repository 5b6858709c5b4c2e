using Tenet.Foundation;
using Tenet.Foundation.Threads;

namespace Tenet.Rpc.Http2;

/// <summary>Writes a connection's output, one write at a time. Frames that are added meanwhile go into the next write. The connection's lock guards it.</summary>
internal sealed class SocketWriter(Http2Connection connection, Stream transport) : IThreadPoolWorkItem, IErrand
{
    /// <summary>The number of unsent bytes above which the server stops reading from the connection.</summary>
    public const int CrowdedBytes = 1024 * 1024;

    /// <summary>The number of running handlers of reset streams above which it does the same (RFC 9113, 10.5).</summary>
    private const int AbandonedMax = 1024;

    /// <summary>Writes in a row after which other connections get the thread.</summary>
    private const int WritesMax = 8;

    private byte[] _sending = [];
    private TaskCompletionSource? _relieved;
    private bool _isSending;
    private bool _isHeld;
    private bool _isClosed;
    private bool _isBroken;
    private bool _hasSentLast;

    /// <summary>
    /// Both reasons end without another frame being read: the caller reads its socket, and handlers end when they are cancelled. A closed window is
    /// never a reason, because only reading can open it.
    /// </summary>
    private bool IsCrowded => !_isBroken && (connection.Output.Length > CrowdedBytes || connection.Streams.AbandonedCount > AbandonedMax);

    /// <summary>Schedules a write, as an errand of this thread or on the thread pool. Holds the lock.</summary>
    public void Schedule()
    {
        if (_isSending || _isHeld)
            return;
        _isSending = true;
        if (!Errands.TryAdd(this, ErrandKinds.Answers))
            HandOver();
    }

    public void HandOver() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IErrand.Run() => SendAll(isBorrowed: true);

    /// <summary>Makes this thread the writer if there is none. It must then call <see cref="SendClaimed"/>.</summary>
    public bool TryClaim()
    {
        lock (connection.Sync)
        {
            if (_isSending || _isHeld)
                return false;
            _isSending = true;
            return true;
        }
    }

    /// <summary>Writes what the socket takes at once, and leaves the rest to the pool.</summary>
    public void SendClaimed() => SendAll(isBorrowed: false);

    /// <summary>Holds the output back until <see cref="Release"/>.</summary>
    public void Hold() => Volatile.Write(ref _isHeld, true);

    /// <summary>Sends what was held back, on the thread that reads the connection.</summary>
    public void Release()
    {
        lock (connection.Sync)
        {
            _isHeld = false;
            if (_isSending || (connection.Output.Length == 0 && !connection.Responses.HasReady))
                return;
            _isSending = true;
        }

        SendAll(isBorrowed: true);
    }

    /// <summary>Gets a task for the reading thread to wait for; null if it may go on.</summary>
    public Task? WaitWhileCrowded()
    {
        lock (connection.Sync)
            return IsCrowded ? (_relieved ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task : null;
    }

    /// <summary>Lets the reading thread go on if it may. Holds the lock.</summary>
    public void CheckRelieved()
    {
        if (_relieved is null || IsCrowded)
            return;
        _relieved.TrySetResult();
        _relieved = null;
    }

    /// <summary>The transport is aborted, so the reading thread must not wait.</summary>
    public void Break()
    {
        lock (connection.Sync)
        {
            _isBroken = true;
            CheckRelieved();
        }
    }

    /// <summary>No more data of streams is sent.</summary>
    public void Close()
    {
        lock (connection.Sync)
        {
            _isClosed = true;
            if (!_isSending)
                connection.Output.Return(connection.Output.Take().Array!);
        }
    }

    void IThreadPoolWorkItem.Execute() => SendAll(isBorrowed: false);

    /// <param name="isBorrowed">
    /// True on a thread that has other work, such as to read the connection. It leaves long responses to the pool, because otherwise it would be kept for
    /// as long as a fast caller accepts data.
    /// </param>
    private void SendAll(bool isBorrowed)
    {
        try
        {
            for (int writes = 1; TryTake(out ReadOnlyMemory<byte> bytes); writes++)
            {
                ValueTask sending = transport.WriteAsync(bytes);
                if (!sending.IsCompletedSuccessfully)
                {
                    _ = FinishAsync(sending);
                    return;
                }

                sending.GetAwaiter().GetResult();
                if (writes == WritesMax || (isBorrowed && connection.Responses.HasReady))
                {
                    HandOver();
                    return;
                }
            }
        }
        catch (Exception)
        {
            // The caller has disconnected, or memory has run out. In either case only this connection has to end.
            connection.Abort();
        }
    }

    private async Task FinishAsync(ValueTask sending)
    {
        try
        {
            connection.Account.Own.Stall();
            await sending;
            connection.Account.Own.Resume();
            HandOver();
        }
        catch (Exception)
        {
            connection.Abort();
        }
    }

    /// <summary>Gets the next bytes to send. If there are none, it returns false, and the next frame needs <see cref="Schedule"/>.</summary>
    private bool TryTake(out ReadOnlyMemory<byte> bytes)
    {
        lock (connection.Sync)
        {
            Invariant.That(_isSending, $"two threads write to one connection");
            connection.Output.Return(_sending);
            if (!_isClosed && !connection.Shutdown.IsOver)
                connection.Responses.FillOutput();
            ArraySegment<byte> frames = connection.Output.Take();
            (_sending, bytes) = (frames.Array!, frames);
            if (frames.Count == 0 || _hasSentLast)
            {
                connection.Output.Return(_sending);
                (_sending, bytes, _isSending) = ([], default, false);
            }

            _hasSentLast = connection.Shutdown.IsOver;
            CheckRelieved();
            return bytes.Length > 0;
        }
    }
}
