using System.Net;
using System.Net.Sockets;
using Tenet.Foundation;
using Tenet.Foundation.Net;

namespace Tenet.Client.Calls.Http2;

/// <summary>
/// A connection whose asynchronous reads block. Code that awaits them stays on its own thread, which the system wakes directly. Otherwise a
/// thread of the runtime would be woken first, and then a pool thread.
/// </summary>
internal sealed class BlockingConnection : SequentialStream
{
    /// <summary>The socket's send buffer has space for this many bytes whenever the socket is writable. A TLS record is shorter.</summary>
    private const int BytesAtOnceMax = 20_000;

    private readonly Socket _socket;
    private readonly NetworkStream _stream;
    private readonly CancellationTokenRegistration _limit;
    private readonly bool _writesBlock;

    private BlockingConnection(Socket socket, bool writesBlock, CancellationTokenRegistration limit) =>
        (_socket, _stream, _writesBlock, _limit) = (socket, new NetworkStream(socket, ownsSocket: true), writesBlock, limit);

    public override bool CanRead => true;

    public override bool CanWrite => true;

    /// <summary>Connects synchronously. Calling an asynchronous method of the socket would make all later reads slower.</summary>
    /// <param name="endPoint">Where to connect.</param>
    /// <param name="writesBlock">True if writes must not use the thread pool, even if they have to wait.</param>
    /// <param name="limit">Closes the connection when it is cancelled, even after this call: nothing else ends a blocking operation.</param>
    /// <exception cref="SocketException">There is no answer.</exception>
    public static BlockingConnection Open(EndPoint endPoint, bool writesBlock, CancellationToken limit)
    {
        Socket socket = endPoint is IPEndPoint ? Outgoing.TcpSocket(endPoint.AddressFamily) : new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        CancellationTokenRegistration registration = limit.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket);
        try
        {
            socket.Connect(endPoint);
            return new BlockingConnection(socket, writesBlock, registration);
        }
        catch
        {
            registration.Dispose();
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Does nothing, because nothing is buffered. The base method would continue on a pool thread, which later reads would block.</summary>
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return new(_stream.Read(buffer.Span));
        }
        catch (IOException failure)
        {
            return ValueTask.FromException<int>(failure);
        }
    }

    /// <summary>
    /// Sends on this thread, or on a pool thread if the write might block: the server may be waiting for this thread to read its responses.
    /// </summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            if (!_writesBlock && MayBlock(buffer.Length))
                return new(Task.Run(() => _stream.Write(buffer.Span), CancellationToken.None));
            _stream.Write(buffer.Span);
            return default;
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            return ValueTask.FromException(failure);
        }
    }

    protected override void Dispose(bool disposing)
    {
        _limit.Dispose();
        _stream.Dispose();
        base.Dispose(disposing);
    }

    private bool MayBlock(int bytes) => bytes > BytesAtOnceMax || !_socket.Poll(TimeSpan.Zero, SelectMode.SelectWrite);
}
