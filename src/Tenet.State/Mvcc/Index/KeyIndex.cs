using Tenet.Foundation;
using Tenet.State.Backends;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// All keys in order with their generations: a B+tree that also stores the number of live keys below each node, so that a range can be
/// counted by descending at its two ends. It has no lock: several threads may read while none writes.
/// </summary>
internal sealed class KeyIndex
{
    private const int DepthMax = 16;
    private const int MergeBelow = 16;
    private const int MergedMax = 48;
    private const long EntryBytes = 60;

    private readonly IndexBranch[] _path = new IndexBranch[DepthMax];
    private readonly int[] _slots = new int[DepthMax];
    private object _root = new IndexLeaf();
    private int _depth;

    // The leaf that _path leads to, and the place of the last deletion in it. Null if the path is used for anything else.
    private IndexLeaf? _deletedIn;
    private int _deletedAt;
    private long _keyBytes;
    private long _historyBytes;

    /// <summary>The number of existing keys.</summary>
    public int LiveCount { get; private set; }

    /// <summary>The number of keys, including deleted ones that are not compacted yet.</summary>
    public int KeyCount { get; private set; }

    /// <summary>About the memory of the index, with the free space in its leaves.</summary>
    public long Bytes => KeyCount * EntryBytes + _keyBytes + _keyBytes / 4 + _historyBytes;

    public long KeyBytes => _keyBytes;

    public long AverageKeyLength => _keyBytes / Math.Max(1, KeyCount);

    /// <summary>The main revision of the newest change.</summary>
    public long LatestRevision { get; private set; }

    /// <summary>Adds a put. Returns the state of the key before it (the default value if it did not exist).</summary>
    public KeyVersion Put(ReadOnlySpan<byte> key, Revision revision)
    {
        LatestRevision = Math.Max(LatestRevision, revision.Main);
        ref KeyEntry entry = ref FindOrInsert(key, out bool existed);
        KeyVersion before = default;
        if (!existed)
        {
            entry.Begin(new KeyVersion(revision, revision.Main, 1), deleted: false);
            AddLive(1);
            return before;
        }

        if (!entry.TryGet(long.MaxValue, out before))
            AddLive(1);
        _historyBytes -= entry.HistoryBytes;
        entry.Put(revision);
        _historyBytes += entry.HistoryBytes;
        MarkChanged();
        return before;
    }

    /// <summary>Adds a deletion. Returns false if the key does not exist.</summary>
    public bool Delete(ReadOnlySpan<byte> key, Revision revision)
    {
        if (!FindForDeletion(key))
            return false;
        ref KeyEntry entry = ref _deletedIn![_deletedAt];
        if (!entry.IsLive)
            return false;
        _historyBytes -= entry.HistoryBytes;
        entry.Delete(revision);
        _historyBytes += entry.HistoryBytes;
        MarkChanged();
        LatestRevision = Math.Max(LatestRevision, revision.Main);
        AddLive(-1);
        return true;
    }

    /// <summary>Adds a stored record (docs/spec/storage.md, 6.4, step 3). Records must be added in the order of their revisions.</summary>
    public void Restore(ReadOnlySpan<byte> key, in KeyVersion version, bool deleted)
    {
        Revision revision = version.Modified;
        LatestRevision = Math.Max(LatestRevision, revision.Main);
        ref KeyEntry entry = ref FindOrInsert(key, out bool existed);
        if (!existed)
        {
            // If a deletion comes first, a compaction has removed the puts before it.
            entry.Begin(deleted ? new KeyVersion(revision, 0, 1) : version, deleted);
            AddLive(deleted ? 0 : 1);
            if (deleted)
                MarkChanged();
            return;
        }

        bool wasLive = entry.IsLive;
        _historyBytes -= entry.HistoryBytes;
        if (deleted)
            entry.Delete(revision);
        else
            entry.Put(revision);
        _historyBytes += entry.HistoryBytes;
        MarkChanged();
        AddLive((entry.IsLive ? 1 : 0) - (wasLive ? 1 : 0));
    }

    /// <summary>Gets a key at a revision.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, long at, out KeyVersion version)
    {
        IndexLeaf leaf = FindLeaf(key);
        int index = leaf.LowerBound(key, out bool found);
        version = default;
        return found && leaf[index].TryGet(at, out version);
    }

    /// <summary>Gets a key as it was just before a position in the history.</summary>
    public bool TryGetBefore(ReadOnlySpan<byte> key, Revision before, out KeyVersion version)
    {
        IndexLeaf leaf = FindLeaf(key);
        int index = leaf.LowerBound(key, out bool found);
        version = default;
        return found && leaf[index].TryGetBefore(before, out version);
    }

    /// <summary>Gets the effect of a compaction on a key; false if the index does not contain the key.</summary>
    public bool TryChoose(ReadOnlySpan<byte> key, long at, out CompactionChoice choice)
    {
        IndexLeaf leaf = FindLeaf(key);
        int index = leaf.LowerBound(key, out bool found);
        choice = found ? leaf[index].Choose(at) : default;
        return found;
    }

    /// <summary>True if the index refers to this revision of the key.</summary>
    public bool Holds(ReadOnlySpan<byte> key, Revision revision)
    {
        IndexLeaf leaf = FindLeaf(key);
        int index = leaf.LowerBound(key, out bool found);
        return found && leaf[index].Holds(revision);
    }

    /// <summary>Creates a cursor before the first key of a range with more than one key.</summary>
    public IndexCursor Scan(KeyRange range)
    {
        IndexLeaf leaf = FindLeaf(range.Start);
        return new IndexCursor(leaf, leaf.LowerBound(range.Start, out _), range);
    }

    /// <summary>Gets the number of existing keys in a range.</summary>
    public int CountLive(KeyRange range)
    {
        if (range.IsSingle)
            return TryGet(range.Start, long.MaxValue, out _) ? 1 : 0;
        if (range.IsEmpty)
            return 0;
        return (range.IsUnbounded ? LiveCount : LiveBefore(range.End)) - LiveBefore(range.Start);
    }

    /// <summary>
    /// Compacts the keys from <paramref name="start"/> on at a revision, at most <paramref name="limit"/> of them.
    /// </summary>
    /// <param name="start">The key to start at.</param>
    /// <param name="at">The revision of the compaction.</param>
    /// <param name="limit">The maximum number of keys to visit.</param>
    /// <param name="anyKept">Set to true if a revision is kept. While it is true, only keys with a history or a deletion are visited.</param>
    /// <param name="dropped">Receives the revisions that are dropped, in the order of their keys.</param>
    /// <returns>The key to continue at; null at the end.</returns>
    public byte[]? Compact(ReadOnlySpan<byte> start, long at, int limit, ref bool anyKept, List<StoredRevision>? dropped = null)
    {
        CompactionWalk walk = new(at, limit, prunes: true, dropped) { AnyKept = anyKept };
        walk.Visit(_root, start);
        anyKept = walk.AnyKept;
        _historyBytes -= walk.FreedBytes;
        foreach (byte[] key in walk.Gone)
            Remove(key);
        return walk.Next;
    }

    /// <summary>Reports the same as <see cref="Compact"/> at the same cost, and changes nothing.</summary>
    public byte[]? ListDropped(ReadOnlySpan<byte> start, long at, int limit, ref bool anyKept, List<StoredRevision> dropped)
    {
        CompactionWalk walk = new(at, limit, prunes: false, dropped) { AnyKept = anyKept };
        walk.Visit(_root, start);
        anyKept = walk.AnyKept;
        return walk.Next;
    }

    /// <summary>True if a compaction at a revision would keep anything that the hash includes (docs/spec/storage.md, 6.2, Keep).</summary>
    public bool KeepsAny(ReadOnlySpan<byte> start, long at, int limit, out byte[]? next)
    {
        IndexCursor cursor = Scan(KeyRange.All.From(start));
        next = null;
        for (int visited = 0; cursor.MoveNext(); visited++)
        {
            if (visited == limit)
            {
                next = cursor.Key.ToArray();
                return false;
            }

            CompactionChoice choice = cursor.Entry.Choose(at);
            if (choice.HasKept && !choice.KeptEndsGeneration)
                return true;
        }

        return false;
    }

    private static byte[] SeparatorBetween(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        int common = left.CommonPrefixLength(right);
        return right[..(common + 1)].ToArray();
    }

    private IndexLeaf FindLeaf(ReadOnlySpan<byte> key)
    {
        object node = _root;
        while (node is IndexBranch branch)
            node = branch.ChildAt(branch.Find(key));
        return (IndexLeaf)node;
    }

    // Like FindLeaf, for writes: records the path, so that counts can be updated and nodes split.
    private IndexLeaf Descend(ReadOnlySpan<byte> key)
    {
        object node = _root;
        _depth = 0;
        _deletedIn = null;
        while (node is IndexBranch branch)
        {
            int slot = branch.Find(key);
            (_path[_depth], _slots[_depth]) = (branch, slot);
            _depth++;
            node = branch.ChildAt(slot);
        }

        return (IndexLeaf)node;
    }

    // A range is deleted in order, so the key is usually the one after the last.
    private bool FindForDeletion(ReadOnlySpan<byte> key)
    {
        if (_deletedIn is { } last && ++_deletedAt < last.Count && last.KeyAt(_deletedAt).SequenceEqual(key))
            return true;
        _deletedIn = Descend(key);
        _deletedAt = _deletedIn.LowerBound(key, out bool found);
        return found;
    }

    private void AddLive(int change)
    {
        if (change == 0)
            return;
        LiveCount += change;
        for (int i = 0; i < _depth; i++)
            _path[i].AddLive(_slots[i], change);
    }

    private void MarkChanged()
    {
        for (int i = 0; i < _depth; i++)
            _path[i].MarkChanged(_slots[i]);
    }

    private int LiveBefore(ReadOnlySpan<byte> key)
    {
        object node = _root;
        int live = 0;
        while (node is IndexBranch branch)
        {
            int slot = branch.Find(key);
            live += branch.LiveBefore(slot);
            node = branch.ChildAt(slot);
        }

        var leaf = (IndexLeaf)node;
        return live + leaf.LiveBefore(leaf.LowerBound(key, out _));
    }

    private ref KeyEntry FindOrInsert(ReadOnlySpan<byte> key, out bool existed)
    {
        IndexLeaf leaf = Descend(key);
        int index = leaf.LowerBound(key, out existed);
        if (existed)
            return ref leaf[index];
        KeyCount++;
        _keyBytes += key.Length;
        if (leaf.IsFull)
        {
            SplitLeaf(leaf, index, key);
            leaf = Descend(key);
            index = leaf.LowerBound(key, out _);
        }

        return ref leaf.Insert(index, key);
    }

    private void SplitLeaf(IndexLeaf leaf, int index, ReadOnlySpan<byte> key)
    {
        // Keys that are added in ascending order leave full leaves behind instead of half-full ones.
        bool appending = index == leaf.Count;
        int at = appending ? leaf.Count : leaf.Count / 2;
        byte[] separator = SeparatorBetween(leaf.KeyAt(at - 1), appending ? key : leaf.KeyAt(at));
        IndexLeaf right = leaf.SplitAt(at);
        AddChild(_depth - 1, separator, right, right.LiveBefore(right.Count), appending);
    }

    private void AddChild(int level, byte[] separator, object child, int live, bool appending)
    {
        if (level < 0)
        {
            Invariant.That(_depth < DepthMax, $"the key index is {_depth} levels deep");
            IndexBranch root = new();
            root.AddFirst(_root, LiveCount - live);
            root.InsertAfter(0, separator, child, live);
            _root = root;
            return;
        }

        IndexBranch branch = _path[level];
        int slot = _slots[level];
        if (branch.IsFull)
        {
            bool last = appending && slot == branch.Count - 1;
            int at = last ? branch.Count - 1 : branch.Count / 2;
            IndexBranch right = branch.SplitAt(at, out byte[] between);
            AddChild(level - 1, between, right, right.LiveBefore(right.Count), last);
            if (slot >= at)
                (branch, slot) = (right, slot - at);
        }

        branch.AddLive(slot, -live);
        branch.InsertAfter(slot, separator, child, live);
    }

    private void Remove(ReadOnlySpan<byte> key)
    {
        IndexLeaf leaf = Descend(key);
        int index = leaf.LowerBound(key, out bool found);
        Invariant.That(found && !leaf[index].IsLive, $"only a key that is deleted leaves the index");
        leaf.Remove(index);
        KeyCount--;
        _keyBytes -= key.Length;
        for (int level = _depth - 1; level >= 0; level--)
            _path[level].RefreshChanges(_slots[level]);
        for (int level = _depth - 1; level >= 0; level--)
        {
            if (!TryMerge(_path[level], _slots[level]))
                break;
        }

        while (_root is IndexBranch { Count: 1 } branch)
            _root = branch.ChildAt(0);
    }

    // Joins a child that has become small with a neighbour, if one node holds both with space to spare.
    private static bool TryMerge(IndexBranch parent, int slot)
    {
        if (SizeOf(parent.ChildAt(slot)) >= MergeBelow || parent.Count == 1)
            return false;
        int left = slot == parent.Count - 1 ? slot - 1 : slot;
        object first = parent.ChildAt(left);
        object second = parent.ChildAt(left + 1);
        if (SizeOf(first) + SizeOf(second) > MergedMax)
            return false;
        if (first is IndexLeaf leaf)
            leaf.Absorb((IndexLeaf)second);
        else
            ((IndexBranch)first).Absorb(parent.SeparatorAfter(left), (IndexBranch)second);
        parent.AddLive(left, parent.LiveAt(left + 1));
        parent.Remove(left + 1);
        return true;

        static int SizeOf(object node) => node is IndexLeaf leaf ? leaf.Count : ((IndexBranch)node).Count;
    }
}
