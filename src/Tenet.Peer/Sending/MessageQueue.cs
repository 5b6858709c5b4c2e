using System.Diagnostics.CodeAnalysis;
using Tenet.Raft;

namespace Tenet.Peer.Sending;

/// <summary>A bounded queue of messages, and the signal for the thread that sends them. Adding never blocks and wakes nobody.</summary>
internal sealed class MessageQueue(int capacity)
{
    private readonly Queue<Message> _messages = new();
    private bool _closed;
    private bool _isWoken;

    /// <summary>True if messages wait and the sending thread has not been woken for them.</summary>
    public bool NeedsSender
    {
        get
        {
            lock (_messages)
                return _messages.Count > 0 && !_isWoken;
        }
    }

    /// <summary>Adds a message; false if the queue is full or closed.</summary>
    public bool TryAdd(Message message)
    {
        lock (_messages)
        {
            if (_closed || _messages.Count >= capacity)
                return false;
            _messages.Enqueue(message);
            return true;
        }
    }

    /// <summary>Gets the next message, if there is one.</summary>
    public bool TryTake([NotNullWhen(true)] out Message? message)
    {
        lock (_messages)
            return _messages.TryDequeue(out message);
    }

    /// <summary>Makes the present or the next <see cref="WaitForMore"/> return.</summary>
    public void Wake()
    {
        lock (_messages)
        {
            _isWoken = true;
            Monitor.Pulse(_messages);
        }
    }

    /// <summary>Blocks until <see cref="Wake"/>; false if the queue is closed and empty.</summary>
    public bool WaitForMore()
    {
        lock (_messages)
        {
            while (!_isWoken && !_closed)
                Monitor.Wait(_messages);
            bool hasWork = _isWoken || _messages.Count > 0;
            _isWoken = false;
            return hasWork;
        }
    }

    /// <summary>Closes the queue. Queued messages can still be taken.</summary>
    public void Close()
    {
        lock (_messages)
        {
            _closed = true;
            Monitor.Pulse(_messages);
        }
    }
}
