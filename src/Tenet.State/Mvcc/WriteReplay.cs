using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Mvcc;

/// <summary>
/// Rebuilds the response of a write that was applied earlier. It goes through the operations without changing anything, and each reads the history at the
/// position that it had then. So a member need not keep responses. Any thread.
/// </summary>
internal sealed class WriteReplay : IDisposable
{
    private readonly MvccStore _store;
    private readonly RequestOp _write;
    private readonly ResponseOp _answer = new();
    private readonly PinnedView _view;
    private readonly long _before;
    private readonly bool _succeeded;
    private AnswerDraft _draft;
    private long _changes;
    private bool _ownsView = true;

    /// <param name="store">The store.</param>
    /// <param name="write">A put, a deletion or a transaction.</param>
    /// <param name="before">The store's revision before it.</param>
    /// <param name="succeeded">The branch that a transaction took. With it, the usual one needs no history.</param>
    /// <param name="reader">The call.</param>
    public WriteReplay(MvccStore store, RequestOp write, long before, bool succeeded, CallAccount? reader)
    {
        (_store, _write, _before, _succeeded) = (store, write, before, succeeded);
        _view = store.Pin(write.RequestTxn is { } txn ? Math.Min(before, TxnExecution.LowestRevision(txn)) : before);
        _view.Reader = reader;
        _draft = new AnswerDraft(store, _view, WantedReads.All);
    }

    /// <summary>Known after <see cref="Run"/>.</summary>
    public IMessage Response => _answer.ResponsePut ?? _answer.ResponseDeleteRange ?? (IMessage)_answer.ResponseTxn;

    /// <summary>That of <see cref="Response"/>, with only the revision.</summary>
    public ResponseHeader Header => _answer.ResponsePut?.Header ?? _answer.ResponseDeleteRange?.Header ?? _answer.ResponseTxn.Header;

    private Revision Position => new(_before + 1, _changes);

    /// <summary>A step throws <see cref="ViewRevokedException"/> if it needs history that is compacted.</summary>
    public IEnumerable<ReadStep> Run()
    {
        foreach (ReadStep step in _write.RequestTxn is { } txn ? Branch(txn, _succeeded, _answer) : Replay(_write, _answer))
            yield return step;
        Header.Revision = NewHeader().Revision;
    }

    /// <summary>What the response still lacks; null if it is complete. The caller disposes it.</summary>
    public PendingAnswer? TakeRest()
    {
        PendingAnswer? rest = _draft.Finish(Response);
        _ownsView = rest is null;
        return rest;
    }

    public void Dispose()
    {
        if (_ownsView)
            _view.Dispose();
    }

    private IEnumerable<ReadStep> Replay(RequestOp operation, ResponseOp answer) => operation.RequestCase switch
    {
        RequestOp.RequestOneofCase.RequestRange => Range(operation.RequestRange, answer),
        RequestOp.RequestOneofCase.RequestPut => Put(operation.RequestPut, answer),
        RequestOp.RequestOneofCase.RequestDeleteRange => Delete(operation.RequestDeleteRange, answer),
        RequestOp.RequestOneofCase.RequestTxn => Nested(operation.RequestTxn, answer),
        _ => [],
    };

    private IEnumerable<ReadStep> Range(RangeRequest range, ResponseOp answer)
    {
        Require(range.Revision > 0 ? range.Revision : _before);
        _draft.AddRange(answer.ResponseRange = new RangeResponse { Header = NewHeader() }, range, Position);
        yield return new ReadStep(1);
    }

    private IEnumerable<ReadStep> Put(PutRequest put, ResponseOp answer)
    {
        answer.ResponsePut = new PutResponse();
        if (put.PrevKv)
        {
            Require(_before);
            _draft.AddPrevious(answer.ResponsePut, put.Key, Position);
        }

        _changes++;
        answer.ResponsePut.Header = NewHeader();
        yield return new ReadStep(1);
    }

    private IEnumerable<ReadStep> Delete(DeleteRangeRequest delete, ResponseOp answer)
    {
        Require(_before);
        DeleteRangeResponse response = answer.ResponseDeleteRange = new DeleteRangeResponse();
        if (delete.PrevKv)
            _draft.AddPrevious(response, delete, Position);
        RangeScan count = new(_store, new RangeRequest { Key = delete.Key, RangeEnd = delete.RangeEnd, CountOnly = true }, Position, total: -1);
        foreach (ReadStep step in count.Run(_view, new RecordSink()))
            yield return step;
        _changes += response.Deleted = count.Total;
        response.Header = NewHeader();
    }

    private IEnumerable<ReadStep> Nested(TxnRequest transaction, ResponseOp answer)
    {
        bool succeeded = true;
        for (int i = 0; succeeded && i < transaction.Compare.Count; i++)
        {
            Require(_before);
            Comparison comparison = new(_store, transaction.Compare[i], MvccStore.EndOf(_before));
            while (comparison.Result is null)
                yield return comparison.Step(_view);
            succeeded = comparison.Result.Value;
        }

        foreach (ReadStep step in Branch(transaction, succeeded, answer))
            yield return step;
    }

    private IEnumerable<ReadStep> Branch(TxnRequest transaction, bool succeeded, ResponseOp answer)
    {
        answer.ResponseTxn = new TxnResponse { Header = new ResponseHeader(), Succeeded = succeeded };
        foreach (RequestOp operation in succeeded ? transaction.Success : transaction.Failure)
        {
            ResponseOp part = new();
            answer.ResponseTxn.Responses.Add(part);
            foreach (ReadStep step in Replay(operation, part))
                yield return step;
        }
    }

    private ResponseHeader NewHeader() => new() { Revision = _changes == 0 ? _before : _before + 1 };

    private void Require(long revision)
    {
        if (revision < _view.Revision)
            throw new ViewRevokedException();
    }
}
