using System.Runtime.CompilerServices;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Past;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.Client.Prefixes;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// Lists who changed which keys, and undoes changes, as <c>tenetctl history</c> and <c>tenetctl rollback</c> do. A member reads compacted changes
/// from its archive, which may take minutes. etcd knows no times and no authors: there, select by revisions.
/// </summary>
public sealed class KeyHistory
{
    private readonly ClientInvoker _invoker;
    private readonly CallOptions _options;

    internal KeyHistory(ClientInvoker invoker, CallOptions options) => (_invoker, _options) = (invoker, options);

    private KeyPrefix Prefix => new(_invoker.Keys.Prefix);

    /// <summary>Lists the selected changes, newest first. Without a start, the list may end where the history is compacted.</summary>
    /// <param name="filter">The changes.</param>
    /// <param name="limit">The number of revisions to list, up to a million. <see cref="ChangeFilter.UntilRevision"/> gets older ones.</param>
    /// <param name="cancellation">Cancels the search.</param>
    /// <exception cref="HistoryUnavailableException">The list would lack changes that may be selected.</exception>
    /// <exception cref="UnsupportedException">The filter has a time or an author, and the cluster is etcd.</exception>
    public IAsyncEnumerable<KeyChange> ListAsync(ChangeFilter filter, int limit = 100, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, ChangeList.RevisionsMax);
        return ListAsync(SelectionOf(filter), limit, cancellation);
    }

    /// <summary>
    /// Plans how to undo the selected changes, and writes nothing. A key that somebody has written after its selected changes is kept. A filter with
    /// only keys and a start selects all later changes, so it makes the keys what they were then.
    /// </summary>
    /// <param name="filter">The changes. They need a start, or revisions.</param>
    /// <param name="options">How to treat leases; null for the defaults.</param>
    /// <param name="cancellation">Cancels the planning.</param>
    /// <exception cref="HistoryUnavailableException">The plan would lack changes that may be selected.</exception>
    /// <exception cref="UnsupportedException">The filter has a time or an author, and the cluster is etcd.</exception>
    public Task<RollbackPlan> PlanRollbackAsync(ChangeFilter filter, RollbackOptions? options = null, CancellationToken cancellation = default)
    {
        Selection selection = SelectionOf(filter);
        if (selection.Start is null)
            throw new ArgumentException("a rollback needs a start: set Since, AfterRevision or Revisions", nameof(filter));
        options ??= new();
        return ReadAsync(link => PlanAsync(link, selection, filter.Keys, options), cancellation);
    }

    private static Exception ForCaller(UndoException refusal) => refusal switch
    {
        { IsBadRequest: true } => new ArgumentException(refusal.Message, refusal),
        { InnerException: IOException or UnauthorizedAccessException } => new IOException(refusal.Message, refusal.InnerException),
        { InnerException: UnsupportedException cause } => new UnsupportedException(cause.Code, refusal.Message, cause),
        { InnerException: UnavailableException cause } => new UnavailableException(cause.Code, refusal.Message, cause),
        _ => new HistoryUnavailableException(StatusCode.OutOfRange, refusal.Message, refusal.InnerException),
    };

    private static async Task<ChangeList> ReadWholeListAsync(ClusterLink link, Selection selection, int limit)
    {
        ChangeList list = await ChangeList.ReadAsync(link, selection, limit, keysMax: long.MaxValue).ConfigureAwait(false);
        if ((list.Omissions.UnknownAuthors ?? list.Gap) is not { } lack)
            return list;
        list.Dispose();
        throw lack;
    }

    private async Task<RollbackPlan> PlanAsync(ClusterLink link, Selection selection, KeyRange keys, RollbackOptions options)
    {
        RollbackPlanner planner = new(link) { KeepsLeased = options.KeepLeased, ChangesLocks = options.IncludeLocks, RestoresExpired = options.RestoreExpired, KeepsLiveValues = true };
        Rollback rollback = await planner.PlanAsync(selection).ConfigureAwait(false);
        if (rollback.Omissions.UnknownAuthors is not { } lack)
            return new RollbackPlan(rollback, link, Prefix, keys, options);
        rollback.Dispose();
        throw lack;
    }

    private async IAsyncEnumerable<KeyChange> ListAsync(Selection selection, int limit, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using ChangeList list = await ReadAsync(link => ReadWholeListAsync(link, selection, limit), cancellation).ConfigureAwait(false);
        KeyPrefix prefix = Prefix;
        foreach (ListedRevision revision in list.Revisions)
        {
            foreach ((ChangeKind kind, ByteString key) in revision.Keys)
                yield return new KeyChange(prefix.Strip(key), kind, revision.Stamp);
        }
    }

    private Selection SelectionOf(ChangeFilter filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        if (filter.Problem is { } problem)
            throw new ArgumentException(problem, nameof(filter));
        KeyPrefix prefix = Prefix;
        return filter.ToSelection(new(prefix.Add(filter.Keys.Key), prefix.AddToEnd(filter.Keys.End)));
    }

    /// <summary>Runs on the thread pool and with whole keys, because the code in <c>Past</c> knows neither a caller's context nor a view.</summary>
    private async Task<T> ReadAsync<T>(Func<ClusterLink, Task<T>> read, CancellationToken cancellation)
    {
        await _invoker.ReadyAsync(_options, cancellation).ConfigureAwait(false);
        ClientInvoker calls = _invoker.Below(PrefixedMessages.None);
        ClusterLink link = new(calls, _options, cancellation)
        {
            Endpoints = calls.Pool.Endpoints is { Count: > 1 } several ? [.. several.Select(calls.At)] : [calls],
            Time = calls.Time,
        };
        try
        {
            return await Task.Run(() => read(link), cancellation).ConfigureAwait(false);
        }
        catch (UndoException refusal)
        {
            throw ForCaller(refusal);
        }
    }
}
