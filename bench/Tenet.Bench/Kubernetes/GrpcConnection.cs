using System.Buffers;
using System.Buffers.Binary;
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

    public bool IsClosed { get; set; }

    public override bool IsDone => IsClosed;

    protected override bool MeasuresBandwidth => true;

    /// <summary>Makes a call with one response. A refusal ends the loop.</summary>
    public void Call(IMessage request, Action<ReadOnlySpan<byte>> answered, string? otherPath = null) => Add(otherPath, request, new OpenCall(answered, isStream: false));

    /// <summary>Opens a stream with one request.</summary>
    public void Open(IMessage request, Action<ReadOnlySpan<byte>> arrived) => Add(null, request, new OpenCall(arrived, isStream: true));

    protected override void OnBatch()
    {
        while (_unsent.TryPeek(out (string? Path, byte[] Frame, OpenCall Call) next) && SendWindow >= next.Frame.Length)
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
        _unsent.Enqueue((otherPath, Requests.Frame(request), call));
        OnBatch();
    }

    private sealed class OpenCall(Action<ReadOnlySpan<byte>> arrived, bool isStream)
    {
        private byte[] _held = [];
        private int _heldLength;

        public bool IsStream => isStream;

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
