using System.Net.Sockets;
using Tenet.Foundation;

namespace Tenet.Transport.Listening;

/// <summary>
/// The bytes of an accepted socket, before TLS. It uses the socket directly until the connection starts its pipes, and the pipes from then on.
/// </summary>
/// <remarks>
/// A socket must have one reader. TLS takes its stream before the protocol is known. If that is HTTP/1, the pipes start after the handshake, and
/// they read the socket by themselves. A stream that stayed on the socket would get only some of the TLS records.
/// </remarks>
internal sealed class SocketStream(SocketConnection connection) : SequentialStream
{
    private readonly NetworkStream _direct = new(connection.Socket, ownsSocket: false);
    private DuplexPipeStream? _piped;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    private Stream Current => connection.SocketPipes is { } pipes ? _piped ??= new DuplexPipeStream(pipes) : _direct;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => Current.ReadAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        Current.ReadAsync(buffer, offset, count, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => Current.WriteAsync(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        Current.WriteAsync(buffer, offset, count, cancellationToken);

    public override void Write(byte[] buffer, int offset, int count) => Current.Write(buffer, offset, count);

    public override Task FlushAsync(CancellationToken cancellationToken) => Current.FlushAsync(cancellationToken);

    public override void Flush() => Current.Flush();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _direct.Dispose();
        base.Dispose(disposing);
    }
}
