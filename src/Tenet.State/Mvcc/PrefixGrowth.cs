using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>Works out whether some operations would grow a prefix beyond its quota, if they ran on a pinned state.</summary>
internal sealed class PrefixGrowth(MvccStore store, PinnedView view)
{
    /// <summary>
    /// What a record has beside key and value, at most. Old and new records both count with it, so a longer revision number alone is no growth.
    /// </summary>
    public const int RecordOverhead = 48;

    /// <summary>Further deleted keys make no space for the puts of the same transaction.</summary>
    private const int DeletionsMax = 10_000;

    private readonly CountedPrefixes _prefixes = store.Prefixes;
    private readonly OrderedDictionary<CountedPrefix, (long Keys, long Bytes)> _growth = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<Revision> _replaced = [];

    /// <summary>The first quota that would be exceeded; null if the operations fit.</summary>
    public (CountedPrefix Prefix, bool ByKeys)? Exceeded
    {
        get
        {
            foreach ((CountedPrefix prefix, (long keys, long bytes)) in _growth)
            {
                if (prefix.ExceedsKeys(keys) || prefix.ExceedsBytes(bytes))
                    return (prefix, prefix.ExceedsKeys(keys));
            }

            return null;
        }
    }

    private Revision Before => MvccStore.EndOf(view.CurrentRevision);

    /// <summary>Adds the puts, and then takes deleted keys off until all fits.</summary>
    public IEnumerable<ReadStep> Run(IReadOnlyList<RequestOp> operations)
    {
        foreach (PutRequest put in operations.Select(static operation => operation.RequestPut).Where(static put => put is { IgnoreValue: false }))
        {
            Add(put.Key.Span, 1, put.Key.Length + put.Value.Length + RecordOverhead);
            yield return Remove(put.Key);
        }

        foreach (DeleteRangeRequest deletion in operations.Select(static operation => operation.RequestDeleteRange).OfType<DeleteRangeRequest>())
        {
            foreach (ReadStep step in deletion.RangeEnd.IsEmpty ? [Remove(deletion.Key)] : RemoveRange(deletion))
                yield return step;
        }
    }

    private IEnumerable<ReadStep> RemoveRange(DeleteRangeRequest deletion)
    {
        for (byte[]? next = deletion.Key.ToByteArray(); next is not null && Exceeded is not null && _replaced.Count < DeletionsMax;)
        {
            using RangeFindings found = store.FindSlice(view, new RangeQuery { Range = KeyRange.Of(next, deletion.RangeEnd.Span), Before = Before });
            for (int i = 0; i < found.Count; i++)
                yield return Remove(found.RevisionAt(i));
            next = found.Next;
            yield return new ReadStep(found.Visited);
        }
    }

    private ReadStep Remove(ByteString key) => store.TryFind(view, key.Span, Before, out KeyVersion version) ? Remove(version.Modified) : new ReadStep(1);

    /// <summary>Deletions may overlap, and each record goes only once.</summary>
    private ReadStep Remove(Revision revision)
    {
        if (!_replaced.Add(revision))
            return new ReadStep(1);
        using BackendRead read = store.OpenRead(view);
        KeyValueFields old = store.FieldsOf(store.LoadRecord(read, revision), revision);
        int bytes = old.Key.Length + old.Value.Length + RecordOverhead;
        Add(old.Key, -1, -bytes);
        return new ReadStep(1, bytes);
    }

    private void Add(ReadOnlySpan<byte> key, int keys, long bytes)
    {
        for (CountedPrefix? prefix = _prefixes.InnermostOf(key); prefix is not null; prefix = prefix.Outer)
        {
            (long Keys, long Bytes) sum = _growth.GetValueOrDefault(prefix);
            _growth[prefix] = (sum.Keys + keys, sum.Bytes + bytes);
        }
    }
}
