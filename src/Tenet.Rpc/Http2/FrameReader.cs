using System.Buffers.Binary;
using System.Diagnostics;

namespace Tenet.Rpc.Http2;

/// <summary>
/// Cuts received bytes into frames, checks them, and passes each to the part that it concerns. Numbers in comments are sections of RFC 9113. A
/// connection error is an <see cref="Http2Exception"/>. Belongs to the thread that reads the connection.
/// </summary>
internal sealed class FrameReader(Http2Connection connection, ReceiveBuffer input)
{
    /// <summary>
    /// The receive window of the connection. It is replenished as soon as data arrives, because each stream has its own limit. Holding it back would
    /// let one stream block the others.
    /// </summary>
    private const int WindowBytes = 1024 * 1024;

    // 6.5.2.
    private const int HeaderTableSize = 1;
    private const int EnablePush = 2;
    private const int MaxConcurrentStreams = 3;
    private const int InitialWindowSize = 4;
    private const int MaxFrameSize = 5;

    private int _window = ushort.MaxValue;
    private bool _hasPreface;
    private bool _hasSettings;

    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    public HeaderBlocks Headers { get; } = new(connection.Account.Own);

    /// <summary>Sends the SETTINGS frame that must be the server's first (3.4), and widens the connection's window.</summary>
    public void SendSettings()
    {
        lock (connection.Sync)
        {
            bool isBounded = connection.Options.StreamsMax < uint.MaxValue;
            Span<byte> settings = connection.Output.Put(new Frame(isBounded ? 6 : 0, FrameType.Settings, 0, 0));
            if (isBounded)
            {
                BinaryPrimitives.WriteUInt16BigEndian(settings, MaxConcurrentStreams);
                BinaryPrimitives.WriteUInt32BigEndian(settings[2..], connection.Options.StreamsMax);
            }

            Replenish();
            connection.Writer.Schedule();
        }
    }

    /// <summary>Processes all complete frames in the receive buffer.</summary>
    /// <returns>How many bytes the next one needs.</returns>
    public int TakeFrames()
    {
        if (!_hasPreface && !TakePreface())
            return Preface.Length;
        while (input.Unused is { Count: >= Frame.HeadBytes } bytes)
        {
            var frame = Frame.Read(bytes);
            // 4.2.
            if (frame.Length > Frame.LengthMax)
                throw WrongSize("a frame is longer than allowed");
            int length = Frame.HeadBytes + frame.Length;
            if (bytes.Count < length)
                return length;
            Take(frame, bytes.Slice(Frame.HeadBytes, frame.Length));
            input.Use(length);
        }

        return Frame.HeadBytes;
    }

    private static Http2Exception Broken(string what) => new(Http2Error.Protocol, what);

    private static Http2Exception WrongSize(string what) => new(Http2Error.FrameSize, what);

    /// <summary>Removes the padding of DATA and HEADERS (6.1).</summary>
    private static ArraySegment<byte> WithoutPadding(in Frame frame, ArraySegment<byte> payload)
    {
        if (!frame.Has(Frame.Padded))
            return payload;
        if (payload.Count == 0)
            throw WrongSize("a padded frame is empty");
        int padding = payload[0];
        return padding < payload.Count ? payload[1..^padding] : throw Broken("a frame has more padding than bytes");
    }

    private bool TakePreface()
    {
        ReadOnlySpan<byte> first = input.Unused;
        if (first.Length < Preface.Length)
            return false;
        if (!first.StartsWith(Preface))
            throw Broken("the connection does not begin with HTTP/2's preface");
        input.Use(Preface.Length);
        return _hasPreface = true;
    }

    private void Take(in Frame frame, ArraySegment<byte> payload)
    {
        // 4.3: nothing may come between the frames of a header block.
        if (Headers.Open.Stream != 0 && (frame.Type != FrameType.Continuation || frame.Stream != Headers.Open.Stream))
            throw Broken("a header block is interrupted");
        // 3.4.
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
                TakeReset(frame);
                break;
            case FrameType.Priority:
                TakePriority(frame);
                break;
            case FrameType.GoAway:
                TakeGoAway(frame);
                break;
            case FrameType.PushPromise:
                // 8.4.
                throw Broken("a client promises to push");
            default:
                // 5.5: frames of unknown extensions are ignored.
                CountIdle();
                break;
        }
    }

    private void TakeData(in Frame frame, ArraySegment<byte> payload)
    {
        if (frame.Stream == 0)
            throw Broken("DATA of no stream");
        // 6.9: the frame counts against the connection's window, whatever becomes of its stream.
        _window -= payload.Count;
        if (_window < 0)
            throw new Http2Exception(Http2Error.FlowControl, "more data than the connection's window");
        if (_window < WindowBytes / 2)
            Replenish();
        payload = WithoutPadding(frame, payload);
        if (payload.Count == 0 && !frame.Has(Frame.EndStream))
            CountIdle();
        else
            connection.IdleFrames.Reset();
        // 5.1, "idle".
        if (frame.Stream > connection.Streams.LastId)
            throw Broken("DATA of a stream that was not opened");
        connection.Requests.TakeData(frame, payload);
    }

    private void Replenish()
    {
        lock (connection.Sync)
            connection.Output.PutWindowUpdate(0, WindowBytes - _window);
        _window = WindowBytes;
    }

    private void TakeHeaders(in Frame frame, ArraySegment<byte> payload)
    {
        // 5.1.1: clients use odd IDs.
        if ((frame.Stream & 1) == 0)
            throw Broken("HEADERS of a stream that a client cannot open");
        ReadOnlySpan<byte> block = WithoutPadding(frame, payload);
        if (frame.Has(Frame.WithPriority))
            block = block.Length >= 5 ? block[5..] : throw WrongSize("HEADERS end within their priority");
        if (frame.Has(Frame.EndHeaders))
            TakeHead(frame, Headers.Decode(block));
        else
            Headers.Begin(frame, block);
    }

    private void TakeContinuation(in Frame frame, ArraySegment<byte> payload)
    {
        Frame opened = Headers.Open;
        // 6.10.
        if (opened.Stream == 0)
            throw Broken("CONTINUATION without a header block");
        if (payload.Count == 0 && !frame.Has(Frame.EndHeaders))
            CountIdle();
        Headers.Add(payload);
        if (frame.Has(Frame.EndHeaders))
            TakeHead(opened, Headers.Finish());
    }

    private void TakeHead(in Frame frame, RequestHead head)
    {
        if (!connection.Requests.TakeHeaders(frame, head, Headers.IsTooLong))
            CountIdle();
    }

    private void TakeReset(in Frame frame)
    {
        // 6.4.
        if (frame.Length != 4)
            throw WrongSize("RST_STREAM of a wrong length");
        if (frame.Stream == 0)
            throw Broken("RST_STREAM of a stream that was not opened");
        // 6.4 makes this a connection error. But gRPC's C core resets a call that it cancels before it has sent its HEADERS, and etcd ignores that.
        if (frame.Stream > connection.Streams.LastId)
        {
            CountIdle();
            return;
        }

        lock (connection.Sync)
        {
            connection.Streams.Remove(frame.Stream)?.Abandon();
            connection.Shutdown.FinishIfIdle();
        }
    }

    private void TakePriority(in Frame frame)
    {
        CountIdle();
        // 6.3: a wrong length is only a stream error.
        if (frame.Stream == 0)
            throw Broken("PRIORITY of no stream");
        if (frame.Length != 5)
            connection.Responses.Reset(frame.Stream, Http2Error.FrameSize);
    }

    private void TakeGoAway(in Frame frame)
    {
        CountIdle();
        // 6.8. It concerns only streams that a server opens, and there are none.
        if (frame.Stream != 0)
            throw Broken("GOAWAY of a stream");
        if (frame.Length < 8)
            throw WrongSize("GOAWAY of a wrong length");
    }

    private void TakeSettings(in Frame frame, ArraySegment<byte> payload)
    {
        // 6.5.
        if (frame.Stream != 0)
            throw Broken("SETTINGS of a stream");
        if (payload.Count % 6 != 0 || (frame.Has(Frame.Ack) && payload.Count > 0))
            throw WrongSize("SETTINGS of a wrong length");
        CountIdle();
        if (frame.Has(Frame.Ack))
            return;
        _hasSettings = true;
        lock (connection.Sync)
        {
            for (ReadOnlySpan<byte> rest = payload; rest.Length > 0; rest = rest[6..])
                Apply(BinaryPrimitives.ReadUInt16BigEndian(rest), BinaryPrimitives.ReadUInt32BigEndian(rest[2..]));
            connection.Output.Put(new Frame(0, FrameType.Settings, Frame.Ack, 0));
        }
    }

    /// <summary>Applies one setting. Unknown ones are ignored (6.5.2).</summary>
    private void Apply(int setting, uint value)
    {
        switch (setting)
        {
            case HeaderTableSize:
                connection.Output.Encoder.Resize(value);
                break;
            case EnablePush when value > 1:
                throw Broken("ENABLE_PUSH is neither 0 nor 1");
            case InitialWindowSize when value > int.MaxValue:
                throw new Http2Exception(Http2Error.FlowControl, "INITIAL_WINDOW_SIZE is too large");
            case InitialWindowSize:
                connection.Responses.SetInitialWindow((int)value);
                break;
            case MaxFrameSize when value is < Frame.LengthMax or > 0xffffff:
                throw Broken("MAX_FRAME_SIZE is out of range");
        }
    }

    private void TakePing(in Frame frame, ArraySegment<byte> payload)
    {
        // 6.7.
        if (frame.Stream != 0)
            throw Broken("PING of a stream");
        if (payload.Count != 8)
            throw WrongSize("PING of a wrong length");
        CountIdle();
        if (frame.Has(Frame.Ack))
        {
            connection.Shutdown.PingAnswered();
            return;
        }

        lock (connection.Sync)
        {
            if (!connection.Bandwidth.TryHold(payload))
                payload.AsSpan().CopyTo(connection.Output.Put(new Frame(8, FrameType.Ping, Frame.Ack, 0)));
        }

        if (connection.Options.Pings?.Allows(Stopwatch.GetTimestamp(), connection.OpenCount > 0) == false)
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "too_many_pings");
    }

    private void TakeWindowUpdate(in Frame frame, ArraySegment<byte> payload)
    {
        if (payload.Count != 4)
            throw WrongSize("WINDOW_UPDATE of a wrong length");
        // 5.1, "idle".
        if (frame.Stream > connection.Streams.LastId)
            throw Broken("WINDOW_UPDATE of a stream that was not opened");
        CountIdle();
        // 6.9: an increment of 0, or a window above 2³¹−1, is an error of the stream or the connection that the frame names.
        int more = BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue;
        if (frame.Stream == 0 && more == 0)
            throw Broken("WINDOW_UPDATE of nothing");
        lock (connection.Sync)
        {
            if (frame.Stream == 0)
                connection.Responses.Widen(more);
            else if (connection.Streams.TryGet(frame.Stream, out Http2Stream? stream) && (more == 0 || !connection.Responses.Widen(stream, more)))
                connection.Responses.Reset(frame.Stream, more == 0 ? Http2Error.Protocol : Http2Error.FlowControl);
        }
    }

    /// <summary>Counts a frame that causes work but carries no data. Ends the connection if it is part of a flood (10.5).</summary>
    private void CountIdle()
    {
        if (!connection.IdleFrames.Allows(Stopwatch.GetTimestamp()))
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "too many frames that bring nothing");
    }
}
