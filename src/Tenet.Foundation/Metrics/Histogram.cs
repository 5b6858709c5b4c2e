using System.Runtime.CompilerServices;

namespace Tenet.Foundation.Metrics;

/// <summary>
/// Counts observations in fixed buckets with inclusive upper bounds. Thread-safe without a lock; therefore a page may show an observation
/// in a bucket before it is in the sum.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Histogram : Metric
{
    private readonly double[] _bounds;
    private readonly string[] _boundTexts;

    // The count of each bucket, that of +Inf last, and then the bits of the sum.
    private readonly ProcessorCells _cells;
    private HistogramMirror? _mirror;

    internal Histogram(double[] bounds, string[] boundTexts)
    {
        _bounds = bounds;
        _boundTexts = boundTexts;
        _cells = new ProcessorCells(bounds.Length + 2);
    }

    /// <summary>The number of observations.</summary>
    public long Count
    {
        get
        {
            long total = 0;
            for (int i = 0; i <= _bounds.Length; i++)
                total += _cells.Total(i);
            return total;
        }
    }

    /// <summary>The sum of all observations.</summary>
    public double Sum => _cells.Total<double>(_bounds.Length + 1);

    /// <summary>
    /// Creates <paramref name="count"/> bounds, starting with <paramref name="start"/>; each is <paramref name="factor"/> times the one
    /// before.
    /// </summary>
    public static double[] ExponentialBounds(double start, double factor, int count)
    {
        double[] bounds = new double[count];
        double bound = start;
        for (int i = 0; i < count; i++, bound *= factor)
            bounds[i] = bound;
        return bounds;
    }

    /// <summary>Records an observation.</summary>
    public void Observe(double value)
    {
        int bucket = 0;
        while (bucket < _bounds.Length && !(value <= _bounds[bucket]))
            bucket++;
        Span<long> cells = _cells.Current;
        Interlocked.Increment(ref cells[bucket]);
        AtomicDouble.Add(ref Unsafe.As<long, double>(ref cells[_bounds.Length + 1]), value);
        if (Volatile.Read(ref _mirror) is { IsHeard: true } mirror)
            mirror.Observe(value);
    }

    /// <summary>The bounds, for a .NET instrument with the same ones.</summary>
    internal double[] Bounds => _bounds;

    /// <summary>Sends further observations to <paramref name="mirror"/> too.</summary>
    internal void MirrorTo(HistogramMirror mirror) => Volatile.Write(ref _mirror, mirror);

    internal override void WriteSamples(ref ExpositionWriter writer, string name, string labels)
    {
        long total = 0;
        for (int i = 0; i <= _bounds.Length; i++)
        {
            total += _cells.Total(i);
            string bound = i < _bounds.Length ? _boundTexts[i] : "+Inf";
            writer.Bucket(name, labels, bound, total);
        }

        writer.Sample(name, "_sum", labels, Sum);
        // The count must equal the last bucket even while observations arrive, because scrapers check that.
        writer.Sample(name, "_count", labels, total);
    }
}
