using Tenet.Foundation;
using Tenet.State.Backends;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// All keys in order with their generations: a B+tree that also stores the number of live keys below each node, so that a range can be
/// counted by descending at its two ends. It has no lock: several threads may read while none writes.
/// </summary>
internal sealed partial class KeyIndex
{
    private const int DepthMax = 16;
    private const int MergeBelow = 16;
    private const int MergedMax = 48;

    private readonly IndexBranch[] _path = new IndexBranch[DepthMax];
    private readonly int[] _slots = new int[DepthMax];
    private object _root;
    private int _depth;

    // The leaf of the last deletion, which _path leads to. Null if the path is used for anything else.
    private IndexLeaf? _deletedIn;
    private long _keyBytes;

    public KeyIndex() => _root = FirstLeaf;

    /// <summary>The leaf with the smallest keys, which is always the same.</summary>
    public IndexLeaf FirstLeaf { get; } = new();

    /// <summary>The number of existing keys.</summary>
    public int LiveCount { get; private set; }

    /// <summary>The number of keys, including deleted ones that are not compacted yet.</summary>
    public int KeyCount { get; private set; }

    /// <summary>What it takes on the heap beyond an empty index, with all free space. Spilled leaves count as if they were in memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that the older versions of keys take.</summary>
    public long HistoryBytes { get; private set; }

    /// <summary>The part of <see cref="KeyBytes"/> that deleted keys have.</summary>
    public long DeletedKeyBytes { get; private set; }

    public HistorySample Sample { get; } = new();

    /// <summary>The length of all keys, each counted in full.</summary>
    public long KeyBytes => _keyBytes;

    public long AverageKeyLength => _keyBytes / Math.Max(1, KeyCount);

    /// <summary>Adds a put. Returns the state of the key before it (the default value if it did not exist).</summary>
    public KeyVersion Put(ReadOnlySpan<byte> key, Revision revision)
    {
        IndexLeaf leaf = Descend(key);
        KeyPlace place = leaf.Keys.Find(key);
        if (place.Found)
            return Change(leaf, place.Index, key.Length, revision, deleted: false);
        if (leaf.IsFull)
        {
            SplitLeaf(leaf, place, key);
            leaf = Descend(key);
            place = leaf.Keys.Find(key);
        }

        Insert(leaf, place, key, revision);
        return default;
    }

    /// <summary>Adds a deletion. Returns false if the key does not exist.</summary>
    public bool Delete(ReadOnlySpan<byte> key, Revision revision)
    {
        // A range is deleted in order, so the key is usually in the same leaf as the last one.
        KeyPlace place = _deletedIn?.ForWriting().Keys.Find(key) ?? default;
        if (!place.Found)
        {
            _deletedIn = Descend(key);
            place = _deletedIn.Keys.Find(key);
        }

        if (!place.Found || !_deletedIn![place.Index].IsLive)
            return false;
        Change(_deletedIn, place.Index, key.Length, revision, deleted: true);
        return true;
    }

    /// <summary>Gets a key at a revision.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, long at, out KeyVersion version)
    {
        version = default;
        return TryFind(key, out KeyEntry entry) && entry.TryGet(at, out version);
    }

    /// <summary>Gets a key as it was just before a position in the history.</summary>
    public bool TryGetBefore(ReadOnlySpan<byte> key, Revision before, out KeyVersion version)
    {
        version = default;
        return TryFind(key, out KeyEntry entry) && entry.TryGetBefore(before, out version);
    }

    /// <summary>Gets the effect of a compaction on a key; false if the index does not contain the key.</summary>
    public bool TryChoose(ReadOnlySpan<byte> key, long at, out CompactionChoice choice)
    {
        bool found = TryFind(key, out KeyEntry entry);
        choice = found ? entry.Choose(at) : default;
        return found;
    }

    /// <summary>True if the index refers to this revision of the key.</summary>
    public bool Holds(ReadOnlySpan<byte> key, Revision revision) => TryFind(key, out KeyEntry entry) && entry.Holds(revision);

    /// <summary>Creates a cursor before the first key of a range with more than one key.</summary>
    public IndexCursor Scan(KeyRange range)
    {
        IndexLeaf first = FindLeaf(range.Start);
        if (range.IsUnbounded)
            return new IndexCursor(first, last: null, range);
        return new IndexCursor(first, range.IsSingle || range.IsEmpty ? first : FindLeaf(range.End), range);
    }

    /// <summary>Finds the last leaf that can have keys of a range, for reading. The range is neither empty nor a single key.</summary>
    /// <param name="range">The range.</param>
    /// <param name="lowerBound">Separates the leaf from those before it, and must not be changed. Empty for the first leaf.</param>
    public IndexLeaf LastLeafOf(KeyRange range, out byte[] lowerBound)
    {
        object node = _root;
        lowerBound = [];
        while (node is IndexBranch branch)
        {
            int slot = range.IsUnbounded ? branch.Count - 1 : branch.FindBefore(range.End);
            if (slot > 0)
                lowerBound = branch.SeparatorAfter(slot - 1);
            node = branch.ChildAt(slot);
        }

        return ((IndexLeaf)node).ForReading();
    }

    /// <summary>Gets the number of existing keys in a range.</summary>
    public int CountLive(KeyRange range) => Count(range, new Revision(long.MaxValue, long.MaxValue), int.MaxValue).Count;

    /// <summary>Counts the keys that a range had just before a position in the history. It visits about <paramref name="limit"/> keys at most.</summary>
    public CountedSlice Count(KeyRange range, Revision before, int limit)
    {
        if (range.IsSingle)
            return new CountedSlice(TryGetBefore(range.Start, before, out _) ? 1 : 0, Visited: 1, Next: null);
        return range.IsEmpty ? default : new CountWalk(before, limit).Run(_root, range);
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
        Bytes -= walk.FreedLeafBytes + walk.FreedHistoryBytes;
        HistoryBytes -= walk.FreedHistoryBytes;
        foreach (GoneRun run in walk.Gone)
            Remove(run);
        if (walk.Next is null)
            Sample.DropUpTo(at);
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

    /// <summary>Gets a key with its history, also if it is deleted. The entry is valid until the index changes.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, out KeyEntry entry)
    {
        IndexLeaf leaf = FindLeaf(key).ForReading();
        KeyPlace place = leaf.Keys.Find(key);
        entry = place.Found ? leaf[place.Index] : default;
        return place.Found;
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

        return ((IndexLeaf)node).ForWriting();
    }

    private void AddLive(int change, long revision)
    {
        if (change == 0)
            return;
        LiveCount += change;
        for (int i = 0; i < _depth; i++)
        {
            _path[i].AddLive(_slots[i], change);
            _path[i].RaiseTurnover(_slots[i], revision);
        }
    }

    private void MarkChanged()
    {
        for (int i = 0; i < _depth; i++)
            _path[i].MarkChanged(_slots[i]);
    }

    private void Insert(IndexLeaf leaf, in KeyPlace place, ReadOnlySpan<byte> key, Revision revision)
    {
        Invariant.That(revision.Sub <= int.MaxValue, $"a transaction has {revision.Sub} changes");
        long bytesBefore = leaf.Bytes;
        leaf.Insert(place, key, new KeyVersion(revision, revision.Main, 1));
        Bytes += leaf.Bytes - bytesBefore;
        KeyCount++;
        _keyBytes += key.Length;
        AddLive(1, revision.Main);
    }

    private KeyVersion Change(IndexLeaf leaf, int index, int keyLength, Revision revision, bool deleted)
    {
        KeyEntry entry = leaf[index];
        bool wasLive = entry.TryGet(long.MaxValue, out KeyVersion before);
        (long leafBefore, long historyBefore) = (leaf.Bytes, entry.HistoryBytes);
        if (deleted)
            entry.Delete(revision);
        else
            entry.Put(revision);
        leaf.Set(index, entry);
        long moreHistory = entry.HistoryBytes - historyBefore;
        int moreLive = (entry.IsLive ? 1 : 0) - (wasLive ? 1 : 0);
        Bytes += leaf.Bytes - leafBefore + moreHistory;
        HistoryBytes += moreHistory;
        DeletedKeyBytes -= moreLive * keyLength;
        Sample.Add(revision.Main);
        MarkChanged();
        AddLive(moreLive, revision.Main);
        return before;
    }

    private void SplitLeaf(IndexLeaf leaf, in KeyPlace place, ReadOnlySpan<byte> key)
    {
        // Keys that are added in ascending order leave full leaves behind instead of half-full ones.
        bool appending = place.Index == leaf.Count;
        long bytesBefore = leaf.Bytes;
        IndexLeaf right = appending ? leaf.Continue(place, key, out byte[] separator) : leaf.Split(place.Index, out separator);
        Bytes += leaf.Bytes + right.Bytes + LeafBuffer.HeapBytes(separator.Length) - bytesBefore;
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
            Bytes += IndexBranch.Bytes;
            return;
        }

        IndexBranch branch = _path[level];
        int slot = _slots[level];
        if (branch.IsFull)
        {
            bool last = appending && slot == branch.Count - 1;
            int at = last ? branch.Count - 1 : branch.Count / 2;
            IndexBranch right = branch.SplitAt(at, out byte[] between);
            Bytes += IndexBranch.Bytes;
            AddChild(level - 1, between, right, right.LiveBefore(right.Count), last);
            if (slot >= at)
                (branch, slot) = (right, slot - at);
        }

        branch.AddLive(slot, -live);
        branch.InsertAfter(slot, separator, child, live);
    }

    private void Remove(GoneRun run)
    {
        IndexLeaf leaf = Descend(run.LastKey);
        long bytesBefore = leaf.Bytes;
        long keyBytes = leaf.Remove(run);
        Bytes += leaf.Bytes - bytesBefore;
        KeyCount -= run.Count;
        _keyBytes -= keyBytes;
        DeletedKeyBytes -= keyBytes;
        for (int level = _depth - 1; level >= 0; level--)
            _path[level].RefreshChanges(_slots[level]);
        for (int level = _depth - 1; level >= 0; level--)
        {
            if (!TryMerge(_path[level], _slots[level]))
                break;
        }

        ShortenRoot();
    }

    private void ShortenRoot()
    {
        while (_root is IndexBranch { Count: 1 } branch)
        {
            _root = branch.ChildAt(0);
            Bytes -= IndexBranch.Bytes;
        }
    }

    // Joins a child that has become small with a neighbour, if one is empty or one node holds both with space to spare.
    // Returns true if the parent may be small enough for the same.
    private bool TryMerge(IndexBranch parent, int slot)
    {
        if (parent.Count == 1)
            return true;
        if (SizeOf(parent.ChildAt(slot)) >= MergeBelow)
            return false;
        int left = slot == parent.Count - 1 ? slot - 1 : slot;
        object first = parent.ChildAt(left);
        object second = parent.ChildAt(left + 1);
        (int firstSize, int secondSize) = (SizeOf(first), SizeOf(second));
        if (firstSize + secondSize > MergedMax && Math.Min(firstSize, secondSize) > 0)
            return false;
        Join(first, parent.SeparatorAfter(left), second);
        parent.AddLive(left, parent.LiveAt(left + 1));
        parent.Remove(left + 1);
        return true;

        static int SizeOf(object node) => node is IndexLeaf leaf ? leaf.ForWriting().Count : ((IndexBranch)node).Count;
    }

    private void Join(object first, byte[] separator, object second)
    {
        if (first is IndexBranch branch)
        {
            branch.Absorb(separator, (IndexBranch)second);
            Bytes -= IndexBranch.Bytes;
            return;
        }

        (IndexLeaf left, IndexLeaf right) = ((IndexLeaf)first, (IndexLeaf)second);
        long bytesBefore = left.Bytes + right.Bytes + LeafBuffer.HeapBytes(separator.Length);
        left.Absorb(right);
        Bytes += left.Bytes - bytesBefore;
    }
}
