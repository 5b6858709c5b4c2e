using System.Net.Sockets;
using Tenet.Foundation;
using Tenet.Peer.Framing;

namespace Tenet.Peer.Sending;

/// <summary>
/// A connection for a stream, from the first attempt to connect until its end. It is ended if no data arrives for too long.
/// </summary>
internal sealed class StreamAttempt : IDisposable
{
    private readonly CancellationTokenSource _end;
    private readonly long _dialTicks;
    private readonly long _readTicks;
    private readonly Lock _lock = new();
    private CancellationTokenRegistration _shutdown;
    private FrameSource? _source;
    private long _seen;
    private long _deadline;
    private bool _disposed;

    public StreamAttempt(PeerContext context, CancellationToken stopping)
    {
        _end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        _readTicks = context.Clock.TimestampsOf(context.Options.ReadTimeout);
        _dialTicks = context.Clock.TimestampsOf(context.Options.DialTimeout);
        _deadline = context.Clock.GetTimestamp() + _dialTicks + _readTicks;
    }

    public CancellationToken Token => _end.Token;

    /// <summary>True if a thread may block in a read, because ending the connection wakes it.</summary>
    public bool CanBlock { get; private set; }

    /// <summary>Records the socket of the new connection.</summary>
    public void Opened(Socket socket)
    {
        _shutdown = _end.Token.UnsafeRegister(static socket => Shutdown((Socket)socket!), socket);
        CanBlock = true;
    }

    public void Connected(FrameSource source) => Volatile.Write(ref _source, source);

    public void Watch(long now)
    {
        if (Volatile.Read(ref _source) is { } source && source.Received != _seen)
        {
            _seen = source.Received;
            _deadline = now + _readTicks;
        }
        else if (now >= _deadline)
        {
            lock (_lock)
            {
                if (!_disposed)
                    _end.Cancel();
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
            _disposed = true;
        _shutdown.Dispose();
        _end.Dispose();
    }

    private static void Shutdown(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // The connection has ended already.
        }
    }
}
