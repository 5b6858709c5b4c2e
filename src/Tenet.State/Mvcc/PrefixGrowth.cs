using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Values;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>Why a write does not fit into a prefix.</summary>
/// <param name="Prefix">The prefix.</param>
/// <param name="ByKeys">True for the limit of keys, false for that of bytes.</param>
/// <param name="Added">The keys or bytes that the write adds.</param>
/// <param name="IsReserveUsedUp">True if the write could have used the <see cref="PrefixReserve"/>.</param>
internal readonly record struct PrefixExcess(CountedPrefix Prefix, bool ByKeys, long Added, bool IsReserveUsedUp = false);

/// <summary>Works out whether some operations would grow a prefix beyond its quota, if they ran on a pinned state.</summary>
internal sealed class PrefixGrowth(MvccStore store, PinnedView view)
{
    /// <summary>What a record has beside key and value, at most.</summary>
    public const int RecordOverhead = 48;

    /// <summary>Further deleted keys make no space for the puts of the same transaction.</summary>
    private const int DeletionsMax = 10_000;

    private readonly CountedPrefixes _prefixes = store.Prefixes;
    private readonly OrderedDictionary<CountedPrefix, (long Keys, long Bytes)> _growth = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<Revision> _replaced = [];
    private bool _isTerminating;

    /// <summary>The first quota that would be exceeded; null if the operations fit.</summary>
    public PrefixExcess? Exceeded
    {
        get
        {
            foreach ((CountedPrefix prefix, (long keys, long bytes)) in _growth)
            {
                if (prefix.ExceedsKeys(keys))
                    return new(prefix, ByKeys: true, keys);
                if (!prefix.ExceedsBytes(bytes))
                    continue;
                if (!PrefixReserve.IsFor(keys, bytes))
                    return new(prefix, ByKeys: false, bytes);
                if (!prefix.Reserve!.Fits(bytes, _isTerminating))
                    return new(prefix, ByKeys: false, bytes, IsReserveUsedUp: true);
            }

            return null;
        }
    }

    private Revision Before => MvccStore.EndOf(view.CurrentRevision);

    /// <summary>Adds the puts, and then takes deleted keys off until all fits.</summary>
    public IEnumerable<ReadStep> Run(IReadOnlyList<RequestOp> operations)
    {
        PutRequest[] puts = [.. operations.Select(static operation => operation.RequestPut).Where(static put => put is { IgnoreValue: false })];
        foreach (PutRequest put in puts)
        {
            bool exists = store.TryFind(view, put.Key.Span, Before, out KeyVersion old);
            Add(put.Key.Span, 1, SizeOf(put.Key.Span, put.Value.Span, exists ? 0 : put.Lease));
            yield return exists ? Remove(old.Modified, countsLease: false) : new ReadStep(1);
        }

        _isTerminating = Exceeded is { IsReserveUsedUp: true } && puts is [var only] && KubernetesObjects.IsTerminating(only.Value.Span);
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
    private ReadStep Remove(Revision revision, bool countsLease = true)
    {
        if (!_replaced.Add(revision))
            return new ReadStep(1);
        using BackendRead read = store.OpenRead(view);
        KeyValueFields old = store.FieldsOf(store.LoadRecord(read, revision), revision);
        int bytes = SizeOf(old.Key, old.Value, countsLease ? old.Lease : 0);
        Add(old.Key, -1, -bytes);
        return new ReadStep(1, bytes);
    }

    /// <summary>Old and new records both count as if they were created now, so a longer revision number alone is no growth.</summary>
    private int SizeOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease)
    {
        long next = view.CurrentRevision + 1;
        return KeyValueRecord.SizeOf(new KeyValueFields { Key = key, Value = value, CreateRevision = next, ModRevision = next, Version = 1, Lease = lease });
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
