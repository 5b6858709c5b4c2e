using System.Numerics;
using System.Runtime.CompilerServices;

namespace Tenet.Foundation.Metrics;

/// <summary>A few numbers of which each processor has its own copy, so that processors do not compete for a cache line.</summary>
internal readonly struct ProcessorCells
{
    /// <summary>The numbers in two cache lines, which processors fetch together.</summary>
    private const int Gap = 16;

    private static readonly int s_copies = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Min(Environment.ProcessorCount, 16));

    private readonly long[] _cells;
    private readonly int _stride;

    /// <param name="count">The numbers of one processor.</param>
    public ProcessorCells(int count)
    {
        // A gap also precedes the first copy, because all processors read the array's length and the object before it.
        _stride = count + Gap - 1;
        _cells = new long[Gap + s_copies * _stride];
    }

    /// <summary>The copy of the current processor. A thread may move to another one at any time, so changes must be interlocked.</summary>
    public Span<long> Current => _cells.AsSpan(Gap + (Thread.GetCurrentProcessorId() & (s_copies - 1)) * _stride, _stride);

    /// <summary>One of the numbers, summed over all copies.</summary>
    public long Total(int number) => Total<long>(number);

    /// <summary>The same for a number whose bits are those of another type.</summary>
    public T Total<T>(int number)
        where T : struct, INumber<T>
    {
        T total = T.Zero;
        for (int at = Gap + number; at < _cells.Length; at += _stride)
            total += Unsafe.BitCast<long, T>(Volatile.Read(ref _cells[at]));
        return total;
    }
}
