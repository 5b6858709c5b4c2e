using Microsoft.AspNetCore.Http;
using Tenet.Foundation;
using Tenet.Protocol.Calls;

namespace Tenet.Peer.Serving;

/// <summary>The body of a request. Reading fails if the caller sends nothing for too long.</summary>
internal sealed class RequestBody : SequentialStream
{
    private readonly string _path;
    private readonly Stream _body;
    private readonly long? _declaredBytes;
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenSource _readTimeout;

    public RequestBody(HttpContext http, PeerTransportOptions options)
    {
        _path = http.Request.Path.Value ?? "";
        _body = http.Request.Body;
        _declaredBytes = http.Request.ContentLength;
        _timeout = options.ReadTimeout;
        _readTimeout = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
    }

    public override bool CanRead => true;

    /// <summary>Reads the whole body, up to the limit of its route.</summary>
    /// <inheritdoc cref="ReadAllAsync(long, BodyMemory.Share)"/>
    public ValueTask<byte[]?> ReadAllAsync() => ReadAllAsync(Routes.Peers.Require(_path).BodyBytesMax, memory: null);

    /// <summary>Reads the whole body; null as soon as it is known to be too large.</summary>
    /// <param name="max">The limit in bytes.</param>
    /// <param name="memory">Must have room for the body too; null for a body that is always small.</param>
    /// <exception cref="IOException">The body is incomplete, or the caller stopped sending.</exception>
    public async ValueTask<byte[]?> ReadAllAsync(long max, BodyMemory.Share? memory)
    {
        if (_declaredBytes > max)
            return null;
        using MemoryStream bytes = new();
        byte[] piece = new byte[16 * 1024];
        int read;
        while ((read = await ReadAsync(piece)) > 0)
        {
            long length = bytes.Length + read;
            if (length > max || memory?.TryGrowTo(length) == false)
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
