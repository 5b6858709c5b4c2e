using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;

namespace Tenet.TestSupport.Http2;

/// <summary>
/// The client's side of a connection, frame by frame. It sends whatever it is told, also what no client may, and holds the server to the
/// rules: what it sends is read strictly. One thread.
/// </summary>
internal sealed class Http2Caller : IDisposable
{
    public const int DefaultWindow = 65_535;

    /// <summary>The timeout for anything that is expected to happen.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    private readonly Stream _stream;
    private readonly HeaderReader _headers = new();
    private readonly SortedDictionary<uint, CallView> _calls = [];
    private readonly MemoryStream _block = new();
    private readonly Queue<(uint Window, int Table)> _unheard = new();
    private Frame? _blockBegin;
    private bool _settled;
    private int _tableBytes = 4096;
    private long _window = DefaultWindow;
    private uint _agreedWindow = DefaultWindow;
    private uint _frameBytesMax = Http2.Frame.PayloadBytesMax;

    public Http2Caller(Stream stream) => _stream = stream;

    /// <summary>Connects.</summary>
    /// <param name="uri">An http or https address, or unix://PATH.</param>
    public Http2Caller(Uri uri)
        : this(uri.Scheme switch
        {
            "unix" => Connect(new UnixDomainSocketEndPoint(uri.LocalPath)),
            "https" => Secure(Connect(new IPEndPoint(IPAddress.Parse(uri.Host), uri.Port))),
            _ => Connect(new IPEndPoint(IPAddress.Parse(uri.Host), uri.Port)),
        })
    {
    }

    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>A range of one key that is not there.</summary>
    public static ReadOnlySpan<byte> SmallRange => [0, 0, 0, 0, 5, 10, 1, (byte)'k', 56, 1];

    /// <summary>A range of a key whose value has 100,000 bytes.</summary>
    public static ReadOnlySpan<byte> LargeRange => [0, 0, 0, 0, 9, 10, 5, (byte)'l', (byte)'a', (byte)'r', (byte)'g', (byte)'e', 56, 1];

    /// <summary>The SETTINGS that the server has sent.</summary>
    public Dictionary<Setting, uint> ServerSettings { get; } = [];

    /// <summary>How often the server has acknowledged ours.</summary>
    public int SettingsAcknowledged { get; private set; }

    /// <summary>The payloads of pings that were answered.</summary>
    public List<ulong> PingsAnswered { get; } = [];

    /// <summary>The server's GOAWAY: its code and text.</summary>
    public (ErrorCode Code, uint LastStream, string Text)? Goodbye { get; private set; }

    /// <summary>Whether the server has closed the connection.</summary>
    public bool Closed { get; private set; }

    /// <summary>What a script has to tell of what it saw.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Whether what has been read is given back to the server's windows at once.</summary>
    public bool Refills { get; set; } = true;

    /// <summary>What a stream may send at first, as we have told the server.</summary>
    public uint InitialWindow { get; private set; } = DefaultWindow;

    /// <summary>A stream that has not been used.</summary>
    public uint FreeStream => _calls.Count == 0 ? 1 : (_calls.Keys.Last() + 2) | 1;

    public IReadOnlyDictionary<uint, CallView> Calls => _calls;

    public CallView this[uint stream]
    {
        get
        {
            stream &= int.MaxValue;
            if (!_calls.TryGetValue(stream, out CallView? call))
                _calls[stream] = call = new CallView { Window = Math.Max(InitialWindow, _agreedWindow) };
            return call;
        }
    }

    /// <summary>Connects and says hello.</summary>
    public static Http2Caller Open(Uri uri, params (Setting, uint)[] settings)
    {
        Http2Caller caller = new(uri);
        caller.SayHello(settings);
        return caller;
    }

    public void Dispose() => _stream.Dispose();

    public void SayHello(params (Setting, uint)[] settings)
    {
        Send(Preface);
        Settings(settings);
    }

    public void Send(ReadOnlySpan<byte> bytes) => _stream.Write(bytes);

    public void Frame(FrameType type, byte flags, uint stream, params ReadOnlySpan<byte> payload) => Send(Http2.Frame.Bytes(type, flags, stream, payload));

    public void Settings(params (Setting Id, uint Value)[] settings)
    {
        byte[] payload = new byte[settings.Length * 6];
        for (int i = 0; i < settings.Length; i++)
        {
            (Setting id, uint value) = settings[i];
            BinaryPrimitives.WriteUInt16BigEndian(payload.AsSpan(i * 6), (ushort)id);
            BinaryPrimitives.WriteUInt32BigEndian(payload.AsSpan(i * 6 + 2), value);
            if (id == Setting.InitialWindowSize)
                InitialWindow = value;
            if (id == Setting.HeaderTableSize)
                _tableBytes = (int)Math.Min(value, int.MaxValue);
            if (id == Setting.MaxFrameSize)
                _frameBytesMax = value;
        }

        // A larger window or table counts from now on, a smaller one from when the server has heard of it.
        _headers.TableBytesAllowed = Math.Max(_headers.TableBytesAllowed, _tableBytes);
        if (InitialWindow > _agreedWindow)
            AgreeOnWindow(InitialWindow);
        _unheard.Enqueue((InitialWindow, _tableBytes));
        Frame(FrameType.Settings, 0, 0, payload);
    }

    public void Ping(ulong number = 0)
    {
        byte[] payload = new byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(payload, number);
        Frame(FrameType.Ping, 0, 0, payload);
    }

    public void GrowWindow(uint stream, uint bytes)
    {
        if (stream == 0)
            _window += bytes;
        else if (_calls.TryGetValue(stream, out CallView? call))
            call.Window += bytes;
        FrameOfNumber(FrameType.WindowUpdate, stream, bytes);
    }

    /// <summary>Gives a call up. Nothing of it is awaited any more.</summary>
    public void Cancel(uint stream, ErrorCode code = ErrorCode.Cancel)
    {
        FrameOfNumber(FrameType.Reset, stream, (uint)code);
        if (_calls.TryGetValue(stream, out CallView? call))
            call.Awaited = false;
    }

    /// <summary>Opens a stream, with as many frames as the block needs.</summary>
    public void Headers(uint stream, HeaderBlock block, bool last = false)
    {
        ReadOnlySpan<byte> rest = block.ToArray();
        FrameType type = FrameType.Headers;
        byte flags = last ? Http2.Frame.EndStream : (byte)0;
        do
        {
            ReadOnlySpan<byte> piece = rest[..Math.Min(rest.Length, Http2.Frame.PayloadBytesMax)];
            rest = rest[piece.Length..];
            Frame(type, (byte)(flags | (rest.IsEmpty ? Http2.Frame.EndHeaders : 0)), stream, piece);
            (type, flags) = (FrameType.Continuation, 0);
        }
        while (!rest.IsEmpty);
        this[stream].Awaited = true;
    }

    public void Data(uint stream, ReadOnlySpan<byte> data, bool last = true) => Frame(FrameType.Data, last ? Http2.Frame.EndStream : (byte)0, stream, data);

    /// <summary>A whole call: a range of one key, unless the block says something else.</summary>
    public void Call(uint stream, HeaderBlock? block = null)
    {
        Headers(stream, block ?? HeaderBlock.Call());
        Data(stream, SmallRange);
    }

    /// <summary>A watch, which stays open.</summary>
    public void Watch(uint stream)
    {
        Headers(stream, HeaderBlock.Call(HeaderBlock.Watch));
        Data(stream, [0, 0, 0, 0, 5, 10, 3, 10, 1, (byte)'k'], last: false);
        ReadUntil(() => this[stream].DataBytes > 0);
        this[stream].Awaited = false;
    }

    /// <summary>Reads until something holds or the connection is closed.</summary>
    /// <returns>Whether it holds.</returns>
    public bool ReadUntil(Func<bool> holds)
    {
        while (!holds())
        {
            if (Read() is null)
                return holds();
        }

        return true;
    }

    /// <summary>Reads until the call is over or the connection is closed.</summary>
    public CallView ReadToEnd(uint stream)
    {
        CallView call = this[stream];
        ReadUntil(() => call.IsOver);
        return call;
    }

    /// <summary>The next frame, after it has been taken note of; null when the connection is closed.</summary>
    public Frame? Read()
    {
        if (Closed)
            return null;
        byte[] header = new byte[Http2.Frame.HeaderBytes];
        byte[] payload;
        try
        {
            if (_stream.ReadAtLeast(header, header.Length, throwOnEndOfStream: false) < header.Length)
            {
                Closed = true;
                return null;
            }

            payload = new byte[BinaryPrimitives.ReadInt32BigEndian(header) >>> 8];
            _stream.ReadExactly(payload);
        }
        catch (IOException failure) when (failure.InnerException is not SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.WouldBlock })
        {
            Closed = true;
            return null;
        }

        Frame frame = new((FrameType)header[3], header[4], BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(5)), payload);
        Take(frame);
        return frame;
    }

    private static SslStream Secure(NetworkStream connection)
    {
#pragma warning disable CA5359 // The server's certificate is not what is tested.
        SslStream secured = new(connection, leaveInnerStreamOpen: false, static (_, _, _, _) => true);
#pragma warning restore CA5359
        secured.AuthenticateAsClient(new SslClientAuthenticationOptions { TargetHost = "test", ApplicationProtocols = [SslApplicationProtocol.Http2] });
        return secured;
    }

    private static NetworkStream Connect(EndPoint server)
    {
        bool isUnix = server is UnixDomainSocketEndPoint;
        Socket socket = new(server.AddressFamily, SocketType.Stream, isUnix ? ProtocolType.Unspecified : ProtocolType.Tcp)
        {
            // Some systems would take tens of megabytes ahead of who reads them.
            ReceiveBufferSize = 2 * 1024 * 1024,
            ReceiveTimeout = (int)MaxWait.TotalMilliseconds,
            SendTimeout = (int)MaxWait.TotalMilliseconds,
        };
        if (!isUnix)
            socket.NoDelay = true;
        try
        {
            socket.Connect(server);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Says that nothing more comes.</summary>
    public void EndSending()
    {
        try
        {
            (_stream as NetworkStream)?.Socket.Shutdown(SocketShutdown.Send);
            (_stream as SslStream)?.ShutdownAsync().GetAwaiter().GetResult();
        }
        catch (Exception gone) when (gone is SocketException or IOException or InvalidOperationException)
        {
            // Closed meanwhile.
        }
    }

    private void FrameOfNumber(FrameType type, uint stream, uint number)
    {
        byte[] payload = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(payload, number);
        Frame(type, 0, stream, payload);
    }

    private void Take(Frame frame)
    {
        if (!_settled && (frame.Type, frame.Flags) != (FrameType.Settings, 0))
            throw new InvalidDataException($"the server's first frame is {frame.Type}");
        if (frame.Payload.Length > _frameBytesMax)
            throw new InvalidDataException($"{frame.Type} of {frame.Payload.Length} bytes");
        if (_blockBegin is not null && (frame.Type, frame.Stream) != (FrameType.Continuation, _blockBegin.Stream))
            throw new InvalidDataException($"{frame.Type} amid the headers of stream {_blockBegin.Stream}");
        switch (frame.Type)
        {
            case FrameType.Settings when frame.Has(Http2.Frame.Ack):
                SettingsAcknowledged++;
                if (_unheard.TryDequeue(out (uint Window, int Table) heard))
                {
                    AgreeOnWindow(_unheard.Append(heard).Max(static one => one.Window));
                    _headers.TableBytesAllowed = _unheard.Append(heard).Max(static one => one.Table);
                }

                break;
            case FrameType.Settings:
                _settled = true;
                for (int at = 0; at < frame.Payload.Length; at += 6)
                    ServerSettings[(Setting)BinaryPrimitives.ReadUInt16BigEndian(frame.Payload.AsSpan(at))] = frame.Number(at + 2);
                Answer(FrameType.Settings, []);
                break;
            case FrameType.Ping when frame.Has(Http2.Frame.Ack):
                PingsAnswered.Add(BinaryPrimitives.ReadUInt64BigEndian(frame.Payload));
                break;
            case FrameType.Ping:
                Answer(FrameType.Ping, frame.Payload);
                break;
            case FrameType.Goodbye:
                Goodbye = ((ErrorCode)frame.Number(4), frame.Number(0), Encoding.UTF8.GetString(frame.Payload.AsSpan(8)));
                break;
            case FrameType.Headers or FrameType.Continuation:
                _blockBegin ??= frame;
                _block.Write(frame.Payload);
                if (frame.Has(Http2.Frame.EndHeaders))
                {
                    CallOf(_blockBegin).Take(_headers.Read(_block.ToArray()), _blockBegin.Has(Http2.Frame.EndStream));
                    _block.SetLength(0);
                    _blockBegin = null;
                }

                break;
            case FrameType.Data:
                CallView call = CallOf(frame);
                call.Take(frame.Payload, frame.Has(Http2.Frame.EndStream));
                _window -= frame.Payload.Length;
                call.Window -= frame.Payload.Length;
                if (frame.Payload.Length > 0 && (_window < 0 || call.Window < 0))
                    throw new InvalidDataException($"{frame.Payload.Length} bytes for stream {frame.Stream} leave windows of {call.Window} and {_window}");
                if (Refills && frame.Payload.Length > 0)
                    Refill(frame);
                break;
            case FrameType.Reset:
                this[frame.Stream].End((ErrorCode)frame.Number(0));
                break;
        }
    }

    private void AgreeOnWindow(uint initial)
    {
        foreach (CallView call in _calls.Values)
            call.Window += (long)initial - _agreedWindow;
        _agreedWindow = initial;
    }

    private CallView CallOf(Frame frame) =>
        _calls.TryGetValue(frame.Stream, out CallView? call) && !call.Ended ? call : throw new InvalidDataException($"{frame.Type} for stream {frame.Stream}, which is not open");

    private void Refill(Frame data)
    {
        try
        {
            GrowWindow(0, (uint)data.Payload.Length);
            if (!data.Has(Http2.Frame.EndStream))
                GrowWindow(data.Stream, (uint)data.Payload.Length);
        }
        catch (IOException)
        {
            // Closed meanwhile: the next read will tell.
        }
    }

    private void Answer(FrameType type, byte[] payload)
    {
        try
        {
            Frame(type, Http2.Frame.Ack, 0, payload);
        }
        catch (IOException)
        {
            // Closed meanwhile: the next read will tell.
        }
    }
}
