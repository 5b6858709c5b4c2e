using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>Evaluates a comparison of a transaction (docs/spec/api.md, 2.2, Txn, compare). One over a range takes a step for each slice.</summary>
internal struct Comparison(MvccStore store, Compare compare, Revision before)
{
    private byte[]? _next;
    private bool _hasKeys;

    /// <summary>Whether it holds; null before the last step.</summary>
    public bool? Result { get; private set; }

    private readonly bool NeedsRecord => compare.Target is Compare.Types.CompareTarget.Value or Compare.Types.CompareTarget.Lease;

    private readonly bool HoldsWithoutKey => compare.Target != Compare.Types.CompareTarget.Value && CompareWith.Holds(compare, default);

    public ReadStep Step(PinnedView? view) => compare.RangeEnd.IsEmpty ? CompareKey(view) : CompareSlice(view);

    private ReadStep CompareKey(PinnedView? view)
    {
        if (!store.TryFind(view, compare.Key.Span, before, out KeyVersion version))
        {
            Result = HoldsWithoutKey;
            return new ReadStep(1);
        }

        KeyValueFields fields = new() { ModRevision = version.Modified.Main, CreateRevision = version.CreateRevision, Version = version.Version };
        using BackendRead? read = NeedsRecord ? store.OpenRead(view) : null;
        if (read is not null)
            KeyValueRecord.TryRead(store.LoadRecord(read, version.Modified), out fields);
        Result = CompareWith.Holds(compare, fields);
        return new ReadStep(1, fields.Value.Length);
    }

    private ReadStep CompareSlice(PinnedView? view)
    {
        var range = KeyRange.Of(_next ?? compare.Key.Span, compare.RangeEnd.Span);
        using RangeFindings findings = store.FindSlice(view, new RangeQuery { Range = range, Before = before, WithDetails = true });
        using BackendRead? read = NeedsRecord ? store.OpenRead(view) : null;
        _next = findings.Next;
        _hasKeys |= findings.Count > 0;
        long bytes = 0;
        for (int i = 0; i < findings.Count && Result is null; i++)
        {
            KeyValueFields fields = findings.FieldsAt(i);
            if (read is not null)
                KeyValueRecord.TryRead(store.LoadNextRecord(read, findings.RevisionAt(i)), out fields);
            if (!CompareWith.Holds(compare, fields))
                Result = false;
            bytes += fields.Value.Length;
            if (bytes < RecordSink.StepBytes)
                continue;
            _next = RangeScan.After(fields.Key);
            break;
        }

        if (_next is null)
            Result ??= _hasKeys || HoldsWithoutKey;
        return new ReadStep(findings.Visited, bytes);
    }
}
