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

    /// <summary>True if the user may read only some of the keys, so that changes may be missing.</summary>
    public bool IsRestricted { get; private set; }

    /// <summary>Returns true once the caller needs no more changes from a member that knows no authors.</summary>
    public Func<bool> HasEnough { get; init; } = static () => false;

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
            IsRestricted |= last.IsRestricted;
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
