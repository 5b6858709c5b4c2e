using System.Buffers.Binary;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;
using static Tenet.Protocol.Etcdserverpb.RangeRequest.Types;

namespace Tenet.State.Mvcc;

/// <summary>
/// Sorts the keys of a range in steps, and keeps those within the limit. It holds a revision and a number for each key, never keys or values. A merge
/// sort is stable, so equal keys stay in key order in both directions.
/// </summary>
internal sealed class KeySorter
{
    private const int ItemBytes = 24;
    private const int StepMoves = 16 * 1024;

    /// <summary>Values can be large, so few are read in one step.</summary>
    private const int StepValues = 32;

    private readonly MvccStore _store;
    private readonly SortTarget _target;
    private readonly int _direction;
    private readonly int _limit;
    private readonly int _capacity;
    private readonly long _keys;
    private SortedKey[] _items = [];
    private SortedKey[] _merged = [];

    /// <summary>The last key within the limit, once that many were sorted. A later key that does not come before it is dropped at once.</summary>
    private SortedKey? _last;

    // The merge under way: of two runs of this width, which begin at _start.
    private int _width = 1;
    private int _start;
    private int _left;
    private int _right;
    private int _at;

    /// <param name="store">The store.</param>
    /// <param name="request">Has the order and the limit.</param>
    /// <param name="keys">At most this many keys are added.</param>
    public KeySorter(MvccStore store, RangeRequest request, long keys)
    {
        _store = store;
        _target = request.SortTarget;
        _direction = request.SortOrder == SortOrder.Descend ? -1 : 1;
        _keys = keys;
        _limit = (int)(request.Limit > 0 ? Math.Min(request.Limit, keys) : keys);
        _capacity = (int)Math.Min(keys, 2L * _limit + 2 * MvccStore.SliceKeys);
    }

    /// <summary>The memory that it takes when the first keys are added.</summary>
    public long Bytes => 2L * ItemBytes * _capacity;

    /// <summary>The maximum number of keys that are added at once.</summary>
    public int SliceKeys => _target == SortTarget.Value ? StepValues : MvccStore.SliceKeys;

    /// <summary>The number of keys that were added, and of those that are kept.</summary>
    public long Seen { get; private set; }

    public int Count { get; private set; }

    public bool IsSorted { get; private set; } = true;

    /// <summary>True if it must be sorted before more keys are added, which drops those beyond the limit.</summary>
    public bool IsFull => _capacity < _keys && Count + SliceKeys > _capacity;

    public Revision this[int index] => _items[index].Revision.Unpack();

    /// <summary>Adds keys with their details, in key order.</summary>
    public ReadStep Add(PinnedView? view, RangeFindings findings)
    {
        if (_items.Length == 0)
            (_items, _merged) = (new SortedKey[_capacity], new SortedKey[_capacity]);
        using BackendRead? read = _target == SortTarget.Value ? _store.OpenRead(view) : null;
        long bytes = 0;
        for (int i = 0; i < findings.Count; i++, Seen++)
        {
            PackedRevision revision = new(findings.RevisionAt(i));
            ReadOnlySpan<byte> value = read is null ? default : ValueOf(read, revision);
            bytes += value.Length;
            SortedKey key = new(revision, _target switch
            {
                SortTarget.Version => findings.FieldsAt(i).Version,
                SortTarget.Create => findings.FieldsAt(i).CreateRevision,
                SortTarget.Mod => revision.Main,
                SortTarget.Value => BeginningOf(value),
                _ => Seen,
            });
            if (_last is not { } last || _direction * Compare(read, last, key, ref bytes) > 0)
                _items[Count++] = key;
        }

        IsSorted = false;
        return new ReadStep(findings.Visited, bytes);
    }

    public ReadStep SortSome(PinnedView? view)
    {
        using BackendRead? read = _target == SortTarget.Value ? _store.OpenRead(view) : null;
        int moves = 0;
        long bytes = 0;
        for (; _width < Count && moves < StepMoves && bytes < RecordSink.StepBytes; moves++)
            MoveOne(read, ref bytes);
        if (_width >= Count)
            (Count, _width, IsSorted) = (Math.Min(Count, _limit), 1, true);
        if (IsSorted && Count == _limit && Count > 0)
            _last = _items[Count - 1];
        return new ReadStep(moves / 16, bytes);
    }

    /// <summary>A number that has the order of the first eight bytes.</summary>
    private static long BeginningOf(ReadOnlySpan<byte> value)
    {
        Span<byte> first = stackalloc byte[sizeof(long)];
        first.Clear();
        value[..Math.Min(value.Length, first.Length)].CopyTo(first);
        return BinaryPrimitives.ReadInt64BigEndian(first) ^ long.MinValue;
    }

    private void MoveOne(BackendRead? read, ref long bytes)
    {
        int middle = (int)Math.Min((long)_start + _width, Count);
        int end = (int)Math.Min((long)middle + _width, Count);
        if (_at == _start)
            (_left, _right) = (_start, middle);
        bool takesLeft = _left < middle && (_right == end || _direction * Compare(read, _items[_left], _items[_right], ref bytes) <= 0);
        _merged[_at++] = _items[takesLeft ? _left++ : _right++];
        if (_at == end)
            _start = end;
        if (_at < Count)
            return;
        (_items, _merged) = (_merged, _items);
        (_width, _start, _at) = (2 * _width, 0, 0);
    }

    private int Compare(BackendRead? read, in SortedKey left, in SortedKey right, ref long bytes)
    {
        if (read is null || left.Number != right.Number)
            return left.Number.CompareTo(right.Number);
        ReadOnlySpan<byte> first = ValueOf(read, left.Revision);
        ReadOnlySpan<byte> second = ValueOf(read, right.Revision);
        // Finding a record costs about as much as reading a kilobyte.
        bytes += first.Length + second.Length + 2 * 1024;
        return Math.Sign(first.SequenceCompareTo(second));
    }

    private ReadOnlySpan<byte> ValueOf(BackendRead read, PackedRevision revision)
    {
        KeyValueRecord.TryRead(_store.LoadRecord(read, revision.Unpack()), out KeyValueFields fields);
        return fields.Value;
    }

    private readonly record struct SortedKey(PackedRevision Revision, long Number);
}
