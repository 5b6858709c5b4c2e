using Tenet.Client.Calls;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Past.Reading;

/// <summary>Reads the changes of some keys, oldest first, from a member's history and its archive alike.</summary>
internal sealed class ChangeReader(ClusterLink link, KeySelector keys)
{
    private long _count;
    private bool _isRestricted;

    /// <summary>Why the member had no record of some revisions; null if it has not said.</summary>
    private string? _lack;

    /// <summary>The refusal of an endpoint that keeps no authors.</summary>
    private CallException? _unsupported;

    /// <summary>Returns true once the caller needs no more changes from a member that knows no authors.</summary>
    public Func<bool> HasEnough { get; init; } = static () => false;

    /// <summary>What a result lacks that was made from the changes so far.</summary>
    /// <param name="missesAuthors">True if it needed an author that is not known.</param>
    public Omissions Omitted(bool missesAuthors)
    {
        string reason = _unsupported is null ? _lack ?? "etcd or an older Tenet has not recorded them" : "this endpoint is etcd, an older Tenet or a gRPC proxy";
        return new(_isRestricted, missesAuthors ? new($"the authors of some changes are not known: {reason}. Those changes cannot be selected by author, only by revision", _unsupported) : null);
    }

    /// <summary>Passes each change on, once.</summary>
    /// <param name="period">The request without its keys. It has a last revision.</param>
    /// <param name="take">Gets each change.</param>
    /// <returns>The revision after which all changes were read.</returns>
    /// <exception cref="UndoException">Some changes cannot be read. What was passed on is incomplete.</exception>
    /// <exception cref="CallException">The user may read none of the keys, or no member answers.</exception>
    public async Task<long> ReadAsync(ChangesRequest period, Action<Stamp, Event> take)
    {
        if (period.AfterRevision >= period.UntilRevision)
            return period.UntilRevision;
        ChangesRequest request = new(period) { Key = keys.Hull.Key, RangeEnd = keys.Hull.End };
        try
        {
            return await link.AnyThenEach.FirstAnswerAsync(calls => AskAsync(calls, request, take));
        }
        catch (CallException refusal) when (refusal.Code == StatusCode.Unimplemented)
        {
            _unsupported = refusal;
            return await new WatchedChanges(link, request, change => Pass(new Stamp(change.Kv.ModRevision), change, take), HasEnough).ReadAsync();
        }
        catch (CallException refusal) when (!request.IsLiveOnly && refusal.Code is StatusCode.FailedPrecondition or StatusCode.OutOfRange or StatusCode.Aborted)
        {
            throw WatchedChanges.Compacted(request, HistoryCalls.Explain(refusal));
        }
    }

    private async Task<long> AskAsync(ICallInvoker calls, ChangesRequest request, Action<Stamp, Event> take)
    {
        long countBefore = _count;
        try
        {
            ChangesResponse last = await link.ReceiveAsync(calls, ClientMethod.Of(Routes.Changes), request, response => Pass(response, take));
            _isRestricted |= last.IsRestricted;
            _lack = last.Lack.Length > 0 ? last.Lack : _lack;
            return last.AfterRevision;
        }
        catch (CallException failure) when (_count > countBefore)
        {
            // Another endpoint would begin again.
            throw new UndoException($"the list of changes broke off: {failure.Message}", failure);
        }
    }

    private bool Pass(ChangesResponse response, Action<Stamp, Event> take)
    {
        link.Checked(response.Header);
        foreach (RevisionChanges revision in response.Revisions)
        {
            Stamp stamp = Stamp.Of(revision);
            foreach (Event change in revision.Events)
                Pass(stamp, change, take);
        }

        link.Progress($"Reading changes: {(response.Progress.Length > 0 ? response.Progress : $"{_count:N0} found")}");
        return response.IsComplete;
    }

    private void Pass(Stamp stamp, Event change, Action<Stamp, Event> take)
    {
        if (!keys.Contains(change.Kv.Key))
            return;
        _count++;
        take(stamp, change);
    }
}
