using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Observability;
using Tenet.Client.Routing;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>
/// Watches keys for changes. A watch survives restarts, leader changes, lost connections and expired tokens, if needed at another endpoint;
/// every change is delivered once, in order. Each watch has its own stream and reads it only as fast as it is enumerated, so a slow reader
/// delays no other watch and nothing accumulates in memory.
/// </summary>
public sealed class Watch
{
    private readonly ClientInvoker _invoker;
    private readonly ILogger _log;

    // Makes a member without a leader end the stream instead of sending nothing.
    private readonly CallOptions _options = new() { Metadata = [CallMetadata.RequireLeader] };

    internal Watch(ClientInvoker invoker, ILogger log) => (_invoker, _log) = (invoker, log);

    /// <summary>Yields the changes of a range one by one.</summary>
    /// <exception cref="CompactedException">The watch cannot continue without a gap.</exception>
    /// <exception cref="CallException">The server refuses the watch, for example because of missing permissions.</exception>
    public async IAsyncEnumerable<WatchEvent> EventsAsync(KeyRange range, WatchOptions? options = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        IAsyncEnumerator<WatchBatch> batches = BatchesAsync(range, options, cancellation).GetAsyncEnumerator(cancellation);
        try
        {
            while (await batches.MoveNextAsync().ConfigureAwait(false))
            {
                foreach (WatchEvent change in batches.Current.Events)
                    yield return change;
            }
        }
        finally
        {
            await batches.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Yields the changes of a range in the batches in which they arrive.</summary>
    /// <inheritdoc cref="EventsAsync"/>
    public async IAsyncEnumerable<WatchBatch> BatchesAsync(KeyRange range, WatchOptions? options = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        options ??= WatchOptions.Default;
        WatchPosition position = new(options.StartRevision);
        int failures = 0;
        while (true)
        {
            RoutedDuplexCall<WatchRequest, WatchResponse> call = _invoker.Open(WatchMethods.Watch, _options, cancellation);
            try
            {
                position.Reopened();
                bool asked = false;
                while (await NextAsync(call, asked ? null : Create(range, options, position.Next), position.Next, cancellation).ConfigureAwait(false) is { } response)
                {
                    asked = true;
                    failures = response.Created ? failures : 0;
                    if (position.Process(response, options.Progress) is { } batch)
                        yield return batch;
                }
            }
            finally
            {
                await call.DisposeAsync().ConfigureAwait(false);
            }

            ClientTelemetry.WatchResumed();
            await StreamEnds.PauseAsync(failures++, _invoker.Time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Yields all keys of a range, then its changes. After a compaction it yields all keys again.</summary>
    public async IAsyncEnumerable<WatchBatch> FollowAsync(KeyRange range, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        while (true)
        {
            RangeResult now = await new Kv(_invoker, CallOptions.None).RangeAsync(range, null, cancellation).ConfigureAwait(false);
            yield return new WatchBatch(now.Revision, [.. now.Items.Select(static item => new WatchEvent(WatchEventKind.Put, item, null))]) { IsSnapshot = true };
            IAsyncEnumerator<WatchBatch> batches = BatchesAsync(range, new() { StartRevision = now.Revision + 1 }, cancellation).GetAsyncEnumerator(cancellation);
            await using (batches.ConfigureAwait(false))
            {
                while (await NextWithoutGapAsync(batches).ConfigureAwait(false) is { } batch)
                    yield return batch;
            }
        }
    }

    /// <summary>Gets the next batch; null if the range must be read again.</summary>
    internal static async ValueTask<WatchBatch?> NextWithoutGapAsync(IAsyncEnumerator<WatchBatch> batches)
    {
        try
        {
            return await batches.MoveNextAsync().ConfigureAwait(false) ? batches.Current : null;
        }
        catch (CompactedException)
        {
            return null;
        }
    }

    private static WatchRequest Create(KeyRange range, WatchOptions options, long next)
    {
        WatchCreateRequest create = new()
        {
            Key = range.Key,
            RangeEnd = range.End,
            StartRevision = next,
            // Always on: notifications move the position of the watch beyond revisions that may be compacted.
            ProgressNotify = true,
            PrevKv = options.Previous,
            Fragment = true,
        };
        if (options.WithoutPuts)
            create.Filters.Add(WatchCreateRequest.Types.FilterType.Noput);
        if (options.WithoutDeletes)
            create.Filters.Add(WatchCreateRequest.Types.FilterType.Nodelete);
        return new WatchRequest { CreateRequest = create };
    }

    /// <summary>
    /// Sends the request, if there is one, and gets the next response; null if the stream ended in a way that allows to open another.
    /// </summary>
    private async ValueTask<WatchResponse?> NextAsync(RoutedDuplexCall<WatchRequest, WatchResponse> call, WatchRequest? request, long wanted, CancellationToken cancellation)
    {
        try
        {
            if (request is not null)
                await call.TryWriteAsync(request, cancellation).ConfigureAwait(false);
            WatchResponse? response = await call.ReadAsync(cancellation).ConfigureAwait(false);
            return response is { Canceled: true } ? Canceled(response, call, wanted) : response;
        }
        catch (CallException end) when (StreamEnds.MayReopen(end, _invoker))
        {
            _log.LogDebug("watch at revision {Revision} opens another stream: {Reason}", wanted, end.Message);
            return null;
        }
    }

    /// <summary>Handles a watch that the server cancelled or never created.</summary>
    private static WatchResponse? Canceled(WatchResponse response, RoutedDuplexCall<WatchRequest, WatchResponse> call, long wanted)
    {
        if (response.CompactRevision > 0)
            throw new CompactedException(response.CompactRevision, wanted);
        CallException reason = CancelReason.Parse(response.CancelReason);
        // Handled like the end of a stream: a refused token is replaced.
        call.RecordEnd(reason);
        throw reason;
    }
}
