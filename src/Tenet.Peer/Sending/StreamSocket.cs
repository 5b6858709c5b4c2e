using System.Net;
using System.Net.Sockets;
using Tenet.Foundation;
using Tenet.Foundation.Threads;

namespace Tenet.Peer.Sending;

/// <summary>
/// The socket of an incoming stream, which uses blocking calls only. After a single asynchronous call the runtime watches a socket for good, and each
/// message would wake the runtime's thread before it wakes the reader. So what has to be asynchronous, the connect and the handshakes, waits on a
/// thread of its own.
/// </summary>
internal sealed class StreamSocket(Socket socket) : SequentialStream
{
    /// <summary>A reader that gets more than this without a pause is behind. The loops' own threads then work while it reads.</summary>
    private const int BurstBytes = 128 * 1024;

    /// <summary>TLS and HTTP ask for a message in several pieces. With this buffer, one system call gets them all.</summary>
    private readonly byte[] _ahead = new byte[32 * 1024];

    private ReadOnlyMemory<byte> _unread;
    private bool _wasDrained = true;
    private int _burst;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    /// <summary>Connects a socket. Cancellation closes it.</summary>
    public static async ValueTask ConnectAsync(Socket socket, EndPoint target, CancellationToken cancellation) =>
        await WaitAsync(socket, () => socket.Connect(target), cancellation);

    /// <summary>An empty read does not wait. TLS makes one before each record, only to put off renting its buffer.</summary>
    public override int Read(Span<byte> buffer)
    {
        if (buffer.IsEmpty || !_unread.IsEmpty)
            return TakeUnread(buffer);
        if (buffer.Length >= _ahead.Length)
            return Receive(buffer);
        _unread = _ahead.AsMemory(0, Receive(_ahead));
        return TakeUnread(buffer);
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_unread.IsEmpty)
            return TakeUnread(buffer.Span);
        try
        {
            if (!socket.Poll(0, SelectMode.SelectRead))
                await WaitAsync(socket, () => socket.Poll(-1, SelectMode.SelectRead), cancellationToken);
            return buffer.IsEmpty ? 0 : socket.Receive(buffer.Span);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            throw Broken(failure);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>Only a handshake and one request are written. They fit into the socket's buffer, so this does not wait.</summary>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            socket.Send(buffer);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            throw Broken(failure);
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            socket.Dispose();
        base.Dispose(disposing);
    }

    private int TakeUnread(Span<byte> buffer)
    {
        int count = Math.Min(buffer.Length, _unread.Length);
        _unread.Span[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    /// <summary>Runs the errands of this thread when it has read everything, so that all messages that have arrived share one turn and one sync.</summary>
    private int Receive(Span<byte> buffer)
    {
        try
        {
            if (_burst > BurstBytes)
                Errands.HandOver();
            if (_wasDrained || socket.Available == 0)
            {
                _burst = 0;
                Errands.Run();
            }

            int read = socket.Receive(buffer);
            _wasDrained = read < buffer.Length;
            _burst = Math.Min(_burst, BurstBytes) + read;
            return read;
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            throw Broken(failure);
        }
    }

    /// <summary>Callers find the socket's error in the inner exception, as with a <see cref="NetworkStream"/>.</summary>
    private static IOException Broken(Exception failure) => new(failure.Message, failure);

    private static async Task WaitAsync(Socket socket, Action wait, CancellationToken cancellation)
    {
        try
        {
            await using CancellationTokenRegistration closing = cancellation.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket);
            await OwnThread.RunAsync("tenet peer dialer", wait);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException && cancellation.IsCancellationRequested)
        {
            // The socket was closed to end the wait.
        }

        cancellation.ThrowIfCancellationRequested();
    }
}
