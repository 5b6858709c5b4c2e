using Microsoft.AspNetCore.Connections;

namespace Tenet.Transport.Tls;

/// <summary>
/// Limits the number of connections in one stage of the handshake. When the limit is exceeded, the oldest is cancelled: a handshake takes milliseconds, so the
/// oldest of many will hardly complete, and new clients are still served.
/// </summary>
internal sealed class PendingHandshakes(int max)
{
    public const string TooMany = "too many handshakes at once";

    private readonly LinkedList<ConnectionContext> _pending = new();
    private readonly Lock _lock = new();

    public LinkedListNode<ConnectionContext> Enter(ConnectionContext connection)
    {
        ConnectionContext? oldest = null;
        LinkedListNode<ConnectionContext> entry;
        lock (_lock)
        {
            if (_pending.Count >= max)
            {
                oldest = _pending.First!.Value;
                _pending.RemoveFirst();
            }

            entry = _pending.AddLast(connection);
        }

        oldest?.Abort(new ConnectionAbortedException(TooMany));
        return entry;
    }

    /// <summary>Removes a handshake. Returns false if it was cancelled.</summary>
    public bool Leave(LinkedListNode<ConnectionContext> entry)
    {
        lock (_lock)
        {
            if (entry.List is null)
                return false;
            _pending.Remove(entry);
            return true;
        }
    }
}
