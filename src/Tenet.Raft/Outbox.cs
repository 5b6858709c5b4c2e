namespace Tenet.Raft;

/// <summary>The core's messages and read states since the last Ready.</summary>
internal sealed class Outbox
{
    private List<Message> _messages = [];
    private List<Message> _afterAppend = [];
    private List<ReadState> _readStates = [];

    /// <summary>True if nothing is queued.</summary>
    public bool IsEmpty => _messages.Count == 0 && _afterAppend.Count == 0 && _readStates.Count == 0;

    /// <summary>Queues a message for a peer that may be sent at once.</summary>
    public void Add(Message message) => _messages.Add(message);

    /// <summary>Queues a message for a peer or this member that must wait until the current log and hard state are durable.</summary>
    public void AddAfterAppend(Message message) => _afterAppend.Add(message);

    /// <summary>An answer to a read request.</summary>
    public void Add(ReadState state) => _readStates.Add(state);

    /// <summary>Removes and returns the messages.</summary>
    public IReadOnlyList<Message> TakeMessages() => _messages.Count == 0 ? [] : Drain(ref _messages);

    /// <summary>Removes and returns the messages that wait for storage.</summary>
    public IReadOnlyList<Message> TakeAfterAppend() => _afterAppend.Count == 0 ? [] : Drain(ref _afterAppend);

    /// <summary>Removes and returns the read states.</summary>
    public IReadOnlyList<ReadState> TakeReadStates() => _readStates.Count == 0 ? [] : Drain(ref _readStates);

    private static List<T> Drain<T>(ref List<T> list)
    {
        List<T> taken = list;
        list = [];
        return taken;
    }
}
