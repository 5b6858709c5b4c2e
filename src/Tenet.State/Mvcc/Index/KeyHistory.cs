using System.Runtime.InteropServices;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// The revisions of a key before its newest one, oldest first, and the ends of generations among them. Only keys that were changed since
/// the last compaction have a history.
/// </summary>
internal sealed class KeyHistory
{
    private const int ObjectBytes = 56;

    // Most keys have one older revision, which needs no array.
    private PackedRevision _oldest;
    private PagedArray<PackedRevision> _later;
    private PagedArray<EndedGeneration> _ended;
    private int _endedCount;

    /// <summary>The number of revisions.</summary>
    public int Count { get; private set; }

    /// <summary>The number of generations that ended within it.</summary>
    public int EndedCount => _endedCount;

    /// <summary>The index at which the revisions of the newest generation start.</summary>
    public int NewestStart => _endedCount == 0 ? 0 : _ended[_endedCount - 1].End;

    /// <summary>What it takes on the heap.</summary>
    public long Bytes => ObjectBytes + _later.HeapBytes + _ended.HeapBytes;

    public PackedRevision this[int index] => index == 0 ? _oldest : _later[index - 1];

    public static KeyHistory ReadFrom(ref SpillReader reader) => new()
    {
        _oldest = reader.Read<PackedRevision>(),
        _later = PagedArray<PackedRevision>.ReadFrom(ref reader),
        _ended = PagedArray<EndedGeneration>.ReadFrom(ref reader),
        _endedCount = reader.Read<int>(),
        Count = reader.Read<int>(),
    };

    public void WriteTo(SpillWriter writer)
    {
        writer.Write(_oldest);
        _later.WriteTo(writer);
        _ended.WriteTo(writer);
        writer.Write(_endedCount);
        writer.Write(Count);
    }

    public ref readonly EndedGeneration Ended(int generation) => ref _ended[generation];

    public int StartOf(int generation) => generation == 0 ? 0 : _ended[generation - 1].End;

    /// <summary>True if the revision at an index is a deletion.</summary>
    public bool EndsGeneration(int index)
    {
        (int low, int high) = (0, _endedCount);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = _ended[middle].End <= index ? (middle + 1, high) : (low, middle);
        }

        return low < _endedCount && _ended[low].End == index + 1;
    }

    public void Append(PackedRevision revision)
    {
        if (Count == 0)
            _oldest = revision;
        else
            _later.Append(Count - 1, revision);
        Count++;
    }

    /// <summary>Marks the last added revision as a deletion, which ends the generation.</summary>
    public void EndGeneration(long created, long version) => _ended.Append(_endedCount++, new EndedGeneration(Count, created, version));

    /// <summary>Gets the index of the last revision in [start, end) that is not after <paramref name="at"/>; −1 if there is none.</summary>
    public int LastAt(int start, int end, long at)
    {
        int low = start;
        int high = end;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (this[middle].Main <= at)
                low = middle + 1;
            else
                high = middle;
        }

        return low == start ? -1 : low - 1;
    }

    /// <summary>Drops the oldest revisions, but not all, and generations that consist only of them.</summary>
    public void DropOldest(int count)
    {
        int generations = 0;
        while (generations < _endedCount && _ended[generations].End <= count)
            generations++;
        _oldest = this[count];
        _later.Keep(count, Count - count - 1);
        Count -= count;
        _ended.Keep(generations, _endedCount - generations);
        _endedCount -= generations;
        for (int i = 0; i < _endedCount; i++)
            _ended[i] = _ended[i] with { End = _ended[i].End - count };
    }

    /// <summary>A generation that ended with a deletion.</summary>
    /// <param name="End">The index after its last revision, the deletion.</param>
    /// <param name="Created">The revision that created the key.</param>
    /// <param name="Version">The version of the deletion.</param>
    internal readonly record struct EndedGeneration(int End, long Created, long Version);
}

/// <summary>A revision in 12 bytes: a transaction never has more changes than an int can count.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly struct PackedRevision(long main, int sub)
{
    public readonly long Main = main;
    public readonly int Sub = sub;

    public PackedRevision(Revision revision)
        : this(revision.Main, checked((int)revision.Sub))
    {
    }

    public Revision Unpack() => new(Main, Sub);
}
