using Tenet.Foundation;

namespace Tenet.Raft.Tracking;

/// <summary>The window of append messages in flight to one member, bounded by number and by payload bytes.</summary>
internal sealed class Inflights(int messagesMax, ulong bytesMax)
{
    private readonly Queue<(ulong Index, ulong Bytes)> _messages = new();
    private ulong _bytes;

    /// <summary>The limit for payload bytes; 0 for none.</summary>
    public ulong BytesMax { get; set; } = bytesMax;

    /// <summary>The number of messages in flight.</summary>
    public int Count => _messages.Count;

    /// <summary>True if nothing more may be sent. The message that reaches the byte limit is still allowed.</summary>
    public bool IsFull => _messages.Count >= messagesMax || (BytesMax != 0 && _bytes >= BytesMax);

    /// <summary>Adds a sent message whose last entry has this index. Indexes must not decrease.</summary>
    public void Add(ulong index, ulong bytes)
    {
        Invariant.That(!IsFull, $"cannot add index {index} into a full window");
        _messages.Enqueue((index, bytes));
        _bytes += bytes;
    }

    /// <summary>Removes the messages up to the acknowledged index.</summary>
    public void Release(ulong index)
    {
        while (_messages.TryPeek(out (ulong Index, ulong Bytes) oldest) && oldest.Index <= index)
        {
            _bytes -= oldest.Bytes;
            _messages.Dequeue();
        }
    }

    /// <summary>Removes all messages.</summary>
    public void Clear()
    {
        _messages.Clear();
        _bytes = 0;
    }
}

/// <summary>The limits for messages in flight to one member.</summary>
internal readonly record struct InflightLimits(int MessagesMax, ulong BytesMax)
{
    /// <summary>An empty window of that size.</summary>
    public Inflights NewWindow() => new(MessagesMax, BytesMax);
}
