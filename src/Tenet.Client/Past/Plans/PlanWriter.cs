using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Changes;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Client.Past.Plans;

/// <summary>
/// Writes a plan in one transaction if it fits into a request, and else in small ones. Each requires that its keys have the mod revisions of the
/// preview, so it overwrites nothing newer, and it takes effect once however often it is sent.
/// </summary>
/// <param name="calls">The cluster.</param>
/// <param name="options">The time limit of each call.</param>
/// <param name="preview">The cluster and the revision that the preview saw.</param>
/// <param name="writes">The changes in the order of writing. They are read more than once.</param>
/// <param name="interruption">Stops the run between two calls. A call that is under way is awaited, so that its outcome is known.</param>
internal sealed class PlanWriter(ICallInvoker calls, CallOptions options, ResponseHeader preview, IEnumerable<Change> writes, CancellationToken interruption)
{
    private const int AttemptsMax = 4;
    private const int OverheadBytes = 64;

    /// <summary>No larger plan is tried in one request. <see cref="SizeOf"/> can be twice the true size.</summary>
    private readonly long _wholeBytesMax = 2L * ((calls as ClientInvoker)?.SendBytesMax ?? (8 << 20));

    private readonly PlanOutcome _outcome = new(KeyNote.KeysMax);
    private readonly HashSet<long> _endedLeases = [];

    /// <summary>The changes that a full prefix has refused in the plan's own order.</summary>
    private readonly List<Change> _postponed = [];

    // Within etcd's default limits. They are lowered when a member refuses a transaction.
    private int _operationsMax = 128;
    private long _bytesMax = 1 << 20;

    /// <summary>The newest revision that is known to be older than the next write.</summary>
    private long _revision = preview.Revision;

    /// <summary>The changes that may have been written without an answer.</summary>
    private Change[] _inDoubt = [];

    private bool _freesSpaceFirst;

    public PlanWriter(ICallInvoker calls, CallOptions options, ChangePlan plan, CancellationToken interruption)
        : this(calls, options, new() { ClusterId = plan.ClusterId, Revision = plan.Revision }, ChangePlan.Kinds.SelectMany(plan.Read), interruption)
    {
    }

    public int ReadsAtOnce { get; init; } = 16;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Gets the number of keys that were reached, after each transaction.</summary>
    public Action<long> Progress { get; init; } = static _ => { };

    /// <summary>How many keys each note of the outcome names.</summary>
    public int NamedKeysMax { init => _outcome = new(value); }

    /// <summary>True to end the run at a key that has changed after the preview, instead of going on without it.</summary>
    public bool StopsAtConflict { get; init; }

    /// <summary>Gets each key that is now as planned, with the revision of its write. That is 0 if it is not known, and null if somebody else has written the key.</summary>
    public Action<Change, long?> Settled { get; init; } = static (_, _) => { };

    /// <summary>Writes as much as it can. A failure or an interruption is in the outcome.</summary>
    public async Task<PlanOutcome> RunAsync()
    {
        try
        {
            int taken = await WriteAllAsync(writes);
            if (_postponed.Count > 0)
                await FreeSpaceFirstAsync(writes.Skip(taken));
        }
        catch (Exception exception) when (exception is CallException or OperationCanceledException or IOException)
        {
            _outcome.Stop = exception;
            Array.ForEach(_inDoubt, CountUnknown);
        }

        return _outcome;
    }

    /// <summary>True if other keys of the batch may still be written. To put a key with a lease, a user must be allowed to write all keys of that lease.</summary>
    private static bool MayConcernSome(CallException refusal, Change[] batch) =>
        refusal is TooLargeException
        || refusal.Reason == Reason.LeaseNotFound
        || (refusal.Code == StatusCode.PermissionDenied && batch.Any(static change => change.After is { Lease: not 0 }));

    private static long GuardOf(Pair? key) => key?.ModRevision ?? 0;

    private static long SizeOf(Change change) => OverheadBytes + (2L * change.Key.Length) + (change.After?.Value.Length ?? 0);

    /// <summary>No call tells the member's limit. The next guess is an eighth lower, but passes no limit that would still take the steps at once.</summary>
    private static int FewerOperations(Change[][] steps, int refused)
    {
        int lowest = Math.Max(1, refused * 7 / 8);
        return Enumerable.Range(lowest, refused - lowest).FirstOrDefault(operations => new GuardedWrite(steps, operations).Fits, lowest);
    }

    /// <summary>Groups the changes that are tied. No transaction has only a part of a step.</summary>
    private static IEnumerable<Change[]> Steps(IEnumerable<Change> changes)
    {
        List<Change> step = [];
        foreach (Change change in changes)
        {
            if (!change.IsTied && step.Count > 0)
            {
                yield return [.. step];
                step.Clear();
            }

            step.Add(change);
        }

        if (step.Count > 0)
            yield return [.. step];
    }

    /// <summary>A step whose keys are in different states is a conflict as a whole.</summary>
    private static IEnumerable<KeyState> BySteps(Change[] batch, List<KeyState> states)
    {
        int at = 0;
        foreach (int length in Steps(batch).Select(static step => step.Length))
        {
            KeyState common = states.GetRange(at, length).Distinct().Count() == 1 ? states[at] : KeyState.Other;
            for (int i = 0; i < length; i++)
                yield return common;
            at += length;
        }
    }

    /// <summary>All changes in one batch, unless that is known not to fit.</summary>
    private IEnumerable<Change[]> WholeOrBatches(IEnumerable<Change> changes)
    {
        long bytes = 0;
        Change[] all = [.. changes.TakeWhile(change => (bytes += SizeOf(change)) <= _wholeBytesMax)];
        return all.Length > 0 && bytes <= _wholeBytesMax && WriteOf(all).Fits ? [all] : Batches(changes);
    }

    private GuardedWrite WriteOf(Change[] batch) => new([.. Steps(batch)], _operationsMax);

    /// <summary>A plan that takes several revisions anyway gets small ones, which hold up no other write.</summary>
    private IEnumerable<Change[]> Batches(IEnumerable<Change> changes)
    {
        List<Change> batch = [];
        long bytes = 0;
        foreach (Change[] step in Steps(changes))
        {
            bool isFull = batch.Count + step.Length > _operationsMax || bytes + step.Sum(SizeOf) > _bytesMax;
            if (isFull && batch.Count > 0)
            {
                yield return [.. batch];
                batch.Clear();
                bytes = 0;
            }

            batch.AddRange(step);
            bytes += step.Sum(SizeOf);
        }

        if (batch.Count > 0)
            yield return [.. batch];
    }

    /// <summary>Writes until a change is postponed, and returns how many changes it has taken.</summary>
    private async Task<int> WriteAllAsync(IEnumerable<Change> changes)
    {
        int taken = 0;
        foreach (Change[] batch in WholeOrBatches(changes))
        {
            if (_outcome.Reached == 0)
                await ReadAsync(batch[0]);
            await WriteAsync(batch);
            taken += batch.Length;
            if (_postponed.Count > 0)
                break;
        }

        return taken;
    }

    /// <summary>
    /// In this order, a prefix never grows beyond its final state. It is not the usual one, because a run that stops half way may have deleted
    /// keys whose replacements are still missing.
    /// </summary>
    private async Task FreeSpaceFirstAsync(IEnumerable<Change> unread)
    {
        IEnumerable<Change[]> rest = Steps(_postponed.ToArray().Concat(unread));
        _postponed.Clear();
        _freesSpaceFirst = true;
        await WriteAllAsync(Those(frees: true).Concat(Those(frees: false)));

        IEnumerable<Change> Those(bool frees) => rest.Where(step => step.All(static change => change.FreesSpace) == frees).SelectMany(static step => step);
    }

    private async Task WriteAsync(Change[] batch)
    {
        batch = WithoutEndedLeases(batch);
        try
        {
            if (batch.Length > _operationsMax && !await TryOutAsync(batch) && StopsAtConflict)
                batch = await WithoutChangedAsync(batch);
            while (batch.Length > 0)
            {
                batch = await SendAsync(batch);
                batch = await WithoutChangedAsync(batch);
            }

            Progress(_outcome.Reached);
        }
        catch (CallException refusal) when (MayConcernSome(refusal, batch))
        {
            if (_inDoubt.Length > 0)
                throw;
            await SplitAsync(batch, refusal);
        }
        catch (CallException refusal) when (refusal.Reason == Reason.FullPrefix && _inDoubt.Length == 0)
        {
            if (_freesSpaceFirst)
                throw;
            _postponed.AddRange(batch);
        }
        catch (NoSpaceException)
        {
            // etcd can apply the write that exceeds its quota, and refuse it all the same.
            _inDoubt = batch;
            await SortOutAsync(batch);
            throw;
        }
    }

    /// <summary>
    /// Comes before a nested transaction, in which older etcd checks no permissions, and which goes on past a changed key. Returns false if a key is not
    /// as in the preview.
    /// </summary>
    private async Task<bool> TryOutAsync(Change[] batch)
    {
        bool isAsPreviewed = true;
        foreach (Change[] some in batch.Chunk(_operationsMax))
        {
            interruption.ThrowIfCancellationRequested();
            TxnResponse response = await calls.UnaryAsync(KvMethods.Txn, GuardedWrite.Trial(some), options, CancellationToken.None);
            CheckCluster(response.Header);
            isAsPreviewed &= response.Responses.Select(static read => GuardOf(read.ResponseRange.Kvs.FirstOrDefault())).SequenceEqual(some.Select(static change => GuardOf(change.Before)));
        }

        return isAsPreviewed;
    }

    private async Task<Change[]> WithoutChangedAsync(Change[] batch)
    {
        Change[] rest = await SortOutAsync(batch);
        return StopsAtConflict && _outcome.Conflicts.Count > 0 ? throw new IOException("somebody has changed keys after the preview") : rest;
    }

    /// <summary>Sends a transaction until an answer comes. Returns the changes that it has not written, because a key was not as in the preview.</summary>
    private async Task<Change[]> SendAsync(Change[] batch)
    {
        GuardedWrite write = WriteOf(batch);
        TxnRequest request = write.Request();
        for (int attempt = 1; ; attempt++)
        {
            interruption.ThrowIfCancellationRequested();
            try
            {
                TxnResponse response = await calls.UnaryAsync(KvMethods.Txn, request, options, CancellationToken.None);
                (Change[] written, Change[] skipped) = response.Succeeded ? write.Divide(response) : ([], batch);
                if (response.Succeeded)
                    CountWritten(written, response.Header.Revision);
                CheckCluster(response.Header);
                return skipped;
            }
            catch (CallException failure) when (FailureKinds.IsTemporary(failure))
            {
                if (failure is not UnavailableException)
                    _inDoubt = batch;
                if (attempt == AttemptsMax)
                    throw;
                await Task.Delay(TimeSpan.FromMilliseconds(100.0 * attempt * attempt), Time, interruption);
            }
        }
    }

    /// <summary>Reads the keys of a transaction that did not succeed, counts those that have changed, and returns the others.</summary>
    private async Task<Change[]> SortOutAsync(Change[] batch)
    {
        List<(KeyState State, long ModRevision)> reads = [];
        foreach (Change[] some in batch.Chunk(ReadsAtOnce))
            reads.AddRange(await Task.WhenAll(some.Select(ReadAsync)));
        List<KeyState> states = reads.ConvertAll(static read => read.State);
        bool mayBeWritten = _inDoubt.Length > 0 && !ShowsNoWrite(batch, states);
        _inDoubt = [];
        if (mayBeWritten && RevisionOfWrite(reads) is { } revision)
        {
            CountWritten(batch, revision);
            return [];
        }

        List<Change> rest = [];
        foreach ((Change change, KeyState state) in batch.Zip(BySteps(batch, states)))
        {
            switch (state, mayBeWritten)
            {
                case (KeyState.AsPlanned, true):
                    _outcome.HasLostAnswers = true;
                    CountDone(change, revision: 0);
                    break;
                case (_, true):
                    CountUnknown(change);
                    break;
                case (KeyState.AsPlanned, _):
                    _outcome.AlreadyDone++;
                    Settled(change, null);
                    break;
                case (KeyState.Other, _):
                    _outcome.Conflicts.Add(change.Key);
                    break;
                default:
                    rest.Add(change);
                    break;
            }
        }

        return [.. rest];
    }

    /// <summary>
    /// A transaction that writes leaves no key as it was in the preview, so a key with its old mod revision proves that it wrote none. A key that is still
    /// absent may have been created and deleted, so it counts only if no key looks written.
    /// </summary>
    private static bool ShowsNoWrite(Change[] batch, List<KeyState> states)
    {
        if (batch.Zip(states).Any(static pair => pair is { First.Before: not null, Second: KeyState.AsPreviewed }))
            return true;
        return states.Contains(KeyState.AsPreviewed) && !states.Contains(KeyState.AsPlanned);
    }

    /// <summary>Keys that are all as planned show the revision of their transaction, unless it has only deleted.</summary>
    private static long? RevisionOfWrite(List<(KeyState State, long ModRevision)> reads)
    {
        long[] revisions = [.. reads.Select(static read => read.ModRevision).Where(static revision => revision != 0).Distinct()];
        return revisions is [long only] && reads.TrueForAll(static read => read.State == KeyState.AsPlanned) ? only : null;
    }

    private async Task<(KeyState State, long ModRevision)> ReadAsync(Change change)
    {
        RangeResponse response = await calls.UnaryAsync(KvMethods.Range, new() { Key = change.Key }, options, CancellationToken.None);
        CheckCluster(response.Header);
        if (_outcome.Reached == 0 && _inDoubt.Length == 0)
            _revision = response.Header.Revision;
        Pair? live = response.Kvs.FirstOrDefault();
        if (GuardOf(live) == GuardOf(change.Before))
            return (KeyState.AsPreviewed, GuardOf(live));
        return (Change.AreEqual(live, change.After) ? KeyState.AsPlanned : KeyState.Other, GuardOf(live));
    }

    /// <summary>Writes a transaction that was refused in another shape or in parts, until the key that causes it is alone.</summary>
    private async Task SplitAsync(Change[] batch, CallException refusal)
    {
        Change[][] steps = [.. Steps(batch)];
        if (steps is [Change[] only])
        {
            Skip(only, refusal);
            return;
        }

        if (refusal.Reason == Reason.TooManyOperations)
            _operationsMax = FewerOperations(steps, refused: Math.Min(_operationsMax, batch.Length));
        else if (refusal is TooLargeException)
            _bytesMax = Math.Min(_bytesMax, batch.Sum(SizeOf) / 2);
        IEnumerable<Change[]> parts = refusal switch
        {
            { Reason: Reason.TooManyOperations } => WholeOrBatches(batch),
            TooLargeException => Batches(batch),
            _ => steps.Chunk((steps.Length + 1) / 2).Select(static half => half.SelectMany(static step => step).ToArray()),
        };
        foreach (Change[] part in parts)
            await WriteAsync(part);
    }

    private void Skip(Change[] step, CallException refusal)
    {
        KeyNote note = refusal switch
        {
            TooLargeException => _outcome.TooLarge,
            { Code: StatusCode.PermissionDenied } => _outcome.Denied,
            _ => _outcome.LeaseEnded,
        };
        Array.ForEach(step, change => note.Add(change.Key));
        if (note == _outcome.LeaseEnded && Array.FindAll(step, static change => change.After is { Lease: not 0 }) is [Change leased])
            _endedLeases.Add(leased.After!.Lease);
    }

    private Change[] WithoutEndedLeases(Change[] batch)
    {
        ILookup<bool, Change[]> byEnd = Steps(batch).ToLookup(step => step.Any(change => _endedLeases.Contains(change.After?.Lease ?? 0)));
        foreach (Change change in byEnd[true].SelectMany(static step => step))
            _outcome.LeaseEnded.Add(change.Key);
        return [.. byEnd[false].SelectMany(static step => step)];
    }

    private void CountWritten(Change[] batch, long revision)
    {
        _inDoubt = [];
        _revision = revision - 1;
        _outcome.Revisions.Add(revision, revision);
        Array.ForEach(batch, change => CountDone(change, revision));
    }

    private void CountDone(Change change, long revision)
    {
        KeepRevision();
        _outcome.CountDone(change);
        Settled(change, revision);
    }

    private void CountUnknown(Change change)
    {
        KeepRevision();
        _outcome.HasLostAnswers = true;
        _outcome.Unknown.Add(change.Key);
    }

    private void KeepRevision()
    {
        if (_outcome.RevisionBefore == 0)
            _outcome.RevisionBefore = _revision;
    }

    /// <summary>Mod revisions mean nothing in another cluster, or in one that was restored from a backup.</summary>
    private void CheckCluster(ResponseHeader header)
    {
        if (header.ClusterId != preview.ClusterId)
            throw new IOException($"an endpoint belongs to cluster {HexId.Text(header.ClusterId)}, but the preview was of cluster {HexId.Text(preview.ClusterId)}");
        if (header.Revision < preview.Revision)
            throw new IOException($"the cluster went back from revision {preview.Revision} to {header.Revision} after the preview");
    }

    private enum KeyState
    {
        AsPreviewed,
        AsPlanned,
        Other,
    }
}
