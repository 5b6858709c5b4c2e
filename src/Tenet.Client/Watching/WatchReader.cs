using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Observability;
using Tenet.Client.Routing;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>One watch in one history, over as many streams as it takes. Each new stream must prove that it continues that history.</summary>
internal sealed class WatchReader : IAsyncDisposable
{
    // Makes a member without a leader end the stream instead of sending nothing.
    private static readonly CallOptions s_stream = new() { Metadata = [CallMetadata.RequireLeader] };

    private readonly ClientInvoker _invoker;
    private readonly KeyRange _range;
    private readonly WatchOptions _options;
    private readonly Epoch _epoch;
    private readonly ILogger _log;
    private readonly WatchPosition _position;
    private readonly KnownContent _known;
    private readonly CancellationToken _caller;
    private readonly CancellationTokenSource _stop;
    private RoutedDuplexCall<WatchRequest, WatchResponse>? _call;
    private bool _hasResumed;
    private long _floor;
    private int _failures;

    public WatchReader(ClientInvoker invoker, KeyRange range, WatchOptions options, ILogger log, CancellationToken cancellation)
    {
        (_invoker, _range, _options, _log, _caller) = (invoker, range, options, log, cancellation);
        (_epoch, _known) = (options.Epoch ?? History.Current, options.Known ?? new KnownContent(null, null));
        _position = new WatchPosition(options.StartRevision);
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _epoch.Ended);
    }

    private ClusterHistory History => _invoker.Pool.History!;

    /// <summary>The application may take any time between a snapshot and the first stream.</summary>
    private bool MayHaveMissedRestore => _hasResumed || _call!.Endpoint.Channel.ConnectedAt > _options.ReadAt;

    /// <summary>Gets the next batch; null if the history changed before the watch had a position in it.</summary>
    public async ValueTask<WatchBatch?> NextAsync()
    {
        try
        {
            while (true)
            {
                if (await ReadAsync().ConfigureAwait(false) is not { } response)
                    await CloseAndPauseAsync().ConfigureAwait(false);
                else if (Process(response) is { } batch)
                    return batch;
            }
        }
        catch (OperationCanceledException)
        {
            _caller.ThrowIfCancellationRequested();
            if (_epoch.End is not { } change)
                throw;
            return _position.Next == 0 ? null : throw new HistoryChangedException(change, _position.Next);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_call is not null)
            await _call.DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }

    private WatchBatch? Process(WatchResponse response)
    {
        _invoker.ThrowIfDisposed();
        if (_epoch.End is not null)
            throw new OperationCanceledException();
        if (!response.Created)
            _failures = 0;
        WatchBatch? batch = _position.Process(response, _options.Progress);
        if (batch is not null)
            _known.Add(batch);
        return batch;
    }

    private async Task CloseAndPauseAsync()
    {
        await _call!.DisposeAsync().ConfigureAwait(false);
        (_call, _hasResumed) = (null, true);
        _position.Reopened();
        ClientTelemetry.WatchResumed();
        await StreamEnds.PauseAsync(_failures++, _invoker.Time, _stop.Token).ConfigureAwait(false);
    }

    /// <summary>Gets the next response, from a new stream if there is none; null if the stream ended in a way that allows to open another.</summary>
    private async ValueTask<WatchResponse?> ReadAsync()
    {
        try
        {
            if (_call is null)
            {
                _floor = _epoch.Revision;
                _call = _invoker.Open(WatchMethods.Watch, s_stream, _stop.Token);
                await _call.TryWriteAsync(_options.ToRequest(_range, _position.Next), _stop.Token).ConfigureAwait(false);
            }

            if (await _call.ReadAsync(_stop.Token).ConfigureAwait(false) is not { } response)
                return null;
            if (response.Canceled)
                throw Canceled(response);
            if (response is { Created: true, Header.ClusterId: not 0 })
                await CheckStreamAsync(response.Header).ConfigureAwait(false);
            else if (!_epoch.TryRecord(response.Header, floor: 0))
                await ExamineAsync().ConfigureAwait(false);
            return response;
        }
        catch (CallException end) when (StreamEnds.MayReopen(end, _invoker))
        {
            _log.LogDebug("watch at revision {Revision} opens another stream: {Reason}", _position.Next, end.Message);
            return null;
        }
        catch (CallException end) when (_invoker.IsDisposed)
        {
            throw FailureKinds.Disposed(end);
        }
    }

    /// <summary>Gets the exception for a watch that the server cancelled or never created.</summary>
    private Exception Canceled(WatchResponse response)
    {
        if (response.CompactRevision > 0)
            return new CompactedException(response.CompactRevision, _position.Next);
        CallException reason = CancelReason.Parse(response.CancelReason);
        // Handled like the end of a stream: a refused token is replaced.
        _call!.RecordEnd(reason);
        WatchRequest asked = _invoker.Keys.Add(new WatchRequest { CreateRequest = new() { Key = _range.Key, RangeEnd = _range.End } });
        return FailureKinds.Typed(reason).Explained(_invoker.Caller, asked.CreateRequest);
    }

    private async Task CheckStreamAsync(ResponseHeader created)
    {
        if (!_range.Key.IsEmpty)
            _invoker.Service.Key = ByteString.CopyFrom([.. Bytes.Of(_invoker.Keys.Prefix).Span, .. _range.Key.Span]);
        _call!.Endpoint.ClusterId = created.ClusterId;

        // A proxy may name a revision that nobody has reached, so this header is only compared. A read finds the true one where it matters.
        if (!_epoch.Fits(created, _floor) || (_epoch.Start is not null && StartsAheadOfEpoch(created)))
            await ExamineAsync().ConfigureAwait(false);
        else if (StartsAheadOfEpoch(created))
            _ = History.TryExamineAsync(_call.Endpoint);

        // The application has read before the last restore, and starts its watch after it.
        if (_epoch.Start is { } change && StartsAheadOfEpoch(created) && _position.Next > 0 && _position.Next - 1 <= change.OldRevision)
            throw new HistoryChangedException(change, _position.Next);
        if (MayHaveMissedRestore && await _known.DiffersAsync(new Kv(_invoker, CallOptions.Waiting), _range, _position.Next - 1, _stop.Token).ConfigureAwait(false))
            await EndEpochAsync().ConfigureAwait(false);
    }

    private bool StartsAheadOfEpoch(ResponseHeader created) => (_position.Next == 0 ? created.Revision : _position.Next - 1) > _epoch.Revision;

    private async Task EndEpochAsync() => History.End(_epoch, await History.IdentifyAsync(_call!.Endpoint).WaitAsync(_stop.Token).ConfigureAwait(false));

    private Task ExamineAsync() => History.ExamineAsync(_call!.Endpoint).WaitAsync(_stop.Token);
}
