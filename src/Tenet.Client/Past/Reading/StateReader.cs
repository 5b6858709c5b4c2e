using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Selecting;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Client.Past.Reading;

/// <summary>Reads keys as they were at one revision: from the members' history, or from the archive if that is compacted.</summary>
internal sealed class StateReader(ClusterLink link, KeySelector keys, long revision) : IDisposable
{
    /// <summary>The keys in order, if they came from the archive.</summary>
    public ChangeSpool? Archived { get; private set; }

    public bool IsArchived => Archived is not null;

    /// <summary>Fetches the keys if the revision is compacted. They are fetched whole, so that the member is soon free for the next caller.</summary>
    /// <exception cref="UndoException">No archive has given them.</exception>
    /// <exception cref="CallException">Another call failed.</exception>
    public async Task ReachAsync()
    {
        if (IsArchived || !await IsCompactedAsync(revision))
            return;
        try
        {
            Archived = await link.Endpoints.FirstAnswerAsync(FetchAsync);
        }
        catch (CallException refusal) when (refusal.Code != Protocol.Errors.StatusCode.PermissionDenied)
        {
            long oldest = await OldestAsync();
            string advice = HistoryCalls.MayPass(refusal)
                ? "Try again when that is mended, or name the endpoint of another member"
                : $"Choose revision {oldest} or a later one, or take the keys from a backup";
            throw new UndoException($"revision {revision} has been compacted, and the oldest that is left is {oldest}. {HistoryCalls.Explain(refusal)}. {advice}", refusal);
        }
    }

    /// <summary>The keys in order.</summary>
    /// <exception cref="RevisionCompactedException">The revision was compacted after <see cref="ReachAsync"/>.</exception>
    public async IAsyncEnumerable<Pair> ReadAsync()
    {
        foreach (Change each in Archived?.Read() ?? [])
            yield return each.After!;
        long passed = 0;
        foreach (KeySpan range in IsArchived ? [] : keys.Ranges)
        {
            await foreach (Pair pair in new KeyPages(link, range).ReadAsync(revision))
            {
                if (++passed % 1000 == 0)
                    link.Progress($"Reading revision {revision}: {passed:N0} keys");
                if (keys.Contains(pair.Key))
                    yield return pair;
            }
        }
    }

    /// <exception cref="CallException">The call failed.</exception>
    public Task<bool> IsCompactedAsync() => IsCompactedAsync(revision);

    public void Dispose() => Archived?.Dispose();

    private async Task<ChangeSpool> FetchAsync(ICallInvoker calls)
    {
        ChangeSpool spool = new(link.Allowance);
        try
        {
            foreach (KeySpan range in keys.Ranges)
                await link.ReadArchiveAsync(calls, new() { Key = range.Key, RangeEnd = range.End, Revision = revision }, response => Keep(spool, response.Kvs));
            return spool;
        }
        catch
        {
            spool.Dispose();
            throw;
        }
    }

    private void Keep(ChangeSpool spool, IEnumerable<Pair> pairs)
    {
        foreach (Pair pair in pairs.Where(pair => keys.Contains(pair.Key)))
            spool.Add(new Change(null, pair));
    }

    /// <summary>No call of etcd tells the revision of the last compaction, so it is found by bisection.</summary>
    private async Task<long> OldestAsync()
    {
        (long compacted, long kept) = (revision, (await link.HeaderAsync(keys)).Revision);
        while (kept - compacted > 1)
        {
            long middle = compacted + ((kept - compacted) / 2);
            (compacted, kept) = await IsCompactedAsync(middle) ? (middle, kept) : (compacted, middle);
        }

        return kept;
    }

    private async Task<bool> IsCompactedAsync(long asked)
    {
        try
        {
            await link.CallAsync(KvMethods.Range, new() { Key = keys.Hull.Key, Revision = asked, CountOnly = true, Serializable = link.IsSerializable });
            return false;
        }
        catch (RevisionCompactedException)
        {
            return true;
        }
    }
}
