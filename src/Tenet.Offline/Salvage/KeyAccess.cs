using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Leases;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.Offline.Salvage;

/// <summary>A key or a range, as a request names it.</summary>
internal readonly record struct KeySpan(ByteString Key, ByteString End)
{
    public static KeySpan All { get; } = new(ByteString.CopyFrom(0), ByteString.CopyFrom(0));

    public KeyRange Range => KeyRange.Of(Key.Span, End.Span);

    public static KeySpan Of(RequestOp write) => write.RequestDeleteRange is { } delete ? new(delete.Key, delete.RangeEnd) : new(write.RequestPut.Key, ByteString.Empty);

    /// <summary>Those of its keys that exist, each with its last revision.</summary>
    public IEnumerable<(byte[] Key, Revision Modified)> In(MvccStore store)
    {
        Revision now = MvccStore.EndOf(store.CurrentRevision);
        if (End.IsEmpty)
        {
            if (store.TryFind(view: null, Key.Span, now, out KeyVersion version))
                yield return (Key.ToByteArray(), version.Modified);
            yield break;
        }

        for (byte[]? next = Key.ToByteArray(); next is not null;)
        {
            using RangeFindings slice = store.FindSlice(view: null, new RangeQuery { Range = Range.From(next), WithKeys = true, Before = now });
            for (int i = 0; i < slice.Count; i++)
                yield return (slice.KeyAt(i).ToArray(), slice.RevisionAt(i));
            next = slice.Next;
        }
    }
}

/// <summary>The keys that a request can write, and those that decide what it writes, on all paths of a transaction.</summary>
internal sealed class KeyAccess
{
    public KeyAccess(InternalRaftRequest request)
    {
        Revoked = request.LeaseRevoke?.ID ?? 0;
        if (request.Put is { } put)
            Add(new RequestOp { RequestPut = put });
        else if (request.Txn is { } transaction)
            Add(new RequestOp { RequestTxn = transaction });
        else if (request.DeleteRange is { } delete)
            Add(new RequestOp { RequestDeleteRange = delete });
    }

    /// <summary>The puts and deletions.</summary>
    public List<RequestOp> Writes { get; } = [];

    public List<KeySpan> Conditions { get; } = [];

    /// <summary>True if it reads at a revision, and so fails if that is compacted or in the future.</summary>
    public bool NamesRevision { get; private set; }

    /// <summary>The lease that it revokes; 0 for none.</summary>
    public long Revoked { get; }

    public IEnumerable<long> Leases => Writes.Select(static write => write.RequestPut?.Lease ?? 0).Append(Revoked).Where(static lease => lease != 0);

    public static bool IsWrite(RequestOp operation) => operation.RequestPut is not null || operation.RequestDeleteRange is not null;

    /// <summary>The keys that it can change, if the store has all that it can delete.</summary>
    public IEnumerable<byte[]> Targets(MvccStore store, Lessor leases) => Revoked != 0
        ? leases.KeysOf(Revoked).Select(static key => key.ToArray())
        : Writes.SelectMany(write => write.RequestPut is { } put ? [put.Key.ToByteArray()] : KeySpan.Of(write).In(store).Select(static found => found.Key));

    private void Add(RequestOp operation)
    {
        NamesRevision |= operation.RequestRange is { Revision: not 0 };
        if (IsWrite(operation))
            Writes.Add(operation);
        if (operation.RequestPut is { } put && (put.IgnoreValue || put.IgnoreLease))
            Conditions.Add(KeySpan.Of(operation));
        if (operation.RequestTxn is not { } transaction)
            return;
        Conditions.AddRange(transaction.Compare.Select(static compare => new KeySpan(compare.Key, compare.RangeEnd)));
        foreach (RequestOp nested in transaction.Success.Concat(transaction.Failure))
            Add(nested);
    }
}
