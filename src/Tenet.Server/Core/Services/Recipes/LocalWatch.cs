using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Gate;
using Tenet.Server.Threads;
using Tenet.State.Watch;

namespace Tenet.Server.Services.Recipes;

/// <summary>One watcher on a stream of its own, inside the member.</summary>
internal sealed class LocalWatch : IRequestReader<WatchRequest>, IResponseWriter<WatchReply>
{
    private readonly TimeProvider _clock;
    private readonly Completions _completions;
    private readonly Func<WatchResponse, ValueTask<bool>> _take;
    private readonly CancellationTokenSource _ended;
    private WatchCreateRequest? _create;
    private bool _finished;

    private LocalWatch(TimeProvider clock, Completions completions, WatchCreateRequest create, Func<WatchResponse, ValueTask<bool>> take, CancellationTokenSource ended)
    {
        _clock = clock;
        _completions = completions;
        _create = create;
        _take = take;
        _ended = ended;
    }

    /// <summary>Watches until <paramref name="take"/> returns true.</summary>
    /// <param name="clock">The member's clock.</param>
    /// <param name="completions">Where the stream continues when it ends.</param>
    /// <param name="watches">Its watch service.</param>
    /// <param name="create">What to watch.</param>
    /// <param name="take">Receives each response, including one that cancels the watcher. Returns true to stop watching.</param>
    /// <param name="call">The call whose credentials are used.</param>
    /// <exception cref="OperationCanceledException">The caller has gone.</exception>
    /// <exception cref="RefusalException">The member stops.</exception>
    public static async ValueTask RunAsync(
        TimeProvider clock, Completions completions, WatchService watches, WatchCreateRequest create, Func<WatchResponse, ValueTask<bool>> take, CallContext call)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        LocalWatch watch = new(clock, completions, create, take, ended);
        try
        {
            await watches.Watch(watch, watch, new ConditionalCallContext(call, ended.Token));
        }
        catch (RefusalException) when (watch._finished || call.Cancellation.IsCancellationRequested)
        {
            // The watch was ended on purpose.
        }

        if (!watch._finished)
            call.Cancellation.ThrowIfCancellationRequested();
    }

    async ValueTask<WatchRequest?> IRequestReader<WatchRequest>.ReadAsync(CancellationToken cancellation)
    {
        if (_create is { } create)
        {
            _create = null;
            return new WatchRequest { CreateRequest = create };
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, _clock, cancellation);
        return null;
    }

    async ValueTask IResponseWriter<WatchReply>.WriteAsync(WatchReply message, CancellationToken cancellation, bool moreFollows)
    {
        if (_finished)
            return;
        WatchResponse response = message.ToMessage();
        if (!await _take(response) && !response.Canceled)
            return;
        _finished = true;
        await _completions.CancelAsync(_ended);
    }
}
