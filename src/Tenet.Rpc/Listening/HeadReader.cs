using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Protocol.Accounting;
using Tenet.Transport.Listening;

namespace Tenet.Rpc.Listening;

/// <summary>
/// The input of an HTTP/1 connection. Kestrel reads the head of a request before any page knows of it, so this makes a long head wait for its memory.
/// Kestrel keeps header values for the next request, so the longest head stays charged until the connection ends. Trailers have the same
/// limits, and count as the beginning of the next head.
/// </summary>
internal sealed class HeadReader : PipeReader, IDuplexPipe
{
    /// <summary>The limits of a head, as in etcd.</summary>
    public const int BytesMax = 1 << 20, LinesMax = 10_000;

    /// <summary>A head that needs less memory counts as a part of its connection.</summary>
    private const int FreeMemory = 48 * 1024;

    private readonly PipeReader _input;
    private readonly CallAccount _account;
    private readonly CancellationToken _closed;
    private IHttpResponseFeature? _response;
    private ReadOnlySequence<byte>? _buffer;
    private ChunkEnd? _chunks;
    private volatile bool _isServing;
    private long _consumed;
    private long _seen;
    private long _charged;

    private HeadReader(ConnectionContext connection, CallAccount account)
    {
        (_input, Output) = (connection.Transport.Input, connection.Transport.Output);
        (_account, _closed) = (account, connection.ConnectionClosed);
    }

    public PipeReader Input => this;

    public PipeWriter Output { get; }

    /// <summary>After a request, Kestrel drops the rest of its body. Only then does it reset the response, whose object it uses again.</summary>
    private bool IsInHead => _chunks?.IsReached ?? (!_isServing && _response?.HasStarted != true);

    /// <summary>Puts a reader before a connection's input, and makes it a feature.</summary>
    public static void Attach(ConnectionContext connection, ConnectionAccount account)
    {
        HeadReader reader = new(connection, account.Own);
        connection.Transport = reader;
        connection.Features.Set(reader);
    }

    /// <summary>A head is complete. What is read from now on is its body.</summary>
    public void BeginRequest(IFeatureCollection request)
    {
        _isServing = true;
        _response = request.GetRequiredFeature<IHttpResponseFeature>();
        IHeaderDictionary headers = request.GetRequiredFeature<IHttpRequestFeature>().Headers;
        _chunks = headers.TransferEncoding.Count > 0 ? new ChunkEnd() : null;
        long memory = MemoryOf(_consumed, headers.Count);
        (_consumed, _seen) = (0, 0);
        if (memory > Math.Max(FreeMemory, _charged))
        {
            _account.Charge(memory - _charged);
            _charged = memory;
        }

        _account.ReleaseRequest();
    }

    public void EndRequest() => _isServing = false;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        IsInHead || _chunks is not null ? ReadWatchedAsync(cancellationToken) : _input.ReadAsync(cancellationToken);

    public override bool TryRead(out ReadResult result) => _input.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (_buffer is { } buffer)
            Count(buffer.Slice(0, consumed), buffer.Length);
        _buffer = null;
        _input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => _input.CompleteAsync(exception);

    /// <summary>The bytes as they arrive, their text of two bytes for each, and the objects of each line.</summary>
    private static long MemoryOf(long bytes, int lines) => 3 * bytes + 128 * lines;

    private void Count(in ReadOnlySequence<byte> consumed, long seen)
    {
        if (_chunks is { IsReached: false })
        {
            _chunks.Pass(consumed);
            return;
        }

        _seen = _consumed + seen;
        _consumed += consumed.Length;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> ReadWatchedAsync(CancellationToken cancellation)
    {
        bool isLong = MemoryOf(_seen, lines: 0) > FreeMemory;
        if (isLong && !_account.HasRequestMemory)
            await ReserveAsync();
        if (isLong)
            _account.Stall();
        ReadResult read = await _input.ReadAsync(cancellation);
        if (isLong)
            _account.Resume();
        _buffer = read.Buffer;
        return read;
    }

    private async Task ReserveAsync()
    {
        long waiting = MemoryOf(_seen, lines: 0) + SocketConnections.ReadAheadBytes;
        _account.Charge(waiting);
        try
        {
            await _account.ReserveRequestAsync(MemoryOf(BytesMax, LinesMax), _closed);
        }
        catch (OperationCanceledException closed)
        {
            throw new ConnectionAbortedException("the connection was closed while its request waited for memory", closed);
        }

        _account.Charge(-waiting);
    }
}
