using System.Buffers;
using Tenet.Foundation.Guests;

namespace Tenet.Foundation.Metrics;

/// <summary>
/// The metrics of a member and the page that shows them (docs/spec/api.md, 7). Each member has its own registry, so that a process can run
/// several. Each name can be registered once.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MetricRegistry
{
    private readonly Lock _lock = new();
    private readonly Lock _preparing = new();
    private System.Diagnostics.Metrics.Meter? _meter;
    private HostCalls? _guard;
    private Action? _beforeReading;
    private readonly SortedDictionary<string, IMetricFamily> _families = new(StringComparer.Ordinal);

    /// <summary>The content type of the page.</summary>
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>Registers a counter.</summary>
    public Counter Counter(string name, string help) => Single(name, help, MetricKind.Counter, new Counter());

    /// <summary>
    /// Registers a counter that is read with <paramref name="read"/> when the page is written, on the thread that writes it.
    /// </summary>
    public Counter Counter(string name, string help, Func<double> read) => Single(name, help, MetricKind.Counter, new Counter(read));

    /// <summary>Registers a family of counters.</summary>
    public MetricFamily<Counter> Counters(string name, string help, params string[] labels) =>
        Add(name, new MetricFamily<Counter>(name, help, MetricKind.Counter, labels, static () => new Counter()));

    /// <summary>Registers a gauge that is set by its owner.</summary>
    public Gauge Gauge(string name, string help) => Single(name, help, MetricKind.Gauge, new Gauge());

    /// <summary>
    /// Registers a gauge that is read with <paramref name="read"/> when the page is written, on the thread that writes it.
    /// </summary>
    public Gauge Gauge(string name, string help, Func<double> read) => Single(name, help, MetricKind.Gauge, new Gauge(read));

    /// <summary>Registers a family of gauges.</summary>
    public MetricFamily<Gauge> Gauges(string name, string help, params string[] labels) =>
        Add(name, new MetricFamily<Gauge>(name, help, MetricKind.Gauge, labels, static () => new Gauge()));

    /// <summary>Registers a histogram with these ascending upper bounds. A last bucket without a bound is added.</summary>
    public Histogram Histogram(string name, string help, double[] bounds) => Histograms(name, help, bounds).With();

    /// <summary>
    /// Registers a family of histograms with these ascending upper bounds. A last bucket without a bound is added to each.
    /// </summary>
    public MetricFamily<Histogram> Histograms(string name, string help, double[] bounds, params string[] labels)
    {
        for (int i = 1; i < bounds.Length; i++)
            Invariant.That(bounds[i - 1] < bounds[i], $"the bounds of {name} do not ascend at {i}");
        double[] ownBounds = [.. bounds];
        string[] texts = Array.ConvertAll(ownBounds, GoFloat.Format);
        return Add(name, new MetricFamily<Histogram>(name, help, MetricKind.Histogram, labels, () => new Histogram(ownBounds, texts)));
    }

    /// <summary>
    /// Registers an action that runs before the metrics are read for the first time. It can create series that must be visible with the
    /// value zero, without slowing down the start.
    /// </summary>
    public void BeforeReading(Action action)
    {
        lock (_preparing)
            _beforeReading += action;
    }

    /// <summary>Writes the whole page: families ordered by name, series by label values. Thread-safe.</summary>
    public void WriteText(IBufferWriter<byte> output) => WritePage(output, hidesNames: false);

    /// <summary>Writes the whole page, with or without the names of callers and keys.</summary>
    internal void WritePage(IBufferWriter<byte> output, bool hidesNames)
    {
        Prepare();
        IMetricFamily[] families;
        lock (_lock)
            families = [.. _families.Values];
        ExpositionWriter writer = new(output);
        foreach (IMetricFamily family in families)
            (hidesNames && family is ComputedFamily { WithoutNames: { } hidden } ? hidden : family).WriteText(ref writer);
    }

    /// <summary>Writes only some families, and no series that <see cref="BeforeReading"/> would add. Thread-safe.</summary>
    public void WriteText(IBufferWriter<byte> output, IEnumerable<string> names)
    {
        ExpositionWriter writer = new(output);
        foreach (string name in names)
        {
            IMetricFamily? family;
            lock (_lock)
                _families.TryGetValue(name, out family);
            family?.WriteText(ref writer);
        }
    }

    /// <summary>
    /// Adds all families to a .NET meter, including those that are registered later. Counters and gauges are read when a listener collects;
    /// histograms pass on each observation while there is a listener. The caller must dispose the meter when the member ends, because it
    /// keeps the member alive.
    /// </summary>
    public void PublishTo(System.Diagnostics.Metrics.Meter meter) => PublishTo(meter, guard: null);

    /// <summary>The same, but with a <paramref name="guard"/> all calls of the meter's listeners go through it.</summary>
    internal void PublishTo(System.Diagnostics.Metrics.Meter meter, HostCalls? guard)
    {
        lock (_lock)
        {
            Invariant.That(_meter is null, $"the registry is published already");
            (_meter, _guard) = (meter, guard);
            foreach (IMetricFamily family in _families.Values)
                Publish(family, meter);
        }
    }

    /// <summary>Registers counters or gauges with one label, whose series come and go. <paramref name="withoutNames"/> replaces them on a page that hides names.</summary>
    internal void Computed(
        string name, string help, MetricKind kind, string label, Func<IEnumerable<(string Label, double Value)>> read, Func<IEnumerable<(string Label, double Value)>>? withoutNames = null) =>
        Add(name, new ComputedFamily(name, help, kind, label, read) { WithoutNames = withoutNames is null ? null : new ComputedFamily(name, help, kind, label, withoutNames) });

    /// <summary>Lists all families by name, also those that have no series yet.</summary>
    internal MetricDescription[] Describe()
    {
        lock (_lock)
            return [.. _families.Values.Select(static family => family.Description)];
    }

    private void Publish(IMetricFamily family, System.Diagnostics.Metrics.Meter meter)
    {
        if (_guard is null)
            family.Publish(meter, Prepare, guard: null);
        else
            _guard.Post(() => family.Publish(meter, Prepare, _guard));
    }

    private void Prepare()
    {
        if (Volatile.Read(ref _beforeReading) is null)
            return;
        // A second caller must wait, or it would miss the series that the first one adds.
        lock (_preparing)
        {
            _beforeReading?.Invoke();
            _beforeReading = null;
        }
    }

    private T Single<T>(string name, string help, MetricKind kind, T metric)
        where T : Metric =>
        Add(name, new MetricFamily<T>(name, help, kind, [], () => metric)).AddUnlabelled(metric);

    private T Add<T>(string name, T family)
        where T : IMetricFamily
    {
        lock (_lock)
        {
            bool added = _families.TryAdd(name, family);
            Invariant.That(added, $"metric {name} is registered twice");
            if (_meter is not null)
                Publish(family, _meter);
        }

        return family;
    }
}
