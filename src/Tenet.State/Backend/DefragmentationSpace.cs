using Tenet.Bolt;
using Tenet.Foundation.Files;

namespace Tenet.State.Backends;

/// <summary>The size and the reserve of a defragmentation's copy. Both are as small as can be, because it is the way out of a nearly full disk.</summary>
/// <param name="backend">The database that is copied.</param>
/// <param name="space">Its volume.</param>
/// <param name="takesWrites">False if nothing else writes meanwhile.</param>
internal sealed class DefragmentationSpace(Backend backend, CopySpace space, bool takesWrites)
{
    /// <summary>Enough for the largest batch and a new segment of the log.</summary>
    private const long GrowthMax = 128 << 20;

    private const long BurstBytes = 4 << 20;
    private const long ShortStepBytes = 128 << 10;

    /// <summary>A copy that may free one part in so many of the file is worth the last of the space. A fresh copy leaves a tenth of each page empty.</summary>
    private const int WorthwhileParts = 5;

    private readonly long _inUseAtStart = backend.SizeInUse;
    private long? _reserve;

    /// <summary>Checks before each step.</summary>
    /// <exception cref="NoSpaceForCopyException">The copy does not fit.</exception>
    public void Take(BoltReadTransaction source, long stepBytes)
    {
        _reserve ??= Admit(source);
        space.Reserve = _reserve.Value + ReserveForWrites();
        space.Take(Math.Min(stepBytes, backend.SizeInUse));
    }

    /// <summary>Shortens a step when little space is left, so that a copy that only just fits is not given up. Pages may be half empty.</summary>
    public long StepThatFits(long bytes) => space.Shortage(2 * bytes) is null ? bytes : ShortStepBytes;

    /// <summary>As much again as the member has written during the copy, and a burst unless the free pages can take it. Nothing if it is idle.</summary>
    private long ReserveForWrites()
    {
        long inUse = backend.SizeInUse;
        long freePages = backend.Size - inUse;
        return inUse <= _inUseAtStart ? 0 : Math.Min(inUse - _inUseAtStart, GrowthMax) + Math.Max(0, BurstBytes - freePages);
    }

    /// <returns>The reserve for this copy.</returns>
    private long Admit(BoltReadTransaction source)
    {
        space.Reserve = takesWrites ? CopySpace.WriteReserve : CopySpace.LeastReserve;
        if (space.Shortage(2 * _inUseAtStart) is null)
            return space.Reserve;

        // Pages in use may be mostly empty after a compaction, so only the records can show that the copy does not fit.
        long records = CopySizes.OfRecords(source.Root);
        if (source.Size - records >= source.Size / WorthwhileParts)
            space.Reserve = CopySpace.LeastReserve;
        space.Require(records);
        return space.Reserve;
    }
}
