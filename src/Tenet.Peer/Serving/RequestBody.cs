using Microsoft.AspNetCore.Http;
using Tenet.Foundation;

namespace Tenet.Peer.Serving;

/// <summary>The body of a request. Reading fails if the caller sends nothing for too long.</summary>
internal sealed class RequestBody : SequentialStream
{
    private readonly Stream _body;
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenSource _readTimeout;

    public RequestBody(HttpContext http, PeerTransportOptions options)
    {
        _body = http.Request.Body;
        _timeout = options.ReadTimeout;
        _readTimeout = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
    }

    public override bool CanRead => true;

    /// <summary>Reads the whole body; null if it is larger than <paramref name="max"/> bytes.</summary>
    /// <exception cref="IOException">The body is incomplete, or the caller stopped sending.</exception>
    public async ValueTask<byte[]?> ReadAllAsync(long max)
    {
        using MemoryStream bytes = new();
        byte[] piece = new byte[16 * 1024];
        int read;
        while ((read = await ReadAsync(piece)) > 0)
        {
            if (bytes.Length + read > max)
                return null;
            bytes.Write(piece, 0, read);
        }

        return bytes.ToArray();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _readTimeout.CancelAfter(_timeout);
        try
        {
            return await _body.ReadAsync(buffer, _readTimeout.Token);
        }
        catch (OperationCanceledException cancelled)
        {
            throw new IOException("i/o timeout", cancelled);
        }
        finally
        {
            _readTimeout.CancelAfter(Timeout.InfiniteTimeSpan);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _readTimeout.Dispose();
        base.Dispose(disposing);
    }
}
