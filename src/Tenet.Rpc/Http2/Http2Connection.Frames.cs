using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;

namespace Tenet.Rpc.Http2;

/// <summary>Processes the frames that a caller sends.</summary>
internal sealed partial class Http2Connection
{
    /// <summary>The receive window of the connection. It is replenished as soon as data arrives, because each stream has its own limit.</summary>
    private const int WindowBytes = 1024 * 1024;

    /// <summary>The maximum length of a header block. No header list within the size limit needs more.</summary>
    private const int BlockBytesMax = HeaderDecoder.ListBytesMax + 64 * 1024;

    private readonly HeaderDecoder _decoder = new();
    private readonly List<HeaderField> _fields = [];
    private ArrayBufferWriter<byte>? _block;
    private long _blockBegun;
    private RequestHead? _lastHead;
    private byte[] _lastBlock = [];
    private int _lastBlockLength;
    private int _lastVersion;
    private Frame _openHeaders;

    /// <summary>
    /// Requests that the current read has opened. They start after all its frames, because their data may follow in the same read. Most are complete
    /// by then and need no buffer of their own.
    /// </summary>
    private readonly List<Http2Stream> _opened = [];

    private int _lastStream;
    private int _window = ushort.MaxValue;
    private readonly IdleFrames _idleFrames = new();
    private bool _begun;
    private bool _hasSettings;
    private bool _leaveHeard;

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>Processes all complete frames in the receive buffer.</summary>
    /// <returns>How many bytes the next one needs.</returns>
    private int TakeFrames()
    {
        _sliceEnd = Stopwatch.GetTimestamp() + s_sliceTicks;
        HoldOutput();
        try
        {
            if (!_begun)
            {
                ReadOnlySpan<byte> first = _input.Unused;
                if (first.Length < Preface.Length)
                    return Preface.Length;
                if (!first.StartsWith(Preface))
                    throw Broken("the connection does not begin with HTTP/2's preface");
                _begun = true;
                _input.Use(Preface.Length);
            }

            int wanted;
            while ((wanted = TakeFrame()) == 0)
            {
                // TakeFrame does the work.
            }

            BeginOpened();
            return wanted;
        }
        finally
        {
            ReleaseOutput();
        }
    }

    /// <summary>Processes the next frame. Does nothing if it is incomplete.</summary>
    /// <returns>The number of bytes that it needs, or 0 if it was processed.</returns>
    private int TakeFrame()
    {
        ArraySegment<byte> bytes = _input.Unused;
        if (bytes.Count < Frame.HeadBytes)
            return Frame.HeadBytes;
        var frame = Frame.Read(bytes);
        if (frame.Length > Frame.LengthMax)
            throw new Http2Exception(Http2Error.FrameSize, "a frame is longer than allowed");
        int length = Frame.HeadBytes + frame.Length;
        if (bytes.Count < length)
            return length;
        Take(frame, bytes.Slice(Frame.HeadBytes, frame.Length));
        _input.Use(length);
        return 0;
    }

    private void Take(in Frame frame, ArraySegment<byte> payload)
    {
        if (_openHeaders.Stream != 0 && (frame.Type != FrameType.Continuation || frame.Stream != _openHeaders.Stream))
            throw Broken("a header block is interrupted");
        if (!_hasSettings && frame.Type != FrameType.Settings)
            throw Broken("the first frame is not SETTINGS");
        switch (frame.Type)
        {
            case FrameType.Data:
                TakeData(frame, payload);
                break;
            case FrameType.Headers:
                TakeHeaders(frame, payload);
                break;
            case FrameType.Continuation:
                TakeContinuation(frame, payload);
                break;
            case FrameType.Settings:
                TakeSettings(frame, payload);
                break;
            case FrameType.Ping:
                TakePing(frame, payload);
                break;
            case FrameType.WindowUpdate:
                TakeWindowUpdate(frame, payload);
                break;
            case FrameType.ResetStream:
                TakeReset(frame, payload);
                break;
            case FrameType.Priority:
                CheckIdle();
                if (frame.Stream == 0)
                    throw Broken("PRIORITY of no stream");
                if (payload.Count != 5)
                    ResetStream(frame.Stream, Http2Error.FrameSize);
                break;
            case FrameType.GoAway:
                CheckIdle();
                if (frame.Stream != 0)
                    throw Broken("GOAWAY of a stream");
                if (payload.Count < 8)
                    throw new Http2Exception(Http2Error.FrameSize, "GOAWAY of a wrong length");
                break;
            case FrameType.PushPromise:
                throw Broken("a client promises to push");
            default:
                // A frame of an unsupported extension.
                CheckIdle();
                break;
        }
    }

    private void TakeData(in Frame frame, ArraySegment<byte> payload)
    {
        if (frame.Stream == 0)
            throw Broken("DATA of no stream");
        _window -= payload.Count;
        if (_window < 0)
            throw new Http2Exception(Http2Error.FlowControl, "more data than the connection's window");
        if (_window < WindowBytes / 2)
        {
            lock (_lock)
                PutWindowUpdate(0, WindowBytes - _window);
            _window = WindowBytes;
        }

        int charged = payload.Count;
        payload = WithoutPadding(frame, payload);
        if (payload.Count == 0 && !frame.Has(Frame.EndStream))
            CheckIdle();
        else
            _idleFrames.Reset();
        Http2Stream? stream;
        DataOutcome outcome = DataOutcome.Taken;
        lock (_lock)
        {
            if (_streams.TryGetValue(frame.Stream, out stream))
                outcome = stream.TakeData(payload, charged, frame.Has(Frame.EndStream));
        }

        if (stream is not null)
            GoOn(stream, outcome);
        else if (frame.Stream > _lastStream)
            throw Broken("DATA of a stream that was not opened");
    }

    private void TakeHeaders(in Frame frame, ArraySegment<byte> payload)
    {
        if (frame.Stream == 0 || (frame.Stream & 1) == 0)
            throw Broken("HEADERS of a stream that a client cannot open");
        ReadOnlySpan<byte> block = WithoutPadding(frame, payload);
        if (frame.Has(Frame.WithPriority))
            block = block.Length >= 5 ? block[5..] : throw new Http2Exception(Http2Error.FrameSize, "HEADERS end within their priority");
        if (frame.Has(Frame.EndHeaders))
        {
            Begin(frame, block);
            return;
        }

        _openHeaders = frame;
        _blockBegun = Stopwatch.GetTimestamp();
        _block = new ArrayBufferWriter<byte>();
        _block.Write(block);
    }

    private void TakeContinuation(in Frame frame, ArraySegment<byte> payload)
    {
        if (_block is null)
            throw Broken("CONTINUATION without a header block");
        if (payload.Count == 0 && !frame.Has(Frame.EndHeaders))
            CheckIdle();
        if (_block.WrittenCount + payload.Count > BlockBytesMax)
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "a header block is too long");
        _block.Write(payload.AsSpan());
        if (!frame.Has(Frame.EndHeaders))
            return;
        Frame opened = _openHeaders;
        ReadOnlySpan<byte> block = _block.WrittenSpan;
        (_openHeaders, _block) = (default, null);
        Begin(opened, block);
    }

    /// <summary>Handles a complete header block: the headers of a new request, or the trailers of an open one.</summary>
    private void Begin(in Frame frame, ReadOnlySpan<byte> block)
    {
        RequestHead head = Decode(block);
        bool isTooLong = _decoder.IsTooLong;
        if (frame.Stream <= _lastStream)
        {
            TakeTrailers(frame, head);
            return;
        }

        bool isRefused = isTooLong || head.IsMalformed;
        Http2Stream? stream = null;
        lock (_lock)
        {
            // The caller learns that this request is not processed, and tries another server.
            if (_goAwayQueued)
                return;
            _lastStream = frame.Stream;
            if (!isRefused && _streams.Count < _options.StreamsMax)
            {
                if (!_unused.TryPop(out stream))
                    stream = new Http2Stream(this, _lock);
                stream.Open(frame.Stream, head, _peerWindow, frame.Has(Frame.EndStream));
                _streams.Add(frame.Stream, stream);
                _running++;
            }
        }

        if (stream is null)
        {
            CheckIdle();
            ResetStream(frame.Stream, isTooLong ? Http2Error.FrameSize : isRefused ? Http2Error.Protocol : Http2Error.RefusedStream);
            return;
        }

        if (frame.Has(Frame.EndStream))
            Begin(stream);
        else
            _opened.Add(stream);
    }

    /// <summary>Acts on the outcome of received data.</summary>
    private void GoOn(Http2Stream stream, DataOutcome outcome)
    {
        switch (outcome)
        {
            case DataOutcome.Whole:
                Begin(stream);
                break;
            case DataOutcome.Awaited:
                stream.Wake();
                break;
            case DataOutcome.AfterTheEnd:
                ResetStream(stream.Id, Http2Error.StreamClosed);
                break;
            case DataOutcome.TooMuch:
                ResetStream(stream.Id, Http2Error.FlowControl);
                break;
        }
    }

    /// <summary>Starts the newly opened requests whose data is still incomplete.</summary>
    private void BeginOpened()
    {
        foreach (Http2Stream stream in _opened)
        {
            if (stream.HasBegun)
                continue;
            if (!stream.IsAbandoned)
            {
                Begin(stream);
                continue;
            }

            stream.HasBegun = true;
            stream.Release();
        }

        _opened.Clear();
    }

    private void Begin(Http2Stream stream)
    {
        stream.HasBegun = true;
        if (!IsPostponed(stream))
            stream.Begin(_application);
    }

    private void TakeTrailers(in Frame frame, RequestHead head)
    {
        DataOutcome outcome = DataOutcome.Taken;
        Http2Stream? stream;
        bool isBroken = !frame.Has(Frame.EndStream) || head.IsMalformed || head.Method is not null || head.Path is not null;
        lock (_lock)
        {
            if (!_streams.TryGetValue(frame.Stream, out stream) || stream.HasAllData)
                throw new Http2Exception(Http2Error.StreamClosed, "HEADERS of a stream that has ended");
            if (!isBroken)
                outcome = stream.TakeData(default, 0, isLast: true);
        }

        if (isBroken)
            ResetStream(frame.Stream, Http2Error.Protocol);
        else
            GoOn(stream, outcome);
    }

    /// <summary>
    /// Decodes a header block. Callers often repeat a block, so the last result is reused if neither the block nor the dynamic table has changed.
    /// </summary>
    private RequestHead Decode(ReadOnlySpan<byte> block)
    {
        if (_lastHead is not null && _decoder.Version == _lastVersion && block.SequenceEqual(_lastBlock.AsSpan(0, _lastBlockLength)))
            return _lastHead;
        int version = _decoder.Version;
        _decoder.Decode(block, _fields);
        RequestHead head = new(_fields);
        _fields.Clear();
        _lastHead = null;
        if (_decoder.Version == version && block.Length <= 1024)
        {
            if (_lastBlock.Length < block.Length)
                _lastBlock = new byte[block.Length];
            block.CopyTo(_lastBlock);
            (_lastHead, _lastBlockLength, _lastVersion) = (head, block.Length, version);
        }

        return head;
    }

    private void TakeReset(in Frame frame, ArraySegment<byte> payload)
    {
        if (payload.Count != 4)
            throw new Http2Exception(Http2Error.FrameSize, "RST_STREAM of a wrong length");
        if (frame.Stream == 0 || frame.Stream > _lastStream)
            throw Broken("RST_STREAM of a stream that was not opened");
        Http2Stream? stream;
        lock (_lock)
            _streams.Remove(frame.Stream, out stream);
        stream?.Abandon();
    }

    private void TakeSettings(in Frame frame, ArraySegment<byte> payload)
    {
        if (frame.Stream != 0)
            throw Broken("SETTINGS of a stream");
        if (payload.Count % 6 != 0 || (frame.Has(Frame.Ack) && payload.Count > 0))
            throw new Http2Exception(Http2Error.FrameSize, "SETTINGS of a wrong length");
        CheckIdle();
        if (frame.Has(Frame.Ack))
            return;
        _hasSettings = true;
        lock (_lock)
        {
            for (ReadOnlySpan<byte> rest = payload; rest.Length > 0; rest = rest[6..])
                Apply(BinaryPrimitives.ReadUInt16BigEndian(rest), BinaryPrimitives.ReadUInt32BigEndian(rest[2..]));
            PutFrame(new Frame(0, FrameType.Settings, Frame.Ack, 0));
        }
    }

    private void TakePing(in Frame frame, ArraySegment<byte> payload)
    {
        if (frame.Stream != 0)
            throw Broken("PING of a stream");
        if (payload.Count != 8)
            throw new Http2Exception(Http2Error.FrameSize, "PING of a wrong length");
        CheckIdle();
        if (frame.Has(Frame.Ack))
        {
            lock (_lock)
            {
                _leaveHeard |= _leaving;
                PartIfDone();
            }

            return;
        }

        lock (_lock)
            payload.AsSpan().CopyTo(PutFrame(new Frame(8, FrameType.Ping, Frame.Ack, 0)));
        if (_options.Pings?.Allows(Stopwatch.GetTimestamp(), OpenCount > 0) == false)
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "too_many_pings");
    }

    private void TakeWindowUpdate(in Frame frame, ArraySegment<byte> payload)
    {
        if (payload.Count != 4)
            throw new Http2Exception(Http2Error.FrameSize, "WINDOW_UPDATE of a wrong length");
        if (frame.Stream > _lastStream)
            throw Broken("WINDOW_UPDATE of a stream that was not opened");
        CheckIdle();
        int more = BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue;
        if (frame.Stream == 0)
        {
            if (more == 0)
                throw Broken("WINDOW_UPDATE of nothing");
            lock (_lock)
                WidenWindow(more);
            return;
        }

        bool isWrong;
        lock (_lock)
            isWrong = _streams.TryGetValue(frame.Stream, out Http2Stream? stream) && (more == 0 || !Widen(stream, more));
        if (isWrong)
            ResetStream(frame.Stream, more == 0 ? Http2Error.Protocol : Http2Error.FlowControl);
    }

    private static ArraySegment<byte> WithoutPadding(in Frame frame, ArraySegment<byte> payload)
    {
        if (!frame.Has(Frame.Padded))
            return payload;
        if (payload.Count == 0)
            throw new Http2Exception(Http2Error.FrameSize, "a padded frame is empty");
        int padding = payload[0];
        return padding < payload.Count ? payload[1..^padding] : throw Broken("a frame has more padding than bytes");
    }

    /// <summary>Counts a frame that causes work but carries no data. Ends the connection if it is part of a flood.</summary>
    private void CheckIdle()
    {
        if (!_idleFrames.Allows(Stopwatch.GetTimestamp()))
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "too many frames that bring nothing");
    }

    private static Http2Exception Broken(string what) => new(Http2Error.Protocol, what);
}
