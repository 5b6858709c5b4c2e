using System.Buffers;
using System.Buffers.Binary;

namespace Tenet.Rpc.Http2;

/// <summary>
/// What a caller is sent. Short answers are put together in one buffer as they are made. What is longer waits at its stream and goes out a
/// frame at a time, each stream in turn, so that a short answer never waits behind a long one for more than one write. Everything here
/// holds the lock.
/// </summary>
internal sealed partial class Http2Connection
{
    /// <summary>How much of long answers goes out in one write.</summary>
    private const int WriteBytes = 64 * 1024;

    /// <summary>How much may wait for a caller that does not read, before it is not read either.</summary>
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

    /// <summary>Sends fields, data and last fields of an answer, as far as they are given. What does not fit into the windows waits.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="fields">The first fields, behind the HTTP status 200; null if they have gone out before.</param>
    /// <param name="data">The data.</param>
    /// <param name="last">The last fields, which end the answer; null if more follows.</param>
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

    /// <summary>The same with long data, which is taken over.</summary>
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

    /// <summary>An answer that consists of fields only.</summary>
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

    /// <summary>Ends a stream against the rules, or because of them.</summary>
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

    /// <summary>The server's first words.</summary>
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
        _idleFrames = 0;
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

    /// <summary>The answer is complete. Whatever the caller still wants to say is not needed.</summary>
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

    /// <summary>Puts a frame into the output, and returns the place for what follows its head.</summary>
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

    /// <summary>While the frames of one read are taken, answers are only gathered.</summary>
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

    /// <summary>Something is there to be sent. Answers that are made meanwhile go with it.</summary>
    private void Schedule()
    {
        if (_isSending || _isHeld)
            return;
        _isSending = true;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <param name="isReader">Whether the thread reads the connection: it leaves long answers to another, as a caller that takes them
    /// quickly would not be heard meanwhile.</param>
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
            // The caller has gone, or there is no memory for it: in any case this connection is the only one that has to end.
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

    /// <summary>The next bytes to be sent; false if there are none, and then nobody sends.</summary>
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
            // It may have ended, and be another request's by now.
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
