using System.Numerics;

namespace Tenet.State.Mvcc.Index;

/// <summary>One bit for each of the up to 64 places of a node. The bits move when places are inserted and removed.</summary>
internal struct SlotBits
{
    private const int Slots = 64;

    private ulong _bits;

    public readonly bool Any => _bits != 0;

    public readonly int Count => BitOperations.PopCount(_bits);

    public bool this[int slot]
    {
        readonly get => (_bits >> slot & 1) != 0;
        set => _bits = value ? _bits | 1UL << slot : _bits & ~(1UL << slot);
    }

    public readonly int CountBefore(int slot) => BitOperations.PopCount(_bits & Before(slot));

    /// <summary>Inserts a bit that is not set.</summary>
    public void Insert(int slot) => _bits = _bits & Before(slot) | (_bits & ~Before(slot)) << 1;

    public void Remove(int slot) => _bits = _bits & Before(slot) | _bits >> 1 & ~Before(slot);

    /// <summary>Takes away the bits from a place on, and returns them.</summary>
    public SlotBits SplitAt(int slot)
    {
        SlotBits right = new() { _bits = (_bits & ~Before(slot)) >> slot };
        _bits &= Before(slot);
        return right;
    }

    /// <summary>Adds bits after the last place in use.</summary>
    public void Append(int slot, SlotBits right) => _bits |= right._bits << slot;

    private static ulong Before(int slot) => slot == Slots ? ulong.MaxValue : (1UL << slot) - 1;
}
