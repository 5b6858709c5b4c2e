using System.Runtime.CompilerServices;

namespace Tenet.State.Mvcc.Index;

/// <summary>Iterates over keys in order up to an end. The index must not change meanwhile.</summary>
internal ref struct IndexCursor
{
    private readonly ReadOnlySpan<byte> _endKey;
    private readonly IndexLeaf? _last;
    private LeafKeyReader _keys = new();
    private IndexLeaf _leaf;
    private IndexLeaf? _next;
    private int _index;
    private int _end;

    /// <param name="first">The leaf of the range's start.</param>
    /// <param name="last">The leaf of its end; null if it has none.</param>
    /// <param name="range">The range.</param>
    public IndexCursor(IndexLeaf first, IndexLeaf? last, KeyRange range)
    {
        _endKey = range.End;
        _last = last;
        _leaf = first;
        Enter(first);
        _index = _leaf.Keys.Find(range.Start).Index - 1;
    }

    /// <summary>The key, which is valid until the cursor moves. Keys are put together only if they are asked for.</summary>
    public ReadOnlySpan<byte> Key => _keys.KeyAt(_leaf, _index);

    public readonly KeyEntry Entry
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _leaf[_index];
    }

    public bool MoveNext() => ++_index < _end || MoveToNextLeaf();

    private bool MoveToNextLeaf()
    {
        while (_next is not null && _index >= _end)
            Enter(_next);
        return _index < _end;
    }

    private void Enter(IndexLeaf leaf)
    {
        _leaf = leaf.ForReading();
        _index = 0;
        (_next, _end) = leaf == _last ? (null, _leaf.Keys.Find(_endKey).Index) : (leaf.Next, _leaf.Count);
        _keys.Restart();
    }
}
