using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using Google.Protobuf;
using Tenet.Bench.Http2;

namespace Tenet.Bench.Kubernetes;

/// <summary>A connection to one member, which behaves like one of etcd's Go client. Belongs to the thread of <see cref="ConnectionLoop"/>.</summary>
/// <param name="path">The method of most calls, and of the first.</param>
internal sealed class GrpcConnection(string path) : Http2Connection(path)
{
    private const int PrefixBytes = 5;

    private readonly Dictionary<int, OpenCall> _calls = [];
    private readonly Queue<(string? Path, byte[] Frame, OpenCall Call)> _unsent = new();
    private GrpcConnection? _successor;
    private long _toldAt;
    private bool _isInLoop;

    /// <summary>Begins to open the connection that takes the new calls after a GOAWAY.</summary>
    public required Func<GrpcConnection> Reconnect { get; init; }

    public bool IsClosed { get; set; }

    public override bool IsDone => IsClosed;

    protected override bool MeasuresBandwidth => true;

    /// <summary>Makes a call with one response. A refusal ends the loop.</summary>
    public void Call(IMessage request, Action<ReadOnlySpan<byte>> answered, string? otherPath = null) => Add(otherPath, request, new OpenCall(answered, broken: null));

    /// <summary>Opens a stream with one request. <paramref name="broken"/> is called if the member closes the connection after a GOAWAY.</summary>
    public void Open(IMessage request, Action<ReadOnlySpan<byte>> arrived, Action broken) => Add(null, request, new OpenCall(arrived, broken));

    public override void Turn(bool readable)
    {
        _isInLoop = true;
        try
        {
            base.Turn(readable);
        }
        catch (Exception failure) when (failure is IOException or SocketException && _successor is not null)
        {
            if (_calls.Values.Count(static call => !call.IsStream) is > 0 and var failed)
                throw new IOException($"{failed} calls had no answer when the member closed their connection, {Stopwatch.GetElapsedTime(_toldAt)} after its GOAWAY", failure);
            IsClosed = true;
            foreach (OpenCall stream in _calls.Values)
                stream.Broken!();
            _calls.Clear();
        }
    }

    protected override void OnGoAway(int code)
    {
        if (code != 0)
            base.OnGoAway(code);
        if (_successor is not null)
            return;
        _toldAt = Stopwatch.GetTimestamp();
        _successor = Reconnect();
        while (_unsent.TryDequeue(out (string? Path, byte[] Frame, OpenCall Call) next))
            _successor._unsent.Enqueue(next);
    }

    protected override void OnBatch()
    {
        while (_isInLoop && _unsent.TryPeek(out (string? Path, byte[] Frame, OpenCall Call) next) && SendWindow >= next.Frame.Length)
        {
            _unsent.Dequeue();
            int stream = next.Path is null ? AppendHeaders() : AppendHeaders(next.Path);
            AppendData(stream, next.Frame, end: !next.Call.IsStream);
            _calls[stream] = next.Call;
        }
    }

    protected override void OnData(int stream, ReadOnlySpan<byte> data) => _calls[stream].Take(data);

    protected override void OnEnd(int stream)
    {
        if (!_calls.Remove(stream, out OpenCall? call) || call.IsStream || !call.IsAnswered)
            throw new IOException("the server refused a call or ended a watch");
    }

    private void Add(string? otherPath, IMessage request, OpenCall call)
    {
        if (_successor is not null)
        {
            _successor.Add(otherPath, request, call);
            return;
        }

        _unsent.Enqueue((otherPath, Requests.Frame(request), call));
        OnBatch();
    }

    private sealed class OpenCall(Action<ReadOnlySpan<byte>> arrived, Action? broken)
    {
        private byte[] _held = [];
        private int _heldLength;

        public bool IsStream => broken is not null;

        public Action? Broken => broken;

        public bool IsAnswered { get; private set; }

        public void Take(ReadOnlySpan<byte> data)
        {
            if (_heldLength == 0)
            {
                Hold(data[Deliver(data)..]);
                return;
            }

            Hold(data);
            int used = Deliver(_held.AsSpan(0, _heldLength));
            if (used == 0)
                return;
            _held.AsSpan(used, _heldLength - used).CopyTo(_held);
            _heldLength -= used;
            if (_heldLength == 0)
                Replace([]);
        }

        private void Hold(ReadOnlySpan<byte> data)
        {
            if (_held.Length < _heldLength + data.Length)
                Replace(ArrayPool<byte>.Shared.Rent(4 * (_heldLength + data.Length)));
            data.CopyTo(_held.AsSpan(_heldLength));
            _heldLength += data.Length;
        }

        private void Replace(byte[] buffer)
        {
            _held.AsSpan(0, _heldLength).CopyTo(buffer);
            ArrayPool<byte>.Shared.Return(_held);
            _held = buffer;
        }

        /// <returns>The bytes of all whole messages.</returns>
        private int Deliver(ReadOnlySpan<byte> bytes)
        {
            int at = 0;
            while (bytes.Length - at >= PrefixBytes)
            {
                int length = BinaryPrimitives.ReadInt32BigEndian(bytes[(at + 1)..]);
                if (bytes.Length - at - PrefixBytes < length)
                    break;
                IsAnswered = true;
                arrived(bytes.Slice(at + PrefixBytes, length));
                at += PrefixBytes + length;
            }

            return at;
        }
    }
}
