using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// Executes requests of the KV service (docs/spec/api.md, 2.2) that <see cref="KvValidation"/> has accepted. Response headers contain only
/// the revision; the server adds the rest.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KvExecutor
{
    private readonly MvccStore _store;
    private readonly ILeaseAttachments _leases;

    /// <summary>Creates an executor for a store and its leases.</summary>
    public KvExecutor(MvccStore store, ILeaseAttachments leases)
    {
        _store = store;
        _leases = leases;
        Ranges = new RangeReader(store);
    }

    internal RangeReader Ranges { get; }

    /// <summary>Reads keys. Any thread. The result has a header with the revision. Dispose it.</summary>
    public Outcome<RangeResult> Range(RangeRequest request) => Ranges.Read(request);

    /// <summary>Reads keys in chunks. Any thread.</summary>
    public RangeChunks OpenChunks(RangeRequest request, long maxRequestBytes) => new(Ranges, request, maxRequestBytes);

    /// <summary>Executes a put. Apply thread.</summary>
    public Outcome<PutResponse> Execute(PutRequest request) => Complete(Execute(request, WantedReads.All, out PendingAnswer? pending), pending);

    /// <summary>Executes a deletion. Apply thread.</summary>
    public Outcome<DeleteRangeResponse> Execute(DeleteRangeRequest request) => Complete(Execute(request, WantedReads.All, out PendingAnswer? pending), pending);

    /// <summary>Executes a transaction. Apply thread; any thread if <see cref="KvValidation.IsReadOnly"/> is true for it.</summary>
    /// <param name="request">The transaction.</param>
    /// <param name="skipRanges">True to leave out the results of reads, if no client waits for them.</param>
    public Outcome<TxnResponse> Execute(TxnRequest request, bool skipRanges = false) =>
        Complete(Execute(request, skipRanges ? WantedReads.Previous : WantedReads.All, out PendingAnswer? pending), pending);

    /// <summary>
    /// Checks whether a transaction would be refused now because of the revision of one of its reads; null if not. Any thread.
    /// </summary>
    public EtcdError? CheckRevisions(TxnRequest request)
    {
        using TxnExecution execution = BeginRead(request);
        return execution.Decide().Finish() ?? execution.CheckRevisions();
    }

    /// <summary>Accepts a compaction, which <see cref="MvccStore.RunCompactionBatch"/> then carries out. Apply thread.</summary>
    public Outcome<CompactionResponse> Execute(CompactionRequest request)
    {
        if (_store.StartCompaction(request.Revision) is { } error)
            return error;

        // etcd gets the revision for the header with a range.
        _store.Metrics?.AddReads(1);
        return new CompactionResponse { Header = new ResponseHeader { Revision = _store.CurrentRevision } };
    }

    /// <summary>Reads what a response lacks, on this thread.</summary>
    internal static Outcome<T> Complete<T>(Outcome<T> outcome, PendingAnswer? pending)
        where T : class, IMessage
    {
        using (pending)
        {
            if (pending?.Keep().Finish() is { } error)
                return error;
            pending?.Fill();
            return outcome;
        }
    }

    /// <summary>Executes a put. Apply thread.</summary>
    /// <param name="request">The request.</param>
    /// <param name="reads">Which reads are wanted.</param>
    /// <param name="pending">What the response still lacks; null if it is complete. The caller disposes it.</param>
    internal Outcome<PutResponse> Execute(PutRequest request, WantedReads reads, out PendingAnswer? pending)
    {
        pending = null;
        int lookups = 0;
        if (CheckPut(request, ref lookups) is { } error)
        {
            // An accepted put counts its lookup with its write.
            _store.Metrics?.AddReads(lookups);
            return error;
        }

        AnswerDraft draft = new(_store, view: null, reads);
        using MvccWrite write = _store.BeginWrite();
        PutResponse response = Put(write, request, ref draft);
        pending = draft.Finish(response);
        return response;
    }

    /// <summary>Executes a deletion. Apply thread.</summary>
    /// <inheritdoc cref="Execute(PutRequest, WantedReads, out PendingAnswer?)"/>
    internal Outcome<DeleteRangeResponse> Execute(DeleteRangeRequest request, WantedReads reads, out PendingAnswer? pending)
    {
        AnswerDraft draft = new(_store, view: null, reads);
        using MvccWrite write = _store.BeginWrite();
        DeleteRangeResponse response = DeleteRange(write, request, ref draft);
        pending = draft.Finish(response);
        return response;
    }

    /// <summary>Executes a transaction. Apply thread; any thread if it only reads.</summary>
    /// <inheritdoc cref="Execute(PutRequest, WantedReads, out PendingAnswer?)"/>
    internal Outcome<TxnResponse> Execute(TxnRequest request, WantedReads reads, out PendingAnswer? pending)
    {
        using TxnExecution execution = KvValidation.IsReadOnly(request) ? BeginRead(request) : new TxnExecution(this, _store, request, view: null);
        pending = null;
        return execution.Decide().Finish() is { } lost ? lost : execution.Execute(reads, out pending);
    }

    /// <summary>Pins the present state, to read a transaction on it in steps. Any thread.</summary>
    internal TxnExecution BeginRead(TxnRequest request) => new(this, _store, request, _store.Pin(TxnExecution.LowestRevision(request)));

    /// <summary>Checks a put against the current state, and adds its reads of the store to <paramref name="lookups"/>.</summary>
    internal EtcdError? CheckPut(PutRequest request, ref int lookups)
    {
        if (request.Lease != 0 && !_leases.Exists(request.Lease))
            return EtcdErrors.LeaseNotFound;
        if (!KeepsPart(request))
            return null;
        lookups++;
        return _store.TryFind(view: null, request.Key.Span, MvccStore.EndOf(_store.CurrentRevision), out _) ? null : EtcdErrors.KeyNotFound;
    }

    /// <summary>Executes a put that <see cref="CheckPut"/> has accepted.</summary>
    internal PutResponse Put(MvccWrite write, PutRequest request, ref AnswerDraft draft)
    {
        PutResponse response = new() { Header = new ResponseHeader() };
        if (request.PrevKv || KeepsPart(request))
            write.CountRead();
        if (request.PrevKv)
            draft.AddPrevious(response, request.Key, write.Position);
        if (!KeepsPart(request) || !_store.TryFind(view: null, request.Key.Span, write.Position, out KeyVersion version))
        {
            response.Header.Revision = write.Put(request.Key.Span, request.Value.Span, request.Lease, request.Value.Memory);
            return response;
        }

        using BackendRead read = _store.OpenRead(view: null);
        KeyValueRecord.TryRead(_store.LoadRecord(read, version.Modified), out KeyValueFields previous);
        response.Header.Revision = write.Put(request.Key.Span, request.IgnoreValue ? previous.Value : request.Value.Span, request.IgnoreLease ? previous.Lease : request.Lease);
        return response;
    }

    /// <summary>Executes a deletion.</summary>
    internal static DeleteRangeResponse DeleteRange(MvccWrite write, DeleteRangeRequest request, ref AnswerDraft draft)
    {
        DeleteRangeResponse response = new() { Header = new ResponseHeader() };
        if (request.PrevKv)
        {
            write.CountRead();
            draft.AddPrevious(response, request, write.Position);
        }

        response.Deleted = write.DeleteRange(request.Key.Span, request.RangeEnd.Span);
        response.Header.Revision = write.Revision;
        return response;
    }

    private static bool KeepsPart(PutRequest request) => request.IgnoreValue || request.IgnoreLease;
}
