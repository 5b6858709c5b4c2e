using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;

namespace Tenet.Bench.Http2;

/// <summary>
/// The client's side of one HTTP/2 connection, bare enough that the server is always the slower one: frames are written
/// into one buffer and read out of another, header blocks are ready-made, responses are not decoded. <see cref="ConnectionLoop"/> gives it its turns.
/// </summary>
/// <param name="path">The method that every stream calls.</param>
/// <param name="streamWindow">How many bytes the server may send on a stream. It never gets more.</param>
/// <param name="bufferBytes">The first size of the input buffer. The output buffer has a quarter of it.</param>
internal abstract class Http2Connection(string path, int streamWindow = int.MaxValue, int bufferBytes = 256 * 1024) : IDisposable
{
    private const int FrameHeaderBytes = 9;
    private const int DataBytesMax = 16_384;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly byte[] _path = Encoding.ASCII.GetBytes(path);
    private byte[] _input = new byte[bufferBytes];
    private byte[] _output = new byte[bufferBytes / 4];
    private int _held;
    private int _outputLength;
    private int _sent;
    private int _nextStream = 1;
    private int _consumed;
    private bool _knowsHeaders;
    private bool _awaitsPing;
    private TlsLayer? _tls;

    /// <summary>Whether the loop should end.</summary>
    public abstract bool IsDone { get; }

    /// <summary>Whether something waits until the server reads.</summary>
    public bool HasUnsent => _sent < _outputLength;

    public int Descriptor => (int)_socket.Handle;

    protected Socket Socket => _socket;

    /// <summary>How many more bytes of data the server takes on this connection.</summary>
    protected long SendWindow { get; private set; } = 65_535;

    /// <summary>True to answer data with a ping unless one is under way. grpc-go does that to size its window, and so makes a server read twice as often.</summary>
    protected virtual bool MeasuresBandwidth => false;

    /// <summary>The received bytes after which the connection's window is widened again.</summary>
    public int ReplenishBytes { get; init; } = 1 << 28;

    public async Task ConnectAsync(int port)
    {
        await _socket.ConnectAsync(IPAddress.Loopback, port);
        _socket.Blocking = false;
        AppendPreface();
    }

    /// <summary>Connects with TLS. The socket stays a blocking one, and is read only when it is readable.</summary>
    public void Connect(int port, SslClientAuthenticationOptions tls)
    {
        _socket.Connect(IPAddress.Loopback, port);
        _tls = new TlsLayer(_socket, tls);
        AppendPreface();
    }

    protected void AppendPreface()
    {
        Append("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        // SETTINGS: no push; the stream window.
        Append([0, 0, 12, 4, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 4]);
        AppendNumber(streamWindow);
        AppendWindowUpdate(0, int.MaxValue - 65_535);
    }

    public void Dispose()
    {
        _socket.Dispose();
        _tls?.Dispose();
    }

    /// <summary>Serves this connection alone until <see cref="IsDone"/>.</summary>
    public Task RunAsync() => ConnectionLoop.RunAsync([this]);

    /// <summary>Reads what has arrived and sends what there is to say now.</summary>
    /// <param name="readable">Whether anything has arrived.</param>
    public virtual void Turn(bool readable)
    {
        if (readable)
            Receive();
        OnBatch();
        Flush();
    }

    protected abstract void OnData(int stream, ReadOnlySpan<byte> data);

    protected abstract void OnEnd(int stream);

    protected virtual void OnReset(int stream, int code) => throw new IOException($"the server reset stream {stream}, code {code}");

    protected virtual void OnGoAway(int code) => throw new IOException($"the server says goodbye, code {code}");

    /// <summary>Called at the start, after the frames of one read and every few milliseconds, before what was appended is sent.</summary>
    protected abstract void OnBatch();

    /// <summary>Opens a stream; the answer is its number.</summary>
    protected int AppendHeaders() => AppendIndexedHeaders(_path);

    private int AppendIndexedHeaders(byte[] method)
    {
        int stream = _nextStream;
        _nextStream += 2;
        Span<byte> block = stackalloc byte[256];
        int length = WriteHeaderBlock(block, method);
        AppendFrameHeader(length, 1, 4, stream); // HEADERS, END_HEADERS
        Append(block[..length]);
        return stream;
    }

    /// <summary>Opens a stream of another method. If the first stream names its method, all must.</summary>
    protected int AppendHeaders(string otherPath)
    {
        if (!_knowsHeaders)
            return AppendIndexedHeaders(Encoding.ASCII.GetBytes(otherPath));
        int stream = _nextStream;
        _nextStream += 2;
        byte[] block = [0x83, 0x86, 0x04, (byte)otherPath.Length, .. Encoding.ASCII.GetBytes(otherPath), 0xc0, 0xbf, 0xbe];
        AppendFrameHeader(block.Length, 1, 4, stream);
        Append(block);
        return stream;
    }

    /// <summary>Appends data, in as many frames as it takes.</summary>
    protected void AppendData(int stream, ReadOnlySpan<byte> data, bool end)
    {
        SendWindow -= data.Length;
        while (true)
        {
            int length = Math.Min(data.Length, DataBytesMax);
            bool last = length == data.Length;
            AppendFrameHeader(length, 0, (byte)(last && end ? 1 : 0), stream);
            Append(data[..length]);
            if (last)
                return;
            data = data[length..];
        }
    }

    /// <summary>The first block teaches the server the fields, later ones name them by number, as clients with HPACK do.</summary>
    private int WriteHeaderBlock(Span<byte> block, byte[] method)
    {
        if (_knowsHeaders)
        {
            ReadOnlySpan<byte> known = [0x83, 0x86, 0xc1, 0xc0, 0xbf, 0xbe];
            known.CopyTo(block);
            return known.Length;
        }

        _knowsHeaders = true;
        int at = 0;
        block[at++] = 0x83; // POST
        block[at++] = 0x86; // http
        WriteLiteral(block, ref at, [0x44], method);
        WriteLiteral(block, ref at, [0x41], "127.0.0.1"u8);
        WriteLiteral(block, ref at, [0x5f], "application/grpc"u8);
        WriteLiteral(block, ref at, [0x40, 2, (byte)'t', (byte)'e'], "trailers"u8);
        return at;
    }

    private static void WriteLiteral(Span<byte> block, ref int at, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        name.CopyTo(block[at..]);
        at += name.Length;
        block[at++] = (byte)value.Length;
        value.CopyTo(block[at..]);
        at += value.Length;
    }

    private int ReadFrames(ReadOnlySpan<byte> input)
    {
        int at = 0;
        while (input.Length - at >= FrameHeaderBytes)
        {
            int length = input[at] << 16 | input[at + 1] << 8 | input[at + 2];
            if (input.Length - at < FrameHeaderBytes + length)
                break;
            byte type = input[at + 3];
            byte flags = input[at + 4];
            int stream = BinaryPrimitives.ReadInt32BigEndian(input[(at + 5)..]) & 0x7fff_ffff;
            ReadFrame(type, flags, stream, input.Slice(at + FrameHeaderBytes, length));
            at += FrameHeaderBytes + length;
        }

        return at;
    }

    private void ReadFrame(byte type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, Ping = 6, GoAway = 7, WindowUpdate = 8;
        switch (type)
        {
            case Data:
                _consumed += payload.Length;
                if (MeasuresBandwidth && !_awaitsPing && _consumed > 0)
                    AppendPing();
                OnData(stream, payload);
                if ((flags & 1) != 0)
                    OnEnd(stream);
                break;
            case Headers when (flags & 1) != 0:
                OnEnd(stream);
                break;
            case Settings when (flags & 1) == 0:
                AppendFrameHeader(0, Settings, 1, 0);
                break;
            case Ping when (flags & 1) == 0:
                AppendFrameHeader(8, Ping, 1, 0);
                Append(payload);
                break;
            case Ping:
                _awaitsPing = false;
                break;
            case WindowUpdate when stream == 0:
                SendWindow += BinaryPrimitives.ReadInt32BigEndian(payload) & 0x7fff_ffff;
                break;
            case Reset:
                OnReset(stream, BinaryPrimitives.ReadInt32BigEndian(payload));
                break;
            case GoAway:
                OnGoAway(BinaryPrimitives.ReadInt32BigEndian(payload[4..]));
                break;
        }
    }

    private void AppendPing()
    {
        AppendWindowUpdate(0, _consumed);
        AppendFrameHeader(8, 6, 0, 0);
        Append([2, 4, 16, 16, 9, 14, 7, 7]);
        (_consumed, _awaitsPing) = (0, true);
    }

    private void AppendWindowUpdate(int stream, int bytes)
    {
        AppendFrameHeader(4, 8, 0, stream);
        AppendNumber(bytes);
    }

    private void AppendNumber(int number)
    {
        Span<byte> bytes = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        Append(bytes);
    }

    private void AppendFrameHeader(int length, byte type, byte flags, int stream)
    {
        Span<byte> header = stackalloc byte[FrameHeaderBytes];
        header[0] = (byte)(length >> 16);
        header[1] = (byte)(length >> 8);
        header[2] = (byte)length;
        header[3] = type;
        header[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(header[5..], stream);
        Append(header);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (_output.Length - _outputLength < bytes.Length)
            Array.Resize(ref _output, Math.Max(_output.Length * 2, _outputLength + bytes.Length));
        bytes.CopyTo(_output.AsSpan(_outputLength));
        _outputLength += bytes.Length;
    }

    private void Receive()
    {
        if (_tls is not null)
        {
            _tls.Receive(TakePlain);
            return;
        }

        int read = _socket.Receive(_input.AsSpan(_held), SocketFlags.None, out SocketError error);
        if (error == SocketError.WouldBlock)
            return;
        if (error != SocketError.Success || read == 0)
            throw new IOException($"the server closed the connection: {error}");
        Take(read);
    }

    /// <summary>Gives what was appended to a connection that sends it itself.</summary>
    protected ReadOnlySpan<byte> TakeOutput()
    {
        ReadOnlySpan<byte> output = _output.AsSpan(0, _outputLength);
        _outputLength = 0;
        return output;
    }

    protected void TakePlain(ReadOnlySpan<byte> bytes)
    {
        if (_input.Length - _held < bytes.Length)
            Array.Resize(ref _input, _held + bytes.Length);
        bytes.CopyTo(_input.AsSpan(_held));
        Take(bytes.Length);
    }

    private void Take(int read)
    {
        _held += read;
        int used = ReadFrames(_input.AsSpan(0, _held));
        _input.AsSpan(used, _held - used).CopyTo(_input);
        _held -= used;
        if (_held == _input.Length)
            Array.Resize(ref _input, _held * 2);
        if (_consumed > ReplenishBytes)
        {
            AppendWindowUpdate(0, _consumed);
            _consumed = 0;
        }
    }

    private void Flush()
    {
        if (_tls is not null && HasUnsent)
        {
            _tls.Send(_output.AsSpan(0, _outputLength));
            _outputLength = 0;
        }

        while (HasUnsent)
        {
            int sent = _socket.Send(_output.AsSpan(_sent, _outputLength - _sent), SocketFlags.None, out SocketError error);
            if (error == SocketError.WouldBlock)
                return;
            if (error != SocketError.Success)
                throw new IOException($"the server closed the connection: {error}");
            _sent += sent;
        }

        _sent = _outputLength = 0;
    }
}
