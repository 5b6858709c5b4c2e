namespace Tenet.Foundation.Metrics;

/// <summary>A number that only grows. Thread-safe; an increment is one interlocked instruction on a cell of the current processor.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Counter : Metric
{
    private readonly Func<double>? _read;
    private readonly ProcessorCells _cells = new(1);

    internal Counter(Func<double>? read = null) => _read = read;

    /// <summary>The current count.</summary>
    public double Value => _read?.Invoke() ?? _cells.Total(0);

    /// <summary>Adds one.</summary>
    public void Increment() => Interlocked.Increment(ref _cells.Current[0]);

    /// <summary>Adds <paramref name="amount"/>, which must not be negative.</summary>
    public void Add(long amount)
    {
        Invariant.That(amount >= 0, $"a counter cannot be lowered by {amount}");
        Interlocked.Add(ref _cells.Current[0], amount);
    }

    internal override void WriteSamples(ref ExpositionWriter writer, string name, string labels) => writer.Sample(name, "", labels, Value);
}
