using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Messages;
using Tenet.State.Watch;

namespace Tenet.Server.Services.Recipes;

/// <summary>One watcher on a stream of its own, inside the member.</summary>
internal sealed class LocalWatch : IRequestReader<WatchRequest>, IResponseWriter<WatchReply>
{
    private readonly LocalMember _member;
    private readonly Func<WatchResponse, ValueTask<bool>> _take;
    private readonly CancellationTokenSource _ended;
    private WatchCreateRequest? _create;
    private bool _finished;

    private LocalWatch(LocalMember member, WatchCreateRequest create, Func<WatchResponse, ValueTask<bool>> take, CancellationTokenSource ended)
    {
        _member = member;
        _create = create;
        _take = take;
        _ended = ended;
    }

    /// <summary>Watches until <paramref name="take"/> returns true.</summary>
    /// <param name="member">The member.</param>
    /// <param name="watches">Its watch service.</param>
    /// <param name="create">What to watch.</param>
    /// <param name="take">Receives each response, including one that cancels the watcher. Returns true to stop watching.</param>
    /// <param name="call">The call whose credentials are used.</param>
    /// <exception cref="OperationCanceledException">The caller has gone.</exception>
    /// <exception cref="RefusalException">The member stops.</exception>
    public static async ValueTask RunAsync(
        LocalMember member, WatchService watches, WatchCreateRequest create, Func<WatchResponse, ValueTask<bool>> take, CallContext call)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        LocalWatch watch = new(member, create, take, ended);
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

        await Task.Delay(Timeout.InfiniteTimeSpan, _member.Clock, cancellation);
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
        await _member.Environment.CancelAsync(_ended);
    }
}
