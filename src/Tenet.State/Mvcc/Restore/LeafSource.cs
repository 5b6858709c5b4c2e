using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>The keys of the last merge. It lets go of each leaf that it has passed, so old and new leaves together take the memory of one index.</summary>
internal sealed class LeafSource(PackedLeaves leaves) : MergeSource
{
    private IndexLeaf _leaf = new();
    private int _index;
    private int _offset;

    public KeyEntry Entry => _leaf[_index];

    public override bool MoveNext()
    {
        if (++_index < _leaf.Count)
        {
            ReadOnlySpan<byte> suffix = _leaf.Keys.ReadSuffix(ref _offset, out int shared);
            SetKey(shared, suffix);
            return true;
        }

        if (!leaves.TryTake(out PackedLeaf next))
            return false;
        (_leaf, _index, _offset) = (next.Leaf, 0, 0);
        ReadOnlySpan<byte> first = _leaf.Keys.ReadSuffix(ref _offset, out _);
        int common = first.CommonPrefixLength(Key);
        SetKey(common, first[common..]);
        return true;
    }
}
