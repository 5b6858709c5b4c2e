using System.IO.Pipelines;
using System.Net.Sockets;

namespace Tenet.Transport.Listening;

/// <summary>
/// The bytes of a connection of Kestrel's, before TLS. TLS is its only writer, so writes go straight to the socket. The pipe would copy each into blocks
/// of 4 KiB first.
/// </summary>
internal sealed class SocketWriteStream(IDuplexPipe pipes, Socket socket, Action abort) : DuplexPipeStream(pipes)
{
    /// <summary>As with the pipe, a write to a lost connection does not fail. Its user sees that the connection has ended.</summary>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            while (!buffer.IsEmpty)
                buffer = buffer[await socket.SendAsync(buffer, cancellationToken)..];
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            abort();
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
