using Google.Protobuf.Collections;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Mvcc;

/// <summary>
/// Executes a transaction (docs/spec/api.md, 2.2, Txn): evaluates all comparisons on the state before it, checks the chosen branch, and
/// executes it, which cannot fail any more.
/// </summary>
/// <param name="executor">Executes its puts and deletions.</param>
/// <param name="store">The store.</param>
/// <param name="request">The transaction.</param>
/// <param name="view">The state that it reads; null on the apply thread, where it may write. It goes to the pending answer, if there is one.</param>
internal sealed class TxnExecution(KvExecutor executor, MvccStore store, TxnRequest request, PinnedView? view) : IDisposable
{
    // The result of each (nested) transaction on the chosen path, in the order of execution.
    private readonly List<bool> _path = [];
    private readonly long _revision = view?.CurrentRevision ?? store.CurrentRevision;
    private int _next;
    private bool _ownsView = true;

    // Reads of the state before the transaction. etcd counts them as one store transaction, and what a write executes as another.
    private int _reads;

    /// <summary>The call that reads its view.</summary>
    public CallAccount? Reader
    {
        set => view!.Reader = value;
    }

    /// <summary>The lowest revision that a range of the transaction names; <see cref="long.MaxValue"/> if none does.</summary>
    public static long LowestRevision(TxnRequest transaction) => Math.Min(LowestRevision(transaction.Success), LowestRevision(transaction.Failure));

    /// <summary>Evaluates the comparisons. It comes first.</summary>
    public IEnumerable<ReadStep> Decide() => Decide(request);

    /// <summary>The operations on the chosen path, with those of nested transactions in their place.</summary>
    public List<RequestOp> ChosenOperations()
    {
        int next = 0;
        IEnumerable<RequestOp> Of(TxnRequest transaction) =>
            (_path[next++] ? transaction.Success : transaction.Failure).SelectMany(operation => operation.RequestTxn is { } nested ? Of(nested) : [operation]);
        return [.. Of(request)];
    }

    /// <summary>Checks whether a read on the chosen path asks for an unavailable revision.</summary>
    public EtcdError? CheckRevisions() => CheckPath(onlyRanges: true);

    /// <summary>Executes the chosen path.</summary>
    /// <param name="reads">Which reads are wanted.</param>
    /// <param name="pending">What the response still lacks; null if it is complete.</param>
    public Outcome<TxnResponse> Execute(WantedReads reads, out PendingAnswer? pending)
    {
        pending = null;
        if (CheckPath(onlyRanges: false) is { } error)
            return error;
        _next = 0;
        AnswerDraft draft = new(store, view, reads);
        using MvccWrite? write = view is null ? store.BeginWrite() : null;
        TxnResponse response;
        try
        {
            response = Execute(request, write, ref draft);
        }
        catch (ViewRevokedException)
        {
            return LimitErrors.RevisionLost;
        }

        store.Metrics?.AddReads(_reads);
        response.Header.Revision = write?.Revision ?? _revision;
        pending = draft.Finish(response);
        _ownsView = pending is null;
        return response;
    }

    public void Dispose()
    {
        if (_ownsView)
            view?.Dispose();
    }

    private static long LowestRevision(RepeatedField<RequestOp> operations)
    {
        long lowest = long.MaxValue;
        foreach (RequestOp operation in operations)
        {
            if (operation.RequestRange is { Revision: > 0 } range)
                lowest = Math.Min(lowest, range.Revision);
            if (operation.RequestTxn is { } nested)
                lowest = Math.Min(lowest, LowestRevision(nested));
        }

        return lowest;
    }

    private IEnumerable<ReadStep> Decide(TxnRequest transaction)
    {
        bool succeeded = true;
        for (int i = 0; succeeded && i < transaction.Compare.Count; i++)
        {
            _reads++;
            Comparison comparison = new(store, transaction.Compare[i], MvccStore.EndOf(_revision));
            while (comparison.Result is null)
                yield return comparison.Step(view);
            succeeded = comparison.Result.Value;
        }

        _path.Add(succeeded);
        RepeatedField<RequestOp> operations = succeeded ? transaction.Success : transaction.Failure;
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i].RequestTxn is not { } nested)
                continue;
            foreach (ReadStep step in Decide(nested))
                yield return step;
        }

        // What follows costs a lookup for each operation.
        yield return new ReadStep(operations.Count);
    }

    /// <summary>A refusal ends the transaction, so its reads count now. Those of an accepted one count when it is executed.</summary>
    private EtcdError? CheckPath(bool onlyRanges)
    {
        EtcdError? error = Check(request, onlyRanges);
        if (error is not null)
            store.Metrics?.AddReads(_reads);
        return error;
    }

    private EtcdError? Check(TxnRequest transaction, bool onlyRanges)
    {
        foreach (RequestOp operation in _path[_next++] ? transaction.Success : transaction.Failure)
        {
            EtcdError? error = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => CheckRange(operation.RequestRange),
                RequestOp.RequestOneofCase.RequestPut when !onlyRanges => executor.CheckPut(operation.RequestPut, ref _reads),
                RequestOp.RequestOneofCase.RequestTxn => Check(operation.RequestTxn, onlyRanges),
                _ => null,
            };
            if (error != null)
                return error;
        }

        return null;
    }

    // Members must agree, so a negative revision is compared with the compact revision, as in etcd. Only etcd proposes such a range.
    private EtcdError? CheckRange(RangeRequest range)
    {
        if (range.Revision == 0)
            return null;
        if (range.Revision > _revision)
            return EtcdErrors.FutureRevision;
        return range.Revision < (view?.CompactRevision ?? store.CompactRevision) ? EtcdErrors.Compacted : null;
    }

    private TxnResponse Execute(TxnRequest transaction, MvccWrite? write, ref AnswerDraft draft)
    {
        bool succeeded = _path[_next++];
        TxnResponse response = new() { Header = new ResponseHeader(), Succeeded = succeeded };
        foreach (RequestOp operation in succeeded ? transaction.Success : transaction.Failure)
        {
            ResponseOp answer = new();
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestRange:
                    answer.ResponseRange = Range(operation.RequestRange, write, ref draft);
                    break;
                case RequestOp.RequestOneofCase.RequestPut:
                    answer.ResponsePut = executor.Put(write!, operation.RequestPut, ref draft);
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    answer.ResponseDeleteRange = KvExecutor.DeleteRange(write!, operation.RequestDeleteRange, ref draft);
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    answer.ResponseTxn = Execute(operation.RequestTxn, write, ref draft);
                    break;
            }

            response.Responses.Add(answer);
        }

        return response;
    }

    private RangeResponse Range(RangeRequest range, MvccWrite? write, ref AnswerDraft draft)
    {
        RangeResponse response = new() { Header = new ResponseHeader { Revision = write?.Revision ?? _revision } };
        if (!draft.ReadsRanges)
            return response;
        if (write is null)
            _reads++;
        else
            write.CountRead();
        draft.AddRange(response, range, write?.Position ?? MvccStore.EndOf(_revision));
        return response;
    }
}
