using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Etcdserverpb;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Client.Past.Plans;

/// <summary>Decides for each key what a rollback writes. A lease is a client's promise to be alive, so none is made up or dropped unasked.</summary>
internal sealed class RollbackPlanner(ClusterLink link)
{
    private readonly Dictionary<long, bool> _isAlive = [];

    /// <summary>True to leave live keys that have a lease as they are.</summary>
    public bool KeepsLeased { get; init; }

    /// <summary>True to treat the keys of locks and elections like other keys with a lease.</summary>
    public bool ChangesLocks { get; init; }

    /// <summary>True to bring back keys whose lease has ended.</summary>
    public bool RestoresExpired { get; init; }

    /// <inheritdoc cref="ChangePlan.KeepsLiveValues"/>
    public bool KeepsLiveValues { get; init; }

    /// <exception cref="UndoException">The past is not known or cannot be read.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    public async Task<Rollback> PlanAsync(Selection selection)
    {
        if (selection.IsAllSince)
            return await StateComparison.RunAsync(link, selection, compared => FillAsync(new(NewPlan(compared.Header), compared.From, compared.To), compared.Keys));
        using ChangeRuns runs = await ChangeRuns.ReadAsync(link, selection, looksAtLater: true);
        (ResponseHeader header, PastState from, PastState to) = runs.Period;
        Rollback rollback = new(NewPlan(header), from, to) { Omissions = runs.Omissions };
        foreach (Google.Protobuf.ByteString key in runs.InDoubt)
            rollback.InDoubt.Add(key);
        return await FillAsync(rollback, StillInForce(runs.Read(), rollback.WrittenSince));
    }

    /// <summary>Plans the way back from changes that the caller has written itself. It needs no history.</summary>
    /// <param name="written">At least one. A written key has its mod revision, or else its value and lease.</param>
    /// <exception cref="CallException">A call failed.</exception>
    public async Task<Rollback> InvertAsync(IReadOnlyList<Change> written)
    {
        ResponseHeader header = await link.HeaderAsync(new(KeySpan.Single(written[0].Key)));
        PastState now = new(new(header.ClusterId, header.Revision), Written: null, IsArchived: false);
        Rollback rollback = new(NewPlan(header), now, now);
        IEnumerable<ChangeRun> runs = written.Select(static change => new ChangeRun(change.Key, change, new(0), IsLatest: true, IsOverwritten: false));
        return await FillAsync(rollback, StillInForce(runs, rollback.WrittenSince));
    }

    /// <summary>A write whose answer was lost has no known revision, so its content tells.</summary>
    private static bool IsAsWritten(Pair? live, Pair? written) => written is { ModRevision: 0 } ? Change.AreEqual(live, written) : live?.ModRevision == written?.ModRevision;

    private ChangePlan NewPlan(ResponseHeader header) => new(header, link.Allowance) { KeepsLiveValues = KeepsLiveValues };

    /// <summary>Pairs what each key was before its last selected changes with what it is. A key that somebody has written since is noted instead.</summary>
    private async IAsyncEnumerable<Change> StillInForce(IEnumerable<ChangeRun> runs, KeyNote writtenSince)
    {
        long count = 0;
        foreach (ChangeRun[] some in runs.Where(static run => run.IsLatest).Chunk(link.ReadsAtOnce))
        {
            foreach ((ChangeRun run, Pair? live) in some.Zip(await Task.WhenAll(some.Select(ReadLiveAsync))))
            {
                bool isUntouched = !run.IsOverwritten && IsAsWritten(live, run.Sum.After);
                if (isUntouched || Change.AreEqual(run.Sum.Before, live))
                    yield return new Change(run.Sum.Before, live);
                else
                    writtenSince.Add(run.Key);
            }

            count += some.Length;
            link.Progress($"Comparing: {count:N0} keys");
        }
    }

    private async Task<Pair?> ReadLiveAsync(ChangeRun run)
    {
        RangeResponse response = await link.CallAsync(KvMethods.Range, new() { Key = run.Key });
        link.Checked(response.Header);
        return response.Kvs.FirstOrDefault();
    }

    private async Task<Rollback> FillAsync(Rollback rollback, IAsyncEnumerable<Change> keys)
    {
        try
        {
            await foreach ((Pair? past, Pair? live) in keys)
                await AddAsync(rollback, past, live);
            rollback.Plan.Complete();
            return rollback;
        }
        catch
        {
            rollback.Dispose();
            throw;
        }
    }

    private async ValueTask AddAsync(Rollback rollback, Pair? past, Pair? live)
    {
        if (Change.AreEqual(past, live))
            rollback.Add(new(live, past));
        else if (!ChangesLocks && (LockKey.Is(live) || LockKey.Is(past)))
            rollback.Locks.Add((live ?? past)!.Key);
        else if (past is null && ProtectionKey.Is(live!.Key.Span, live.Value.Span))
            rollback.Protection.Add(live.Key);
        else if (KeepsLeased && live is { Lease: not 0 })
            rollback.Leased.Add(live.Key);
        else if (past is not { Lease: not 0 })
            rollback.Add(new(live, past));
        else if (!await IsAliveAsync(past.Lease))
            AddExpired(rollback, past, live);
        else
            AddLeased(rollback, past, live);
    }

    private static void AddLeased(Rollback rollback, Pair past, Pair? live)
    {
        if (live?.Lease != past.Lease)
            rollback.Regained.Add(past.Key);
        rollback.Add(new(live, past));
    }

    private void AddExpired(Rollback rollback, Pair past, Pair? live)
    {
        // A client that has registered again keeps its new lease.
        Pair wanted = new() { Key = past.Key, Value = past.Value, Lease = live?.Lease ?? 0 };
        bool isEqual = Change.AreEqual(live, wanted);
        if (!isEqual && !RestoresExpired)
        {
            rollback.Expired.Add(past.Key);
            return;
        }

        if (!isEqual && wanted.Lease == 0)
            rollback.Permanent.Add(past.Key);
        rollback.Add(new(live, wanted));
    }

    private async ValueTask<bool> IsAliveAsync(long lease)
    {
        if (!_isAlive.TryGetValue(lease, out bool isAlive))
            isAlive = _isAlive[lease] = (await link.CallAsync(LeaseMethods.LeaseTimeToLive, new() { ID = lease })).TTL >= 0;
        return isAlive;
    }
}
