namespace Tenet.Bolt;

/// <summary>
/// Copies the state of a database into an empty one, in steps of limited size. Each step is a durable transaction. Between two steps only
/// the read transaction of the source is open.
/// </summary>
/// <remarks>
/// Not thread-safe. The source must not be disposed before the last step. After a failed step the copy cannot be continued.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BoltCopy
{
    private readonly BoltDatabase _target;
    private readonly double _fillPercent;
    private readonly ulong _rootSequence;
    private readonly List<byte[]> _path = [];

    // A cursor for each bucket that is being copied, outermost first. The names of the buckets below the root are in _path.
    private readonly Stack<(BoltBucket Bucket, BoltCursor Cursor)> _open = new();

    /// <summary>Creates a copy operation. It writes nothing yet.</summary>
    /// <param name="source">The state to copy.</param>
    /// <param name="target">An empty database; it keeps its own options and page size.</param>
    /// <param name="fillPercent">The fill level of pages; etcd's defragmentation uses 0.9.</param>
    public BoltCopy(BoltReadTransaction source, BoltDatabase target, double fillPercent = 0.9)
    {
        _target = target;
        _fillPercent = fillPercent;
        _rootSequence = source.Root.Sequence;
        _open.Push((source.Root, source.Root.Cursor()));
    }

    /// <summary>The number of records and buckets copied so far.</summary>
    public long Operations { get; private set; }

    /// <summary>Copies the next records, in key order, in one transaction.</summary>
    /// <param name="operations">The maximum number of records and buckets.</param>
    /// <param name="bytes">The size of keys and values after which the transaction ends, in bytes.</param>
    /// <param name="cancel">Cancels the copy between two records. The transaction of the step is dropped.</param>
    /// <returns>True if anything is left to copy.</returns>
    /// <exception cref="InvalidOperationException">A bucket of the source exists in the target, or the copy has ended already.</exception>
    /// <exception cref="IOException">The target cannot be written.</exception>
    public bool Step(int operations, long bytes, CancellationToken cancel = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(operations, 1);
        if (_open.Count == 0)
            throw new InvalidOperationException("the copy is complete");
        using BoltWriteTransaction transaction = _target.BeginWrite();

        // A committed root may have no buckets; its sequence is copied in any case.
        transaction.Root.Sequence = _rootSequence;
        BoltBucket to = Reopen(transaction);
        while (operations > 0 && bytes > 0 && _open.TryPeek(out (BoltBucket Bucket, BoltCursor Cursor) from))
        {
            cancel.ThrowIfCancellationRequested();
            if (!from.Cursor.Next())
            {
                _open.Pop();
                if (_open.Count == 0)
                    break;
                _path.RemoveAt(_path.Count - 1);
                to = Reopen(transaction);
                continue;
            }

            operations--;
            Operations++;
            if (from.Cursor.IsBucket)
            {
                to = Enter(from.Bucket, to, from.Cursor.Key.ToArray());
            }
            else
            {
                bytes -= from.Cursor.Key.Length + from.Cursor.Value.Length;
                to.Put(from.Cursor.Key, from.Cursor.Value);
            }
        }

        transaction.Commit();
        return _open.Count > 0;
    }

    private BoltBucket Enter(BoltBucket from, BoltBucket to, byte[] name)
    {
        BoltBucket nested = from.Bucket(name)!;
        BoltBucket made = to.CreateBucket(name);
        if (nested.Sequence != 0)
            made.Sequence = nested.Sequence;
        made.FillPercent = _fillPercent;
        _path.Add(name);
        _open.Push((nested, nested.Cursor()));
        return made;
    }

    private BoltBucket Reopen(BoltWriteTransaction transaction)
    {
        BoltBucket bucket = transaction.Root;
        foreach (byte[] name in _path)
            bucket = bucket.Bucket(name)!;
        bucket.FillPercent = _fillPercent;
        return bucket;
    }
}
