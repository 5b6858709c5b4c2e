using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Tenet.Transport.Tls;

namespace Tenet.Transport.Listening;

/// <summary>Gives access to the data of a connection without Kestrel's pipes: directly on the socket, if there is one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ConnectionStreams
{
    /// <summary>Gets the stream of a connection, after TLS if it is used. An empty read waits until data has arrived.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Stream Stream(this ConnectionContext connection) => connection.Features.Get<TlsSession>()?.Stream ?? connection.PlainStream();

    /// <summary>Gets the stream of a connection before TLS.</summary>
    internal static Stream PlainStream(this ConnectionContext connection) =>
        connection is SocketConnection socket ? new SocketStream(socket) : new DuplexPipeStream(connection.Transport);

    /// <summary>Gets the stream for the TLS records of a connection. Nothing else may write to the connection.</summary>
    internal static Stream RecordStream(this ConnectionContext connection) =>
        connection is not SocketConnection && connection.Features.Get<IConnectionSocketFeature>() is { } kestrel
            ? new SocketWriteStream(connection.Transport, kestrel.Socket, connection.Abort)
            : connection.PlainStream();

    /// <summary>Gets the first bytes that have arrived without consuming them.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="buffer">Receives the bytes.</param>
    /// <param name="cancellation">Stops waiting for the first byte.</param>
    /// <returns>The number of bytes; 0 if the client has closed the connection.</returns>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask<int> PeekAsync(this ConnectionContext connection, Memory<byte> buffer, CancellationToken cancellation)
    {
        if (connection is SocketConnection { SocketPipes: null } socket && connection.Features.Get<TlsSession>() is null)
            return await socket.PeekAsync(buffer, cancellation);
        PipeReader input = connection.Transport.Input;
        ReadResult read = await input.ReadAsync(cancellation);
        int count = (int)Math.Min(read.Buffer.Length, buffer.Length);
        read.Buffer.Slice(0, count).CopyTo(buffer.Span);
        // Nothing is consumed or marked as examined, so the next reader gets the same bytes immediately.
        input.AdvanceTo(read.Buffer.Start);
        return count;
    }
}
