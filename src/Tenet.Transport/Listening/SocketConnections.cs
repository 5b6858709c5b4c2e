using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Tenet.Transport.Listening;

/// <summary>Listens on sockets. Accepted connections can be used directly or with the pipes that Kestrel needs.</summary>
/// <param name="bind">Creates a bound socket.</param>
/// <param name="log">Receives Kestrel's log lines.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SocketConnections(Func<EndPoint, Socket> bind, ILoggerFactory log) : IConnectionListenerFactory, IDisposable
{
    /// <summary>How much a connection with pipes reads before its request takes it. Kestrel's default of 1 MiB would let waiting requests fill the memory.</summary>
    internal const int ReadAheadBytes = 64 * 1024;

    private readonly SocketConnectionContextFactory _pipes = new(new SocketConnectionFactoryOptions { MaxReadBufferSize = ReadAheadBytes }, log.CreateLogger(nameof(SocketConnections)));

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        Socket socket;
        try
        {
            socket = bind(endpoint);
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(taken.Message, taken);
        }

        socket.Listen(ListenSocket.Backlog);
        return new ValueTask<IConnectionListener>(new Listener(socket, _pipes));
    }

    /// <summary>Releases the resources of the pipes. All connections must be closed.</summary>
    public void Dispose() => _pipes.Dispose();

    private sealed class Listener(Socket socket, SocketConnectionContextFactory pipes) : IConnectionListener
    {
        public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                try
                {
                    Socket accepted = await socket.AcceptAsync(cancellationToken);
                    if (accepted.LocalEndPoint is IPEndPoint)
                        accepted.NoDelay = true;
                    return new SocketConnection(accepted, pipes);
                }
                catch (ObjectDisposedException)
                {
                    return null;
                }
                catch (SocketException ended) when (ended.SocketErrorCode == SocketError.OperationAborted)
                {
                    return null;
                }
                catch (SocketException ended) when (ended.SocketErrorCode == SocketError.ConnectionReset)
                {
                    // The client has closed the connection before it was accepted.
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            socket.Dispose();
            return ValueTask.CompletedTask;
        }

        public ValueTask DisposeAsync() => UnbindAsync();
    }
}
