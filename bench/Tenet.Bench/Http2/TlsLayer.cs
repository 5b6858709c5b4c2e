using System.Net.Security;
using System.Net.Sockets;
using System.Threading.Tasks.Sources;
using Tenet.Foundation;

namespace Tenet.Bench.Http2;

/// <summary>TLS on a socket that <see cref="ConnectionLoop"/> polls. A read of <see cref="SslStream"/> waits until the loop completes it, on the loop's thread.</summary>
internal sealed class TlsLayer : SequentialStream, IValueTaskSource<int>
{
    private readonly Socket _socket;
    private readonly SslStream _tls;
    private readonly byte[] _plain = new byte[64 * 1024];
    private ManualResetValueTaskSourceCore<int> _arrival;
    private Memory<byte> _wanted;
    private ValueTask<int> _reading;

    /// <summary>Does the handshake on a socket that still blocks.</summary>
    public TlsLayer(Socket socket, SslClientAuthenticationOptions options)
    {
        _socket = socket;
        _tls = new SslStream(this, leaveInnerStreamOpen: true);
        _tls.AuthenticateAsClient(options);
        BeginRead();
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    /// <summary>Reads the socket, which must be readable, and passes on what that decrypts.</summary>
    public void Receive(Action<ReadOnlySpan<byte>> take)
    {
        _arrival.SetResult(_socket.Receive(_wanted.Span));
        while (_reading.IsCompleted)
        {
            int read = _reading.GetAwaiter().GetResult();
            if (read == 0)
                throw new IOException("the server closed the connection");
            take(_plain.AsSpan(0, read));
            BeginRead();
        }
    }

    /// <summary>Encrypts and sends. Waits if the server does not read.</summary>
    public void Send(ReadOnlySpan<byte> bytes) => _tls.Write(bytes);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _wanted = buffer;
        _arrival.Reset();
        return new ValueTask<int>(this, _arrival.Version);
    }

    public override int Read(byte[] buffer, int offset, int count) => _socket.Receive(buffer, offset, count, SocketFlags.None);

    public override void Write(ReadOnlySpan<byte> buffer) => _socket.Send(buffer);

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    int IValueTaskSource<int>.GetResult(short token) => _arrival.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _arrival.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _arrival.OnCompleted(continuation, state, token, flags);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _tls.Dispose();
        base.Dispose(disposing);
    }

#pragma warning disable CA2012 // Receive takes its result, once.
    private void BeginRead() => _reading = _tls.ReadAsync(_plain);
#pragma warning restore CA2012
}
