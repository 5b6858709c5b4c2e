using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Text;

namespace Tenet.Peer.Sending;

/// <summary>Tracks whether a peer can be reached, and since when.</summary>
internal sealed class PeerActivity
{
    private readonly PeerContext _context;
    private readonly string _hexId;
    private readonly Gauge _active;
    private readonly Counter _disconnected;
    private readonly Func<bool> _hasAllStreams;
    private readonly Lock _lock = new();
    private long? _since;

    public PeerActivity(PeerContext context, ulong peer, Func<bool> hasAllStreams)
    {
        _context = context;
        _hasAllStreams = hasAllStreams;
        _hexId = HexId.Text(peer);
        _active = context.Metrics.ActivePeers.With(context.LocalHexId, _hexId);
        _disconnected = context.Metrics.DisconnectedPeers.With(context.LocalHexId, _hexId);
    }

    /// <summary>The clock's timestamp since when the peer can be reached; null if it cannot.</summary>
    public long? Since
    {
        get
        {
            lock (_lock)
                return _since;
        }
    }

    /// <summary>Records a successful communication.</summary>
    public void Activate()
    {
        lock (_lock)
        {
            if (_since is not null)
                return;
            _since = _context.Clock.GetTimestamp();
            _active.Set(1);
        }

        _context.Log.Info("peer became active", new LogField("peer-id", _hexId));
    }

    /// <summary>Records a failed communication.</summary>
    /// <param name="action">The action: dial, read, write.</param>
    /// <param name="source">The kind of connection.</param>
    /// <param name="reason">The reason.</param>
    public void Deactivate(string action, string source, string reason)
    {
        lock (_lock)
        {
            // A request to a former address fails long after the streams have found the new one. Only a new stream would activate the peer again.
            if (_since is null || _hasAllStreams())
                return;
            _since = null;
            _active.Set(0);
            _disconnected.Increment();
        }

        _context.Log.Warn(
            "peer became inactive (message send to peer failed)",
            new("peer-id", _hexId),
            new("error", $"failed to {action} {_hexId} on {source} ({reason})"));
    }

    /// <summary>Resets the state because the peer was removed.</summary>
    public void Forget()
    {
        lock (_lock)
        {
            _since = null;
            _active.Set(0);
        }
    }
}
