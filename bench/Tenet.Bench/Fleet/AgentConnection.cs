using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Tenet.Bench.Http2;

namespace Tenet.Bench.Fleet;

/// <summary>One attempt of an agent to connect, and the calls on it. Nothing blocks.</summary>
internal sealed partial class AgentConnection() : Http2Connection("", bufferBytes: 512)
{
    private const int PrefixBytes = 5;

    private readonly Dictionary<int, OpenCall> _calls = [];
    private nint _tls;
    private bool _isSecure;
    private bool _isBroken;

    /// <summary>Whether the server has sent its settings. Go's gRPC makes no call before.</summary>
    public bool IsReady { get; private set; }

    /// <summary>Whether the connection has ended, or a call on it has failed.</summary>
    public override bool IsDone => _isBroken;

    protected override bool MeasuresBandwidth => true;

    public void Dial(OpenSsl tls, IPAddress from, int port)
    {
        Socket.Blocking = false;
        Socket.Bind(new IPEndPoint(from, 0));
        SocketAddress to = new IPEndPoint(IPAddress.Loopback, port).Serialize();

        // A failure shows in the handshake.
        _ = BeginConnect(Descriptor, to.Buffer.Span, to.Size);
        _tls = tls.Open(Descriptor);
        AppendPreface();
    }

    public void Call(string method, IMessage request, Action<ReadOnlySpan<byte>> answered) =>
        AppendData(Begin(method, new OpenCall(answered, isStream: false)), Requests.Frame(request), end: true);

    public int Open(string method, Action<ReadOnlySpan<byte>> arrived) => Begin(method, new OpenCall(arrived, isStream: true));

    public void Send(int stream, IMessage request) => AppendData(stream, Requests.Frame(request), end: false);

    public override void Turn(bool readable)
    {
        if (!_isSecure)
        {
            int outcome = OpenSsl.Handshake(_tls);
            (_isSecure, _isBroken) = (outcome > 0, outcome < 0);
        }

        if (!_isSecure)
            return;
        if (readable)
            ReadAll();
        _isBroken |= !OpenSsl.Send(_tls, TakeOutput());
    }

    public void Close()
    {
        OpenSsl.Close(_tls);
        Dispose();
    }

    protected override void OnData(int stream, ReadOnlySpan<byte> data) => _calls[stream].Take(data);

    protected override void OnEnd(int stream) => _isBroken |= _calls.Remove(stream, out OpenCall? call) && !call.IsComplete;

    protected override void OnReset(int stream, int code) => OnEnd(stream);

    protected override void OnGoAway(int code) => _isBroken = true;

    protected override void OnBatch()
    {
    }

    [LibraryImport("libc", EntryPoint = "connect")]
    private static partial int BeginConnect(int descriptor, ReadOnlySpan<byte> address, int length);

    private int Begin(string method, OpenCall call)
    {
        int stream = AppendHeaders("/etcdserverpb." + method);
        _calls[stream] = call;
        return stream;
    }

    private void ReadAll()
    {
        Span<byte> plain = stackalloc byte[1024];
        int read;
        while ((read = OpenSsl.Receive(_tls, plain)) > 0)
        {
            IsReady = true;
            TakePlain(plain[..read]);
        }

        _isBroken |= read < 0;
    }

    private sealed class OpenCall(Action<ReadOnlySpan<byte>> arrived, bool isStream)
    {
        private byte[] _held = [];

        public bool IsComplete { get; private set; }

        public void Take(ReadOnlySpan<byte> data)
        {
            _held = [.. _held, .. data];
            while (_held.Length >= PrefixBytes)
            {
                int end = PrefixBytes + BinaryPrimitives.ReadInt32BigEndian(_held.AsSpan(1));
                if (end > _held.Length)
                    return;
                IsComplete = !isStream;
                arrived(_held.AsSpan(PrefixBytes..end));
                _held = _held[end..];
            }
        }
    }
}
