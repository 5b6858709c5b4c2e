using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Tenet.Transport.Listening;

/// <summary>An accepted socket. Its pipes are created when they are first used; nothing is read before.</summary>
internal sealed class SocketConnection : DefaultConnectionContext, IConnectionSocketFeature
{
    private readonly SocketConnectionContextFactory _pipes;
    private readonly Lock _lock = new();
    private ConnectionContext? _piped;
    private IDuplexPipe? _transport;
    private CancellationToken? _closed;
    private bool _isClosed;

    public SocketConnection(Socket socket, SocketConnectionContextFactory pipes)
    {
        _pipes = pipes;
        Socket = socket;
        LocalEndPoint = socket.LocalEndPoint;
        RemoteEndPoint = socket.RemoteEndPoint;
        Features.Set<IConnectionSocketFeature>(this);
        // Set by the base class; its token is not used here.
        _closed = null;
    }

    public Socket Socket { get; }

    /// <summary>The pipes that use the socket, below TLS; null until something has asked for <see cref="Transport"/> or <see cref="ConnectionClosed"/>.</summary>
    public IDuplexPipe? SocketPipes => _piped?.Transport;

    public override IDuplexPipe Transport
    {
        get => _transport ??= Piped().Transport;
        set => _transport = value;
    }

    public override CancellationToken ConnectionClosed
    {
        get => _closed ??= Piped().ConnectionClosed;
        set => _closed = value;
    }

    /// <summary>Gets the first bytes without consuming them; 0 if the client has closed the connection.</summary>
    public async ValueTask<int> PeekAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            return await Socket.ReceiveAsync(buffer, SocketFlags.Peek, cancellation);
        }
        catch (SocketException failure)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        ConnectionContext? piped;
        lock (_lock)
        {
            _isClosed = true;
            piped = _piped;
        }

        if (piped is not null)
            piped.Abort(abortReason);
        else
            Socket.Dispose();
    }

    public override async ValueTask DisposeAsync()
    {
        ConnectionContext? piped;
        lock (_lock)
        {
            _isClosed = true;
            piped = _piped;
        }

        if (piped is not null)
        {
            await piped.DisposeAsync();
        }
        else
        {
            try
            {
                Socket.Shutdown(SocketShutdown.Both);
            }
            catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
            {
                // The connection has ended already.
            }

            Socket.Dispose();
        }

        await base.DisposeAsync();
    }

    private ConnectionContext Piped()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isClosed && _piped is null, this);
            return _piped ??= _pipes.Create(Socket);
        }
    }
}
