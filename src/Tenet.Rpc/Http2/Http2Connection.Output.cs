using System.Buffers;
using System.Buffers.Binary;

namespace Tenet.Rpc.Http2;

/// <summary>
/// Sends frames to the caller. Short responses are collected in one buffer as they are produced. Longer ones are queued at their streams and sent
/// round-robin, one frame at a time, so that a short response never waits behind a long one for more than one write. The lock guards all state here.
/// </summary>
internal sealed partial class Http2Connection
{
    /// <summary>The number of bytes of long responses that are sent in one write.</summary>
    private const int WriteBytes = 64 * 1024;

    /// <summary>The number of unsent bytes above which the server stops reading from the connection.</summary>
    private const int CrowdedBytes = 1024 * 1024;

    private const int OutputBytesMin = 4 * 1024;

    private readonly HeaderEncoder _encoder = new();
    private readonly Queue<Http2Stream> _ready = new();
    private byte[] _output = [];
    private byte[] _sent = [];
    private int _outputLength;
    private int _peerWindow = ushort.MaxValue;
    private long _sendWindow = ushort.MaxValue;
    private bool _isSending;
    private bool _isHeld;

    /// <summary>True if the last GOAWAY was queued.</summary>
    private bool _goAwayQueued;

    /// <summary>True if it was sent.</summary>
    private bool _goAwaySent;

    private TaskCompletionSource? _outputTaken;

    private bool IsCrowded
    {
        get
        {
            lock (_lock)
                return IsFull;
        }
    }

    private bool IsFull => !_isBroken && (_outputLength > CrowdedBytes || _running - _streams.Count > AbandonedMax);

    void IThreadPoolWorkItem.Execute() => SendAll(isReader: false);

    /// <summary>Sends the headers, data and trailers of a response; each is optional. Data that does not fit into the windows is queued.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="fields">The headers that follow the HTTP status 200; null if they were sent before.</param>
    /// <param name="data">The data.</param>
    /// <param name="last">The trailers, which end the response; null if more follows.</param>
    public void Send(Http2Stream stream, ResponseField[]? fields, ReadOnlySpan<byte> data, ResponseField[]? last)
    {
        _options.Pings?.Answered();
        lock (_lock)
        {
            if (stream.IsGone || _goAwayQueued)
                return;
            if (fields is not null)
                PutHeaders(stream.Id, isOk: true, fields, isLast: false);
            if (data.Length > 0)
            {
                if (stream.Waiting is null && _outputLength < CrowdedBytes / 2 && data.Length <= Math.Min(Frame.LengthMax, Math.Min(_sendWindow, stream.SendWindow)))
                {
                    data.CopyTo(PutFrame(new Frame(data.Length, FrameType.Data, 0, stream.Id)));
                    Charge(stream, data.Length);
                }
                else
                {
                    (stream.Waiting ??= new PooledPieces()).Write(data);
                    AnswersWait(data.Length);
                    Enqueue(stream);
                }
            }

            if (last is not null)
                Finish(stream, last);
            Schedule();
        }
    }

    /// <summary>Same as the other overload, for long data. Takes ownership of the data.</summary>
    public void Send(Http2Stream stream, ResponseField[]? fields, PooledPieces data, ResponseField[]? last)
    {
        _options.Pings?.Answered();
        lock (_lock)
        {
            if (stream.IsGone || _goAwayQueued)
            {
                data.Clear();
                return;
            }

            if (fields is not null)
                PutHeaders(stream.Id, isOk: true, fields, isLast: false);
            AnswersWait(data.Length);
            if (stream.Waiting is null)
                stream.Waiting = data;
            else
                stream.Waiting.TakeOver(data);
            Enqueue(stream);
            if (last is not null)
                Finish(stream, last);
            Schedule();
        }
    }

    /// <summary>Sends a header block without data.</summary>
    public void SendFields(Http2Stream stream, ResponseField[] fields, bool isOk, bool isLast)
    {
        _options.Pings?.Answered();
        lock (_lock)
        {
            if (stream.IsGone || _goAwayQueued)
                return;
            PutHeaders(stream.Id, isOk, fields, isLast);
            if (isLast)
                End(stream);
            Schedule();
        }
    }

    /// <summary>Resets a stream with an error code and abandons its request.</summary>
    public void ResetStream(int id, Http2Error error)
    {
        Http2Stream? stream;
        lock (_lock)
        {
            _streams.Remove(id, out stream);
            PutReset(id, error);
            Schedule();
        }

        stream?.Abandon();
    }

    /// <summary>Lets the caller send more on a stream. Holds the lock.</summary>
    public void WidenForCaller(int stream, int more)
    {
        PutWindowUpdate(stream, more);
        Schedule();
    }

    /// <summary>Sends the server's initial SETTINGS frame and widens the connection's window.</summary>
    private void SendSettings()
    {
        lock (_lock)
        {
            bool isBounded = _options.StreamsMax < uint.MaxValue;
            Span<byte> settings = PutFrame(new Frame(isBounded ? 6 : 0, FrameType.Settings, 0, 0));
            if (isBounded)
            {
                BinaryPrimitives.WriteUInt16BigEndian(settings, 3);
                BinaryPrimitives.WriteUInt32BigEndian(settings[2..], _options.StreamsMax);
            }

            PutWindowUpdate(0, WindowBytes - _window);
            _window = WindowBytes;
            Schedule();
        }
    }

    private void Apply(int setting, uint value)
    {
        switch (setting)
        {
            case 1:
                _encoder.Resize(value);
                break;
            case 2 when value > 1:
                throw Broken("ENABLE_PUSH is neither 0 nor 1");
            case 4:
                if (value > int.MaxValue)
                    throw new Http2Exception(Http2Error.FlowControl, "INITIAL_WINDOW_SIZE is too large");
                foreach (Http2Stream stream in _streams.Values)
                {
                    if (!Widen(stream, (int)value - _peerWindow))
                        throw new Http2Exception(Http2Error.FlowControl, "a window becomes too large");
                }

                _peerWindow = (int)value;
                break;
            case 5:
                if (value is < Frame.LengthMax or > 0xffffff)
                    throw Broken("MAX_FRAME_SIZE is out of range");
                break;
        }
    }

    private void WidenWindow(int more)
    {
        _sendWindow += more;
        if (_sendWindow > int.MaxValue)
            throw new Http2Exception(Http2Error.FlowControl, "the connection's window becomes too large");
        if (_ready.Count > 0)
            Schedule();
    }

    private bool Widen(Http2Stream stream, int more)
    {
        stream.SendWindow += more;
        if (stream.SendWindow > int.MaxValue)
            return false;
        if (stream.Waiting is not null && stream.SendWindow > 0)
        {
            Enqueue(stream);
            Schedule();
        }

        return true;
    }

    private void Charge(Http2Stream stream, int bytes)
    {
        _idleFrames.Reset();
        _sendWindow -= bytes;
        stream.SendWindow -= bytes;
    }

    private void Enqueue(Http2Stream stream)
    {
        if (stream.IsReady)
            return;
        stream.IsReady = true;
        _ready.Enqueue(stream);
    }

    private void Finish(Http2Stream stream, ResponseField[] last)
    {
        if (stream.Waiting is not null)
        {
            stream.Last = last;
            return;
        }

        if (last.Length > 0)
            PutHeaders(stream.Id, isOk: false, last, isLast: true);
        else
            PutFrame(new Frame(0, FrameType.Data, Frame.EndStream, stream.Id));
        End(stream);
    }

    /// <summary>Ends a stream whose response is complete. Request data that has not arrived yet is not needed.</summary>
    private void End(Http2Stream stream)
    {
        if (!stream.HasAllData)
            PutReset(stream.Id, Http2Error.None);
        _streams.Remove(stream.Id);
        stream.End();
        PartIfDone();
    }

    /// <summary>Ends the connection after a GOAWAY when no request is open.</summary>
    private void PartIfDone()
    {
        if (!_leaveHeard || _streams.Count > 0 || _goAwayQueued)
            return;
        PutGoAway(_lastStream, Http2Error.None, "");
        _goAwayQueued = true;
        Schedule();
    }

    private void PutHeaders(int stream, bool isOk, ResponseField[] fields, bool isLast)
    {
        byte end = isLast ? Frame.EndStream : (byte)0;
        int most = HeaderEncoder.SizeMax(fields);
        if (most <= Frame.LengthMax)
        {
            Reserve(Frame.HeadBytes + most);
            int length = _encoder.Write(isOk, fields, _output.AsSpan(_outputLength + Frame.HeadBytes));
            new Frame(length, FrameType.Headers, (byte)(Frame.EndHeaders | end), stream).Write(_output.AsSpan(_outputLength));
            _outputLength += Frame.HeadBytes + length;
            return;
        }

        byte[] block = new byte[most];
        ReadOnlySpan<byte> rest = block.AsSpan(0, _encoder.Write(isOk, fields, block));
        for (FrameType type = FrameType.Headers; rest.Length > 0; type = FrameType.Continuation, end = 0)
        {
            int count = Math.Min(rest.Length, Frame.LengthMax);
            rest[..count].CopyTo(PutFrame(new Frame(count, type, (byte)(end | (count == rest.Length ? Frame.EndHeaders : 0)), stream)));
            rest = rest[count..];
        }
    }

    /// <summary>Adds a frame to the output, and returns the space for its payload.</summary>
    private Span<byte> PutFrame(in Frame frame)
    {
        Reserve(Frame.HeadBytes + frame.Length);
        frame.Write(_output.AsSpan(_outputLength));
        Span<byte> payload = _output.AsSpan(_outputLength + Frame.HeadBytes, frame.Length);
        _outputLength += Frame.HeadBytes + frame.Length;
        return payload;
    }

    private void PutReset(int stream, Http2Error error) =>
        BinaryPrimitives.WriteInt32BigEndian(PutFrame(new Frame(4, FrameType.ResetStream, 0, stream)), (int)error);

    private void PutWindowUpdate(int stream, int more) =>
        BinaryPrimitives.WriteInt32BigEndian(PutFrame(new Frame(4, FrameType.WindowUpdate, 0, stream)), more);

    private void PutPing() => PutFrame(new Frame(8, FrameType.Ping, 0, 0)).Clear();

    private void PutGoAway(int lastStream, Http2Error error, string reason)
    {
        Span<byte> payload = PutFrame(new Frame(8 + reason.Length, FrameType.GoAway, 0, 0));
        BinaryPrimitives.WriteInt32BigEndian(payload, lastStream);
        BinaryPrimitives.WriteInt32BigEndian(payload[4..], (int)error);
        System.Text.Encoding.ASCII.GetBytes(reason, payload[8..]);
    }

    private void Reserve(int bytes)
    {
        if (_output.Length - _outputLength >= bytes)
            return;
        byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(OutputBytesMin, Math.Max(_output.Length * 2, _outputLength + bytes)));
        _output.AsSpan(0, _outputLength).CopyTo(larger);
        if (_output.Length > 0)
            ArrayPool<byte>.Shared.Return(_output);
        _output = larger;
    }

    /// <summary>Holds responses back while the frames of one read are processed.</summary>
    private void HoldOutput() => Volatile.Write(ref _isHeld, true);

    private void ReleaseOutput()
    {
        lock (_lock)
        {
            _isHeld = false;
            if (_isSending || (_outputLength == 0 && _ready.Count == 0))
                return;
            _isSending = true;
        }

        SendAll(isReader: true);
    }

    /// <summary>Schedules sending on the thread pool. Responses that are produced in the meantime go into the same write.</summary>
    private void Schedule()
    {
        if (_isSending || _isHeld)
            return;
        _isSending = true;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <param name="isReader">
    /// True on the thread that reads the connection. It leaves long responses to another thread, because otherwise it would read nothing for as long
    /// as a fast caller keeps accepting data.
    /// </param>
    private void SendAll(bool isReader)
    {
        try
        {
            while (TryTakeOutput(out ReadOnlyMemory<byte> bytes))
            {
                ValueTask sending = _transport.WriteAsync(bytes);
                if (!sending.IsCompletedSuccessfully)
                {
                    _ = SendRestAsync(sending);
                    return;
                }

                sending.GetAwaiter().GetResult();
                if (isReader && _ready.Count > 0)
                {
                    ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                    return;
                }
            }
        }
        catch (Exception)
        {
            // The caller has disconnected, or memory has run out. In either case only this connection has to end.
            Abort();
        }
    }

    private async Task SendRestAsync(ValueTask sending)
    {
        try
        {
            await sending;
            while (TryTakeOutput(out ReadOnlyMemory<byte> bytes))
                await _transport.WriteAsync(bytes);
        }
        catch (Exception)
        {
            Abort();
        }
    }

    /// <summary>Gets the next bytes to send. If there are none, it returns false and marks the connection as not sending.</summary>
    private bool TryTakeOutput(out ReadOnlyMemory<byte> bytes)
    {
        TaskCompletionSource? taken = null;
        lock (_lock)
        {
            if (_sent.Length > 0)
                ArrayPool<byte>.Shared.Return(_sent);
            _sent = [];
            if (!_closed && !_goAwayQueued)
                FillOutput();
            if (!IsFull)
                (taken, _outputTaken) = (_outputTaken, null);
            (_sent, _output) = (_output, []);
            bytes = _sent.AsMemory(0, _outputLength);
            _outputLength = 0;
            if (bytes.Length == 0 || _goAwaySent)
            {
                _isSending = false;
                ReturnOutput();
                bytes = default;
            }

            _goAwaySent = _goAwayQueued;
        }

        taken?.TrySetResult();
        return bytes.Length > 0;
    }

    /// <summary>Adds frames of long answers, one of each stream in turn.</summary>
    private void FillOutput()
    {
        while (_outputLength < WriteBytes && _sendWindow > 0 && _ready.TryDequeue(out Http2Stream? stream))
        {
            stream.IsReady = false;
            // The stream may have ended, and its object may serve another request by now.
            if (stream.Waiting is not { } waiting)
                continue;
            int count = (int)Math.Min(Math.Min(waiting.Length, Frame.LengthMax), Math.Min(_sendWindow, stream.SendWindow));
            if (count <= 0)
                continue;
            waiting.Take(PutFrame(new Frame(count, FrameType.Data, 0, stream.Id)));
            Charge(stream, count);
            AnswersWait(-count);
            _options.Pings?.Answered();
            stream.SignalWriter();
            if (waiting.Length > 0)
            {
                Enqueue(stream);
                continue;
            }

            stream.Waiting = null;
            if (stream.Last is { } last)
                Finish(stream, last);
        }
    }

    private void ReturnOutput()
    {
        if (_isSending)
            return;
        if (_output.Length > 0)
            ArrayPool<byte>.Shared.Return(_output);
        if (_sent.Length > 0)
            ArrayPool<byte>.Shared.Return(_sent);
        (_output, _sent, _outputLength) = ([], [], 0);
    }

    /// <summary>Stops reading from a caller that does not read its answers.</summary>
    private Task WaitForOutputAsync()
    {
        lock (_lock)
        {
            if (!IsFull)
                return Task.CompletedTask;
            _outputTaken ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _outputTaken.Task;
        }
    }
}
