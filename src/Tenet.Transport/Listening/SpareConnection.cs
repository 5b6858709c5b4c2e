using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;

namespace Tenet.Transport.Listening;

/// <summary>
/// A feature of a connection that came when clients had used up their file descriptors. It has one of a few spare ones, so that an operator can ask
/// what is wrong, and other clients can be told. It is only for short calls.
/// </summary>
internal sealed class SpareConnection(ConnectionContext connection, SafeHandle descriptor)
{
    private volatile bool _isAdmitted;

    public bool IsClosed => descriptor.IsClosed;

    /// <summary>True once its first bytes have shown what it is, and the server has taken it.</summary>
    public bool IsAdmitted
    {
        get => _isAdmitted;
        set => _isAdmitted = value;
    }

    public void Close() => connection.Abort();
}

/// <summary>The spare connections of one kind of listener, oldest first.</summary>
/// <remarks>No other lock is taken under <c>_lock</c>.</remarks>
internal sealed class SpareConnections
{
    private readonly Lock _lock = new();
    private readonly List<SpareConnection> _open = [];

    /// <summary>
    /// Adds one. If there are too many, it closes the oldest of the larger group: those that are admitted, or those that have said nothing yet. So
    /// silent connections neither keep a newcomer out, nor end the calls of the few that are served.
    /// </summary>
    public void Add(SpareConnection newcomer, int max)
    {
        SpareConnection? displaced = null;
        lock (_lock)
        {
            _open.RemoveAll(static one => one.IsClosed);
            if (_open.Count >= max)
            {
                bool mostAreAdmitted = 2 * _open.Count(static one => one.IsAdmitted) > _open.Count;
                displaced = _open.Find(one => one.IsAdmitted == mostAreAdmitted) ?? _open[0];
                _open.Remove(displaced);
            }

            _open.Add(newcomer);
        }

        displaced?.Close();
    }
}
