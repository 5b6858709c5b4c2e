using System.Net.Security;
using System.Runtime.CompilerServices;
using Tenet.Foundation;

namespace Tenet.Transport.Tls.Direct;

/// <summary>
/// The server's side of TLS, with OpenSSL called directly (docs/adr/0021-openssl-for-the-client-port.md). It has buffers only while bytes are under
/// way. An empty read waits until a record has arrived.
/// </summary>
/// <param name="connection">The encrypted bytes. It is disposed with this stream.</param>
internal sealed class DirectStream(Stream connection) : SequentialStream, ITlsStream
{
    private const int HandshakeReadBytes = 4 * 1024;
    private const int ReadBytes = 32 * 1024;

    /// <summary>What TLS usually adds to a write at most.</summary>
    private const int OverheadBytes = 512;

    /// <summary>The records of this much data fit an array that is not on the large object heap.</summary>
    private const int WriteBytesMax = 64 * 1024 - OverheadBytes;

    private static readonly TimeSpan LingerMax = TimeSpan.FromMilliseconds(250);

    private readonly ReceivedRecords _received = new();
    private readonly UnsentRecords _unsent = new();

    /// <summary>Records must be sent in the order of their encryption, and the connection may be shut down during a write.</summary>
    private readonly SemaphoreSlim _writing = new(1);
    private TlsEngine? _engine;
    private int _isReading;

    /// <summary>True if the last read got much. The next one then has twice the space.</summary>
    private bool _expectsMuch;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public Stream Stream => this;

    public string TargetHostName { get; private set; } = "";

    public SslApplicationProtocol NegotiatedApplicationProtocol { get; private set; }

    public Action? Closed { get; set; }

    public bool IsClosed { get; private set; }

    private TlsEngine Engine => _engine ?? throw new InvalidOperationException("the TLS handshake has not begun");

    /// <summary>True if the engine can answer without more input. An engine that has failed repeats its error.</summary>
    private bool CanDecrypt => !Engine.IsAtEnd && (Engine.HasRest || Engine.HasFailed || _received.HasWhole);

    /// <summary>Does the handshake. Nothing else may use or dispose the stream meanwhile.</summary>
    public async Task AcceptAsync(ServerContext context, Func<List<byte[]>, CertificateAlert> check, CancellationToken cancellation)
    {
        for (bool isComplete = false; !isComplete;)
        {
            if (!await ReceiveAsync(HandshakeReadBytes, cancellation))
                throw new EndOfStreamException();
            _engine ??= new TlsEngine(context);
            try
            {
                isComplete = _engine.Accept(_received, _unsent, check);
            }
            finally
            {
                TargetHostName = _engine.ServerName();
                await SendAsync(cancellation);
            }
        }

        NegotiatedApplicationProtocol = Engine.Protocol();
    }

    /// <summary>Lets a client read the alert. In TLS 1.3 it writes first, and would report only the reset of a closed connection.</summary>
    public async Task LingerAsync()
    {
        using CancellationTokenSource timeout = new(LingerMax);
        Task reading = connection.ReadAtLeastAsync(new byte[HandshakeReadBytes], HandshakeReadBytes, throwOnEndOfStream: false, timeout.Token).AsTask();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _isReading, 1) == 1)
            throw new NotSupportedException("another read of the connection is under way");
        try
        {
            while (!Engine.IsAtEnd && (CanDecrypt || await ReceiveAsync(_expectsMuch ? 2 * ReadBytes : ReadBytes, cancellationToken)))
            {
                int count = Decrypt(buffer.Span);
                if (count > 0 || buffer.IsEmpty)
                    return count;
            }

            return 0;
        }
        finally
        {
            Volatile.Write(ref _isReading, 0);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await _writing.WaitAsync(cancellationToken);
        try
        {
            while (!buffer.IsEmpty)
            {
                int count = Math.Min(buffer.Length, WriteBytesMax);
                _unsent.Reserve(count + OverheadBytes);
                Engine.Encrypt(buffer.Span[..count], _unsent);
                await SendAsync(cancellationToken);
                buffer = buffer[count..];
            }
        }
        finally
        {
            _writing.Release();
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>A completing pipe writes its remaining data with this method.</summary>
    public override void Write(byte[] buffer, int offset, int count) => WriteAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    public override Task FlushAsync(CancellationToken cancellationToken) => connection.FlushAsync(cancellationToken);

    public override void Flush() => connection.Flush();

    public async Task ShutdownAsync()
    {
        await _writing.WaitAsync();
        try
        {
            Engine.Shutdown(_unsent);
            await SendAsync(CancellationToken.None);
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>The buffers do not go back to the pool here, because the socket may still use them.</summary>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            IsClosed = true;
            Closed?.Invoke();
            _engine?.Dispose();
            connection.Dispose();
        }

        base.Dispose(disposing);
    }

    private int Decrypt(Span<byte> target)
    {
        int count = 0;
        while (count < target.Length && CanDecrypt)
            count += Engine.Decrypt(_received, target[count..]);
        return count;
    }

    /// <summary>Waits for a whole record. Returns false if the connection ends between two records.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> ReceiveAsync(int bufferBytes, CancellationToken cancellation)
    {
        if (_received.IsEmpty)
            _ = await connection.ReadAsync(Memory<byte>.Empty, cancellation);
        while (!_received.HasWhole)
        {
            int count = await connection.ReadAsync(_received.Reserve(bufferBytes), cancellation);
            _received.Advance(count);
            _expectsMuch = count > ReadBytes / 2;
            if (count == 0)
                return _received.IsEmpty ? false : throw new EndOfStreamException("the connection has ended within a TLS record");
        }

        return true;
    }

    private async ValueTask SendAsync(CancellationToken cancellation)
    {
        try
        {
            if (!_unsent.Bytes.IsEmpty)
                await connection.WriteAsync(_unsent.Bytes, cancellation);
        }
        finally
        {
            _unsent.Clear();
        }
    }
}
