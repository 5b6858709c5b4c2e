using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Tenet.Protocol.Framing;
using Tenet.Protocol.Http2;

namespace Tenet.Client.Calls.Http2;

/// <content>Reads the server's frames, on one thread at a time.</content>
internal sealed partial class UnaryConnection
{
    private const int FrameHeadBytes = 9;
    private const byte EndStream = 1, Acknowledges = 1, EndHeaders = 4, IsPadded = 8, HasPriority = 32;
    private const int StreamsMaxSetting = 3, WindowSetting = 4, PushSetting = 2;

    private Action<UnaryConnection>? _opened;
    private readonly HeaderDecoder _decoder = new();
    private readonly List<HeaderField> _fields = [];
    private readonly List<byte> _block = [];

    /// <summary>The last header and trailer blocks that reported success. Equal bytes decode equally until the decoder's table changes.</summary>
    private byte[] _goodHead = [], _goodEnd = [];

    private readonly byte[] _input = new byte[4 * (FrameHeadBytes + FrameBytesMax)];
    private int _inputBytes;

    /// <summary>The number of reads that returned data.</summary>
    private int _reads;
    private bool _endsStream;
    private int _received;
    private Http2Error? _goAway;

    /// <summary>Creates the connection preface. It disables push and sets the largest windows, because only complete responses are useful.</summary>
    private static byte[] Preface()
    {
        ReadOnlySpan<byte> magic = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;
        Span<byte> settings = [0, PushSetting, 0, 0, 0, 0, 0, WindowSetting, 0x7f, 0xff, 0xff, 0xff];
        Span<byte> more = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(more, int.MaxValue - WindowBytes);
        byte[] preface = new byte[magic.Length + FrameHeadBytes + settings.Length + FrameHeadBytes + more.Length];
        magic.CopyTo(preface);
        WriteFrame(preface.AsSpan(magic.Length), FrameType.Settings, 0, 0, settings);
        WriteFrame(preface.AsSpan(magic.Length + FrameHeadBytes + settings.Length), FrameType.WindowUpdate, 0, 0, more);
        return preface;
    }

    private static void WriteFrame(Span<byte> output, FrameType type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        BinaryPrimitives.WriteInt32BigEndian(output, payload.Length << 8 | (int)type);
        output[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(output[5..], stream);
        payload.CopyTo(output[FrameHeadBytes..]);
    }

    /// <summary>Begins HTTP/2, and reads what the server sends until the connection ends or another thread reads.</summary>
    public async Task RunAsync()
    {
        try
        {
            await _stream.WriteAsync(Preface()).ConfigureAwait(false);
            await ReadAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            End(failure);
        }
    }

    /// <summary>True if the server has answered all calls, and accepts no more.</summary>
    private bool IsDone
    {
        get
        {
            lock (_lock)
                return _isClosing && _exchanges.Count == 0;
        }
    }

    private async Task ReadAsync()
    {
        if (_watch is not null)
            _reader = Environment.CurrentManagedThreadId;
        try
        {
            long waited;
            do
            {
                long began = RealTime.GetTimestamp();
                int read = await _stream.ReadAsync(_input.AsMemory(_inputBytes)).ConfigureAwait(false);
                if (read == 0)
                    throw new EndOfStreamException();
                waited = RealTime.GetTimestamp() - began;
                Interlocked.Increment(ref _reads);
                Heard?.Invoke();
                _inputBytes += read;
                int taken = Take(_input.AsSpan(0, _inputBytes));
                _inputBytes -= taken;
                _input.AsSpan(taken, _inputBytes).CopyTo(_input);
                Write();
                if (IsDone)
                    throw new EndOfStreamException();
            }
            while (ContinueCallers(waited));
        }
        catch (Exception failure)
        {
            End(failure);
        }
    }

    /// <summary>Processes all complete frames and returns their total length.</summary>
    private int Take(ReadOnlySpan<byte> input)
    {
        int taken = 0;
        while (input.Length - taken >= FrameHeadBytes)
        {
            ReadOnlySpan<byte> frame = input[taken..];
            int length = BinaryPrimitives.ReadInt32BigEndian(frame) >>> 8;
            if (length > FrameBytesMax)
                throw new Http2Exception(Http2Error.FrameSize, "a frame is longer than allowed");
            if (frame.Length < FrameHeadBytes + length)
                break;
            Take((FrameType)frame[3], frame[4], BinaryPrimitives.ReadInt32BigEndian(frame[5..]) & int.MaxValue, frame.Slice(FrameHeadBytes, length));
            taken += FrameHeadBytes + length;
        }

        return taken;
    }

    private void Take(FrameType type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        switch (type)
        {
            case FrameType.Data:
                _received += payload.Length;
                if (_received > int.MaxValue / 2)
                    GiveCredit();
                UnaryExchange? reader = Find(stream, ends: false);
                reader?.Append(Unpadded(payload, flags));
                if ((flags & EndStream) != 0)
                    EndWithoutTrailers(stream);
                else if (reader is not null && reader.BodyBytes - MessageFrame.HeaderBytes > reader.BytesMax)
                    Cancel(reader, failure: null);
                break;
            case FrameType.Headers:
                payload = Unpadded(payload, flags);
                payload = (flags & HasPriority) != 0 ? payload[5..] : payload;
                _endsStream = (flags & EndStream) != 0;
                if ((flags & EndHeaders) != 0)
                    TakeFields(stream, payload);
                else
                    _block.AddRange(payload);
                break;
            case FrameType.Continuation:
                _block.AddRange(payload);
                if (_block.Count > HeaderDecoder.ListBytesMax)
                    throw new Http2Exception(Http2Error.EnhanceYourCalm, "a header block is too long");
                if ((flags & EndHeaders) == 0)
                    break;
                TakeFields(stream, [.. _block]);
                _block.Clear();
                break;
            case FrameType.ResetStream:
                TakeReset(stream, (Http2Error)BinaryPrimitives.ReadUInt32BigEndian(payload));
                break;
            case FrameType.Settings when (flags & Acknowledges) == 0:
                TakeSettings(payload);
                break;
            case FrameType.Ping when (flags & Acknowledges) == 0:
                lock (_lock)
                    Append(FrameType.Ping, Acknowledges, 0, payload);
                break;
            case FrameType.GoAway:
                TakeGoAway(BinaryPrimitives.ReadInt32BigEndian(payload), (Http2Error)BinaryPrimitives.ReadUInt32BigEndian(payload[4..]));
                break;
            case FrameType.WindowUpdate when stream == 0:
                lock (_lock)
                    _window += BinaryPrimitives.ReadInt32BigEndian(payload);
                break;
            case FrameType.PushPromise:
                throw new Http2Exception(Http2Error.Protocol, "the server pushes, although it may not");
        }
    }

    /// <summary>A server that has begun to answer has processed the request, whatever its reset says.</summary>
    private void TakeReset(int stream, Http2Error code)
    {
        UnaryExchange? exchange = Find(stream, ends: true);
        exchange?.Fail(code == Http2Error.RefusedStream && !exchange.HasHead ? new NotProcessedException() : new HttpProtocolException((long)code, "the server has reset the stream", null));
    }

    /// <summary>Ends an exchange without trailers. Error headers, as from a load balancer without a server, are reported instead of the missing trailers.</summary>
    private void EndWithoutTrailers(int stream)
    {
        UnaryExchange? exchange = Find(stream, ends: true);
        if (exchange is { Response: not null })
            exchange.Succeed();
        else
            exchange?.Fail(CallStatus.WithoutTrailers());
    }

    private static ReadOnlySpan<byte> Unpadded(ReadOnlySpan<byte> payload, byte flags) => (flags & IsPadded) != 0 ? payload[1..^payload[0]] : payload;

    private UnaryExchange? Find(int stream, bool ends)
    {
        lock (_lock)
        {
            if (ends)
                return _exchanges.Remove(stream, out UnaryExchange? ended) ? ended : null;
            return _exchanges.GetValueOrDefault(stream);
        }
    }

    private void GiveCredit()
    {
        Span<byte> more = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(more, _received);
        _received = 0;
        lock (_lock)
            Append(FrameType.WindowUpdate, 0, 0, more);
    }

    private void TakeSettings(ReadOnlySpan<byte> payload)
    {
        lock (_lock)
        {
            for (; payload.Length >= 6; payload = payload[6..])
            {
                int setting = BinaryPrimitives.ReadUInt16BigEndian(payload);
                uint value = BinaryPrimitives.ReadUInt32BigEndian(payload[2..]);
                if (setting == StreamsMaxSetting)
                    _exchangesMax = value;
                if (setting == WindowSetting)
                    _windowOfStream = value;
            }

            Append(FrameType.Settings, Acknowledges, 0, []);
        }

        Interlocked.Exchange(ref _opened, null)?.Invoke(this);
    }

    /// <summary>Handles GOAWAY: the server accepts no more calls. It has not processed streams after <paramref name="last"/>; the others continue.</summary>
    private void TakeGoAway(int last, Http2Error code)
    {
        List<UnaryExchange> left = [];
        lock (_lock)
        {
            (_isClosing, _goAway) = (true, code);
            foreach (UnaryExchange exchange in _exchanges.Values)
            {
                if (exchange.Stream > last)
                    left.Add(exchange);
            }

            foreach (UnaryExchange exchange in left)
                _exchanges.Remove(exchange.Stream);
        }

        foreach (UnaryExchange exchange in left)
            exchange.Fail(new NotProcessedException());
    }

    /// <summary>Processes the headers or the trailers of a response.</summary>
    private void TakeFields(int stream, ReadOnlySpan<byte> block)
    {
        // The exchange is removed only after decoding: if that fails, the end of the connection must find it.
        UnaryExchange? exchange = Find(stream, ends: false);
        bool isHead = exchange is { HasHead: false };
        byte[] good = isHead ? _goodHead : _goodEnd;
        if (good.Length == 0 || isHead == _endsStream || !block.SequenceEqual(good))
            Decode(exchange, isHead, block);
        if (exchange is null)
            return;
        exchange.HasHead = true;
        if (!_endsStream)
            return;
        lock (_lock)
        {
            if (_exchanges.Remove(stream))
                _ended.Enqueue(exchange);
        }
    }

    private void Decode(UnaryExchange? exchange, bool isHead, ReadOnlySpan<byte> block)
    {
        int version = _decoder.Version;
        _decoder.Decode(block, _fields);
        if (version != _decoder.Version)
            _goodHead = _goodEnd = [];
        if (exchange is null)
            return;
        bool isGood = isHead
            ? !_endsStream && Value(":status") == "200" && CallContentType.TryAccept(Value("content-type"), out _)
            : Value("grpc-status") == "0";
        if (isGood && version == _decoder.Version)
            (isHead ? ref _goodHead : ref _goodEnd) = block.ToArray();
        if (isGood)
            return;

        // Builds the response as HttpClient would, so that both paths give the same errors.
        HttpResponseMessage response = exchange.Response ??= new HttpResponseMessage { Content = new ByteArrayContent([]) };
        if (isHead)
            response.StatusCode = (HttpStatusCode)int.Parse(Value(":status"), CultureInfo.InvariantCulture);
        else if (response.StatusCode == HttpStatusCode.OK)
            response.Content.Headers.TryAddWithoutValidation("content-type", CallContentType.Plain);
        foreach (HeaderField field in _fields)
        {
            if (field.Name == "content-type")
                response.Content.Headers.TryAddWithoutValidation(field.Name, field.Value);
            else if (field.Name[0] != ':')
                (isHead ? response.Headers : response.TrailingHeaders).TryAddWithoutValidation(field.Name, field.Value);
        }
    }

    private string Value(string name)
    {
        foreach (HeaderField field in _fields)
        {
            if (field.Name == name)
                return field.Value;
        }

        return "";
    }
}
