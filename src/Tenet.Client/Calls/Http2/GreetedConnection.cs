using System.Runtime.CompilerServices;
using Tenet.Foundation;
using Tenet.Protocol.Http2;

namespace Tenet.Client.Calls.Http2;

/// <summary>
/// A connection of HttpClient that carries no request before the server's SETTINGS have arrived. A proxy in front of a stopped member
/// accepts connections too, and a write that was sent there could not be repeated elsewhere.
/// </summary>
/// <remarks>HttpClient uses a connection when its first write, the client's preface, has completed. So that write waits for the server.</remarks>
internal sealed class GreetedConnection(Stream inner, ChannelConnections owner, ChannelOptions options) : SequentialStream
{
    private const int FrameHeadBytes = 9, TypeOffset = 3;

    private readonly TaskCompletionSource _greeted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Ends reads and writes, which disposing a custom stream may not do. It is never disposed, and it owns no timer.</summary>
    private readonly CancellationTokenSource _closed = new();
    private ReadOnlyMemory<byte> _readAhead;
    private bool _hasSentHeaders;
    private volatile IOException? _closeReason;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_greeted.Task.IsCompleted)
            return GreetAsync(buffer, cancellationToken);
        if (!_hasSentHeaders && EmptyHeaderTable.Announce(buffer.Span) is { } frames)
            (_hasSentHeaders, buffer) = (true, frames);
        return inner.WriteAsync(buffer, _closed.Token);
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await _greeted.Task.ConfigureAwait(false);
        if (!_readAhead.IsEmpty)
            return TakeReadAhead(buffer);
        try
        {
            int read = await inner.ReadAsync(buffer, _closed.Token).ConfigureAwait(false);
            if (read > 0)
                owner.Heard();
            else if (!buffer.IsEmpty)
                owner.Remove(this);
            return read;
        }
        catch
        {
            owner.Remove(this);
            if (_closeReason is { } reason)
                throw reason;
            throw;
        }
    }

    /// <summary>Closes the connection. Its calls fail with this reason.</summary>
    public void Abort(IOException reason)
    {
        _closeReason = reason;
        Dispose();
    }

    protected override void Dispose(bool disposing)
    {
        owner.Remove(this);
        _ = _closed.CancelAsync();
        _greeted.TrySetResult();
        inner.Dispose();
        base.Dispose(disposing);
    }

    private async ValueTask GreetAsync(ReadOnlyMemory<byte> preface, CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = new(options.DialTimeout, options.Time);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token, owner.Disposed);
        byte[] head = new byte[FrameHeadBytes];
        try
        {
            await inner.WriteAsync(preface, limit.Token).ConfigureAwait(false);
            await inner.ReadExactlyAsync(head, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw new IOException("the server sent no SETTINGS", new TimeoutException());
        }

        if ((FrameType)head[TypeOffset] != FrameType.Settings)
            throw new IOException("the server sent no SETTINGS", new FormatException("the server does not speak HTTP/2"));
        _readAhead = head;
        owner.Add(this);
        _greeted.TrySetResult();
    }

    private int TakeReadAhead(Memory<byte> buffer)
    {
        int bytes = Math.Min(buffer.Length, _readAhead.Length);
        _readAhead[..bytes].CopyTo(buffer);
        _readAhead = _readAhead[bytes..];
        return bytes;
    }
}
