using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Past.Reading;

/// <summary>
/// Gets changes from etcd or an older Tenet, by a watch. A watch does not say when it has caught up, and older etcds answer a progress request too early.
/// But each revision changes a key, so a watch of all keys is complete when it reaches the last revision.
/// </summary>
internal sealed class WatchedChanges(ClusterLink link, ChangesRequest request, Action<Event> take, Func<bool> hasEnough)
{
    private long _after = Math.Max(1, request.AfterRevision);
    private long _reached;
    private KeySpan _range = KeySpan.All;

    public static UndoException Compacted(ChangesRequest request, string reason)
    {
        string changes = request.AfterRevision > 0 ? $"changes after revision {request.AfterRevision}" : $"the changes up to revision {request.UntilRevision}";
        return new($"{changes} have been compacted. {reason}");
    }

    /// <returns>The revision after which all changes were read.</returns>
    /// <exception cref="UndoException">They are compacted, or it is not certain that all have come.</exception>
    public async Task<long> ReadAsync()
    {
        try
        {
            while (_after < request.UntilRevision && await WatchAsync() is { } cancelled)
                Narrow(cancelled);
            return Math.Min(_after, request.UntilRevision);
        }
        catch (OperationCanceledException) when (!link.Cancellation.IsCancellationRequested)
        {
            throw new UndoException(_range == KeySpan.All
                ? "the member has stopped sending changes. Try again with a longer timeout"
                : "this endpoint is etcd, an older Tenet or a gRPC proxy. It gives a complete list of changes only to a user who may read all keys. "
                    + "Others can go back to the state at a revision");
        }
    }

    private void Narrow(WatchResponse cancelled)
    {
        KeySpan asked = new(request.Key, request.RangeEnd);
        if (cancelled.CompactRevision > _after && request.IsLiveOnly && _reached == 0)
            _after = cancelled.CompactRevision;
        else if (cancelled.CompactRevision > 0)
            throw Compacted(request, "This endpoint cannot list changes from an archive, because it is etcd, an older Tenet or a gRPC proxy");
        else if (_range != asked && _reached == 0)
            _range = asked;
        else
            throw new UndoException($"the member has ended the watch: {cancelled.CancelReason}");
    }

    /// <returns>Null if all has come, or else the response that has cancelled the watch.</returns>
    private async Task<WatchResponse?> WatchAsync()
    {
        await using Silence silence = new(link);
        await using IDuplexCall<WatchRequest, WatchResponse> call = link.Calls.Duplex(WatchMethods.Watch, link.Bounded with { Timeout = null }, silence.Token);

        // It begins one revision early, because etcd accepts a watch from the compacted revision, and has lost some of that.
        WatchCreateRequest watch = new() { Key = _range.Key, RangeEnd = _range.End, StartRevision = _after, PrevKv = request.ValuesUntilRevision > 0, Fragment = true };
        await call.WriteAsync(new() { CreateRequest = watch }, silence.Token);
        while (await call.ReadAsync(silence.Token) is { } response)
        {
            if (response.Canceled || response.CompactRevision > 0)
                return response;
            if (Take(response))
                return null;
            silence.Restart();
        }

        throw new CallException(StatusCode.Unavailable, "the member ended the call before the last change");
    }

    /// <returns>True if no more is needed.</returns>
    private bool Take(WatchResponse response)
    {
        if (response.Events.Count > 0)
            link.Checked(response.Header);
        foreach (Event change in response.Events.Where(change => change.Kv.ModRevision > _after))
        {
            _reached = change.Kv.ModRevision;
            if (_reached > request.UntilRevision)
                return true;
            take(change);
        }

        link.Progress($"Reading changes: revision {Math.Max(_after, _reached)} of {request.UntilRevision}");
        return hasEnough() || (_reached == request.UntilRevision && !response.Fragment);
    }
}
