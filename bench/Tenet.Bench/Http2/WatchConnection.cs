using System.Buffers.Binary;
using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Http2;

/// <summary>One watch stream with many watchers of one key; counts the events that reach them.</summary>
/// <param name="key">The key.</param>
/// <param name="watchers">How many.</param>
/// <param name="arrived">Told how many events a message brought.</param>
internal sealed class WatchConnection(ByteString key, int watchers, Action<int>? arrived = null) : Http2Connection("/etcdserverpb.Watch/Watch")
{
    private readonly TaskCompletionSource _created = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private byte[] _held = new byte[64 * 1024];
    private int _heldLength;
    private int _createdCount;
    private long _events;
    private int _stream;
    private volatile bool _ended;

    /// <summary>Events that have arrived; readable from any thread.</summary>
    public long Events => Volatile.Read(ref _events);

    /// <summary>Completes when all watchers exist.</summary>
    public Task Created => _created.Task;

    public override bool IsDone => _ended;

    /// <summary>Ends the loop; the watchers go with the connection.</summary>
    public void Stop() => _ended = true;

    protected override void OnBatch()
    {
        if (_stream != 0)
            return;
        _stream = AppendHeaders();
        byte[] frame = Requests.Frame(new WatchRequest { CreateRequest = new() { Key = key } });
        for (int i = 0; i < watchers; i++)
            AppendData(_stream, frame, end: false);
    }

    protected override void OnEnd(int stream) => _ended = true;

    protected override void OnData(int stream, ReadOnlySpan<byte> data)
    {
        if (_held.Length - _heldLength < data.Length)
            Array.Resize(ref _held, Math.Max(_held.Length * 2, _heldLength + data.Length));
        data.CopyTo(_held.AsSpan(_heldLength));
        _heldLength += data.Length;
        int at = 0;
        while (_heldLength - at >= 5)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(_held.AsSpan(at + 1));
            if (_heldLength - at < 5 + length)
                break;
            OnMessage(_held.AsSpan(at + 5, length));
            at += 5 + length;
        }

        _held.AsSpan(at, _heldLength - at).CopyTo(_held);
        _heldLength -= at;
    }

    /// <summary>Counts the events of a response.</summary>
    private void OnMessage(ReadOnlySpan<byte> message)
    {
        const int CreatedField = 3, EventsField = 11;
        int events = 0;
        for (ProtoFields field = new(message); field.MoveNext();)
        {
            switch (field.Number)
            {
                case CreatedField when field.Value == 1:
                    if (++_createdCount == watchers)
                        _created.TrySetResult();
                    break;
                case EventsField:
                    events++;
                    break;
            }
        }

        Volatile.Write(ref _events, _events + events);
        arrived?.Invoke(events);
    }
}
