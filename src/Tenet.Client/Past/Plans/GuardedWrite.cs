using Tenet.Client.Past.Changes;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Past.Plans;

/// <summary>
/// One transaction that writes each step only if its keys have the mod revisions of the preview. The outer transaction guards and writes the
/// <i>head</i>, which is all steps if <c>--max-txn-ops</c> allows that. Each further step is a transaction of its own, in a tree below the outer one.
/// </summary>
/// <remarks>
/// No compare can undo a sibling, so a changed key in the tree skips only its own step. A changed key in the head stops all, which keeps a repeated
/// request from writing again. The head has a put if any step has one: older etcd sees no nested put when it checks its quota and the NOSPACE alarm, so
/// members would disagree on a transaction that has only those.
/// </remarks>
internal sealed class GuardedWrite
{
    /// <summary>Beside a tree, the head gets one part in so many of the operations.</summary>
    private const int HeadShare = 8;

    private readonly Change[] _head;
    private readonly Change[][] _tree;
    private readonly int _width;

    /// <param name="steps">Each has the changes that are written together or not at all. No key is there twice.</param>
    /// <param name="operationsMax">The member's <c>--max-txn-ops</c>, or less.</param>
    public GuardedWrite(Change[][] steps, int operationsMax)
    {
        (_head, _tree) = ([.. steps.SelectMany(static step => step)], []);
        Fits = _head.Length <= operationsMax;
        if (Fits)
            return;

        int put = Math.Max(0, Array.FindIndex(steps, static step => step.Any(static change => change.After is not null)));
        Change[][] ordered = [steps[put], .. steps.Where((_, at) => at != put)];
        int longest = steps.Max(static step => step.Length);
        int headSteps = Math.Max(1, operationsMax / HeadShare / longest);

        // A nested transaction gets what the longest list of its parent has left.
        _width = WidthOf(steps.Length - headSteps, operationsMax - (headSteps * longest) - longest);
        Fits = _width > 0;
        if (Fits)
            (_head, _tree) = ([.. ordered.Take(headSteps).SelectMany(static step => step)], [.. ordered.Skip(headSteps)]);
    }

    /// <summary>False if the request has more operations than are allowed.</summary>
    public bool Fits { get; }

    /// <summary>A transaction that changes nothing. It needs the permission to write the keys, and its answer has their mod revisions.</summary>
    public static TxnRequest Trial(Change[] changes) => new()
    {
        Compare = { new Compare { Key = changes[0].Key, Target = Compare.Types.CompareTarget.Version, Result = Compare.Types.CompareResult.Less, Version = 0 } },
        Success = { changes.Select(static change => new RequestOp { RequestDeleteRange = new() { Key = change.Key } }) },
        Failure = { changes.Select(static change => new RequestOp { RequestRange = new() { Key = change.Key, KeysOnly = true } }) },
    };

    public TxnRequest Request()
    {
        RequestOp[] level = [.. _tree.Select(static step => new RequestOp { RequestTxn = Guarded(step) })];
        while (level.Length > _width)
            level = [.. level.Chunk(_width).Select(static some => new RequestOp { RequestTxn = new() { Success = { some } } })];
        TxnRequest request = Guarded(_head);
        request.Success.Add(level);
        return request;
    }

    /// <summary>Divides the changes by the answer to a request whose head has succeeded.</summary>
    public (Change[] Written, Change[] Skipped) Divide(TxnResponse response)
    {
        ILookup<bool, Change[]> bySuccess = _tree.Zip(response.Responses.Skip(_head.Length).SelectMany(Successes)).ToLookup(static each => each.Second, static each => each.First);
        return ([.. _head, .. bySuccess[true].SelectMany(static step => step)], [.. bySuccess[false].SelectMany(static step => step)]);

        static IEnumerable<bool> Successes(ResponseOp nested) =>
            nested.ResponseTxn.Responses.Any(static inner => inner.ResponseTxn is not null) ? nested.ResponseTxn.Responses.SelectMany(Successes) : [nested.ResponseTxn.Succeeded];
    }

    /// <summary>The width of the flattest tree whose levels share so many operations; 0 if none has so many leaves.</summary>
    private static int WidthOf(int leaves, int operations)
    {
        for (int levels = 1; operations / levels > 1; levels++)
        {
            if (Math.Pow(operations / levels, levels) >= leaves)
                return operations / levels;
        }

        return 0;
    }

    private static TxnRequest Guarded(Change[] changes) => new()
    {
        Compare = { changes.Select(static change => new Compare { Key = change.Key, Target = Compare.Types.CompareTarget.Mod, ModRevision = change.Before?.ModRevision ?? 0 }) },
        Success = { changes.Select(Operation) },
    };

    private static RequestOp Operation(Change change) => change.After is { } after
        ? new() { RequestPut = new() { Key = after.Key, Value = after.Value, Lease = after.Lease } }
        : new() { RequestDeleteRange = new() { Key = change.Key } };
}
