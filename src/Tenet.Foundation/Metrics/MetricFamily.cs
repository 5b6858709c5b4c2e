using System.Diagnostics.Metrics;
using Tenet.Foundation.Guests;

namespace Tenet.Foundation.Metrics;

/// <summary>Metrics with one name and different label values. Finding a series takes no lock; adding one does.</summary>
/// <typeparam name="T">The kind of metric.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MetricFamily<T> : IMetricFamily
    where T : Metric
{
    private readonly Lock _adding = new();
    private readonly string _help;
    private readonly MetricKind _kind;
    private readonly string[] _labelNames;
    private readonly int[] _byName;
    private readonly Func<T> _create;
    private readonly byte[] _header;
    private Series[] _series = [];
    private System.Diagnostics.Metrics.Histogram<double>? _mirrored;
    private HostCalls? _guard;

    internal MetricFamily(string name, string help, MetricKind kind, string[] labelNames, Func<T> create)
    {
        Name = name;
        _help = help;
        _kind = kind;
        _labelNames = labelNames;
        _create = create;
        _header = ExpositionWriter.HeaderOf(name, help, kind);
        _byName = [.. Enumerable.Range(0, labelNames.Length).OrderBy(i => labelNames[i], StringComparer.Ordinal)];
    }

    /// <summary>The family's name.</summary>
    public string Name { get; }

    MetricDescription IMetricFamily.Description => new(Name, _help, _kind, _labelNames);

    /// <summary>
    /// Gets or adds the series with these label values (in the order of the label names). It is on the page from then on. Keep the result
    /// on hot paths.
    /// </summary>
    public T With(params ReadOnlySpan<string> values)
    {
        Invariant.That(values.Length == _labelNames.Length, $"{Name} has {_labelNames.Length} labels, not {values.Length}");
        Series[] series = Volatile.Read(ref _series);
        int at = Find(series, values);
        return at >= 0 ? series[at].Metric : Add(values);
    }

    void IMetricFamily.WriteText(ref ExpositionWriter writer)
    {
        Series[] series = Volatile.Read(ref _series);
        if (series.Length == 0)
            return;
        writer.Header(_header);
        foreach (Series one in series)
            one.Metric.WriteSamples(ref writer, Name, one.Labels);
    }

    void IMetricFamily.Publish(Meter meter, Action beforeReading, HostCalls? guard)
    {
        switch (_kind)
        {
            case MetricKind.Counter:
                meter.CreateObservableCounter(Name, () => Measure(beforeReading), null, _help);
                break;
            case MetricKind.Gauge:
                meter.CreateObservableGauge(Name, () => Measure(beforeReading), null, _help);
                break;
            default:
                InstrumentAdvice<double> advice = new() { HistogramBucketBoundaries = ((Histogram)(object)_create()).Bounds };

                // Outside the lock, because it calls the meter's listeners.
                System.Diagnostics.Metrics.Histogram<double> instrument = meter.CreateHistogram(Name, null, _help, null, advice);
                lock (_adding)
                {
                    (_mirrored, _guard) = (instrument, guard);
                    foreach (Series one in _series)
                        Mirror(one);
                }

                break;
        }
    }

    private IEnumerable<Measurement<double>> Measure(Action beforeReading)
    {
        beforeReading();
        foreach (Series one in Volatile.Read(ref _series))
            yield return new Measurement<double>(one.Metric is Counter counter ? counter.Value : ((Gauge)(object)one.Metric).Value, Tags(one));
    }

    private KeyValuePair<string, object?>[] Tags(Series one) => [.. _byName.Select(i => KeyValuePair.Create<string, object?>(_labelNames[i], one.Values[i]))];

    private void Mirror(Series one)
    {
        if (_mirrored is not null)
            ((Histogram)(object)one.Metric).MirrorTo(new HistogramMirror(_mirrored, Tags(one), _guard));
    }

    internal T AddUnlabelled(T metric)
    {
        _series = [new Series([], "", metric)];
        return metric;
    }

    /// <summary>Takes the series whose last label has this value off the page.</summary>
    internal void Remove(string lastValue)
    {
        lock (_adding)
            Volatile.Write(ref _series, Array.FindAll(_series, one => one.Values[^1] != lastValue));
    }

    private T Add(ReadOnlySpan<string> values)
    {
        lock (_adding)
        {
            int at = Find(_series, values);
            if (at >= 0)
                return _series[at].Metric;

            string[] kept = values.ToArray();
            string labels = string.Join(',', _byName.Select(i => $"{_labelNames[i]}=\"{ExpositionWriter.EscapeLabel(kept[i])}\""));
            Series added = new(kept, labels, _create());
            Mirror(added);
            Volatile.Write(ref _series, [.. _series[..~at], added, .. _series[~at..]]);
            return added.Metric;
        }
    }

    /// <summary>Binary search in page order: by values, with labels in the order of their names.</summary>
    private int Find(Series[] series, ReadOnlySpan<string> values)
    {
        int low = 0, high = series.Length - 1;
        while (low <= high)
        {
            int middle = (low + high) >>> 1;
            int order = Compare(series[middle].Values, values);
            if (order == 0)
                return middle;
            if (order < 0)
                low = middle + 1;
            else
                high = middle - 1;
        }

        return ~low;
    }

    private int Compare(string[] left, ReadOnlySpan<string> right)
    {
        foreach (int i in _byName)
        {
            int order = string.CompareOrdinal(left[i], right[i]);
            if (order != 0)
                return order;
        }

        return 0;
    }

    private sealed record Series(string[] Values, string Labels, T Metric);
}
