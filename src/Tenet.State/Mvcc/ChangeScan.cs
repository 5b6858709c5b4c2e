using Google.Protobuf;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// Collects the changes of a key range in short steps, a page at a time. Positions are the same in every store of one history, so each step may read
/// another store. One thread at a time.
/// </summary>
/// <param name="request">The keys, and the revision up to which values are wanted.</param>
/// <param name="isVisible">Tells which keys of the range to collect; null for all.</param>
internal sealed class ChangeScan(ChangesRequest request, Func<ReadOnlySpan<byte>, bool>? isVisible)
{
    /// <summary>A page ends with the event that brings its memory to this size.</summary>
    public const int PageBytesMax = 512 << 10;

    private const int StepRecords = 4_096;
    private const int StepBytes = 4 << 20;

    /// <summary>About the memory of the objects of an event and its revision.</summary>
    private const int EventBytes = 400;

    private List<RevisionChanges> _page = [];
    private Revision _next;

    /// <summary>All changes up to this revision are collected.</summary>
    public long Reached => _next.Main - 1;

    /// <summary>About the memory of the page.</summary>
    public long PageBytes { get; private set; }

    public bool IsPageFull => PageBytes >= PageBytesMax;

    /// <summary>Goes on after a revision.</summary>
    public void SkipTo(long revision) => _next = new Revision(revision + 1, 0);

    /// <summary>Gets what was collected since the last call, without times and authors.</summary>
    public List<RevisionChanges> TakePage()
    {
        List<RevisionChanges> page = _page;
        (_page, PageBytes) = ([], 0);
        return page;
    }

    /// <summary>Reads a slice of the history in a transaction of its own.</summary>
    /// <param name="store">The store.</param>
    /// <param name="view">Keeps the history from <see cref="Reached"/> on; null if nothing compacts the store meanwhile.</param>
    /// <param name="until">The last revision. The store must have it, and it must be after <see cref="Reached"/>.</param>
    /// <exception cref="ViewRevokedException">The view is revoked. The scan can go on in another store.</exception>
    public void Step(MvccStore store, PinnedView? view, long until)
    {
        // Opened before the check: a view that is valid afterwards had all its history at this moment.
        using ReadView step = store.OpenView(Reached);
        view?.ThrowIfRevoked();
        HistoryCursor cursor = new(store, step, [new WantedKeys(request.Key.Memory, request.RangeEnd.Memory)], _next, until);
        if (Read(new Source(store, view, step.Read), cursor))
            SkipTo(until);
    }

    private static KeyValue ToMessage(in KeyValueFields fields, ByteString key, bool hasValue) => new()
    {
        Key = key,
        CreateRevision = fields.CreateRevision,
        ModRevision = fields.ModRevision,
        Version = fields.Version,
        Lease = fields.Lease,
        Value = hasValue ? UnsafeByteOperations.UnsafeWrap(LargeArrays.Copy(fields.Value)) : ByteString.Empty,
    };

    /// <returns>True if the cursor has reached its end.</returns>
    private bool Read(Source source, HistoryCursor cursor)
    {
        KeyRange range = KeyRange.Of(request.Key.Span, request.RangeEnd.Span);
        long bytes = 0;
        for (int visited = 0; cursor.MoveNext(); visited++)
        {
            (_next, bool isDeletion) = cursor.Position;
            if (IsPageFull || bytes >= StepBytes || visited == StepRecords)
                return false;
            KeyValueFields fields = source.Store.FieldsOf(cursor.Record, _next);
            bytes += fields.Value.Length;
            if (range.Contains(fields.Key))
                Collect(source, fields, isDeletion);
        }

        return true;
    }

    private void Collect(Source source, KeyValueFields fields, bool isDeletion)
    {
        if (isVisible?.Invoke(fields.Key) == false)
            return;
        long revision = fields.ModRevision = _next.Main;
        bool hasValues = revision <= request.ValuesUntilRevision;
        Event change = new() { Type = isDeletion ? Event.Types.EventType.Delete : Event.Types.EventType.Put, Kv = ToMessage(fields, ByteString.CopyFrom(fields.Key), hasValues) };
        bool wantsPrevious = hasValues && fields.CreateRevision != revision;
        if (wantsPrevious && source.Store.TryFind(source.View, fields.Key, new Revision(revision, 0), out KeyVersion previous))
            change.PrevKv = ToMessage(source.Load(previous.Modified), change.Kv.Key, hasValue: true);
        if (_page.Count == 0 || _page[^1].Revision != revision)
            _page.Add(new RevisionChanges { Revision = revision });
        _page[^1].Events.Add(change);
        PageBytes += EventBytes + fields.Key.Length + change.Kv.Value.Length + (change.PrevKv?.Value.Length ?? 0);
    }

    private readonly record struct Source(MvccStore Store, PinnedView? View, BackendRead Read)
    {
        public KeyValueFields Load(Revision revision) => Store.FieldsOf(Store.LoadRecord(Read, revision), revision);
    }
}
