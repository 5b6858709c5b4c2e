using System.Diagnostics.Metrics;
using Tenet.Foundation.Guests;

namespace Tenet.Foundation.Metrics;

/// <summary>Counters or gauges with one label, whose series are chosen anew at each reading.</summary>
internal sealed class ComputedFamily(string name, string help, MetricKind kind, string label, Func<IEnumerable<(string Label, double Value)>> read) : IMetricFamily
{
    private readonly byte[] _header = ExpositionWriter.HeaderOf(name, help, kind);

    public MetricDescription Description => new(name, help, kind, [label]);

    /// <summary>The family as a reader sees it who may not know the names in its labels; null if they are no secret.</summary>
    public ComputedFamily? WithoutNames { get; init; }

    public void WriteText(ref ExpositionWriter writer)
    {
        (string Label, double Value)[] series = [.. read().OrderBy(static one => one.Label, StringComparer.Ordinal)];
        if (series.Length > 0)
            writer.Header(_header);
        foreach ((string text, double value) in series)
            writer.Sample(name, "", $"{label}=\"{ExpositionWriter.EscapeLabel(text)}\"", value);
    }

    public void Publish(Meter meter, Action beforeReading, HostCalls? guard)
    {
        if (kind == MetricKind.Counter)
            meter.CreateObservableCounter(name, Measure, null, help);
        else
            meter.CreateObservableGauge(name, Measure, null, help);
    }

    private IEnumerable<Measurement<double>> Measure() => read().Select(one => new Measurement<double>(one.Value, KeyValuePair.Create<string, object?>(label, one.Label)));
}
