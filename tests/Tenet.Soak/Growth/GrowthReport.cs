using System.Text;

namespace Tenet.Soak.Growth;

internal enum Unit
{
    Count,
    Memory,
    File,
}

/// <summary>One thing that is measured over time.</summary>
internal sealed record Gauge(string Owner, string Name, Unit Unit)
{
    /// <summary>For what may rise throughout a soak: the value that it must never pass.</summary>
    public long? Bound { get; init; }
}

/// <summary>
/// Says how each gauge has developed. It uses medians, so that a temporary file or the peak of a fault does not count.
/// The first third of a run is for reaching the bounds. A gauge that rises steadily from zero is two thirds higher in the last third than in the second.
/// </summary>
internal sealed class GrowthReport(IReadOnlyList<Dictionary<Gauge, long>> samples)
{
    /// <summary>In a shorter run, the history, the logs and the heap are still on their way to their bounds.</summary>
    public static readonly TimeSpan RunMin = TimeSpan.FromMinutes(45);

    private const int Columns = 6;
    private const int SmallFileBytes = 2000;
    private const double RiseMax = 1.15;

    private readonly Gauge[] _gauges =
        [.. samples.SelectMany(static sample => sample.Keys).Distinct().OrderBy(static gauge => gauge.Owner).ThenBy(static gauge => gauge.Unit).ThenBy(static gauge => gauge.Name)];

    public IEnumerable<Gauge> Growing =>
        _gauges.Where(gauge => gauge.Bound is { } bound ? Peak(gauge) > bound : Median(gauge, 2, 3) > (RiseMax * Median(gauge, 1, 3)) + Noise(gauge));

    public string Table()
    {
        StringBuilder table = new($"the median in each sixth of the run, and the peak. samples.csv also has the files of up to {SmallFileBytes} B\n");
        foreach (Gauge gauge in _gauges.Where(gauge => gauge.Unit != Unit.File || Peak(gauge) > SmallFileBytes))
        {
            IEnumerable<long> values = Enumerable.Range(0, Columns).Select(part => Median(gauge, part, Columns)).Append(Peak(gauge));
            table.AppendLine($"{gauge.Owner,-8}{gauge.Name,-48}{string.Concat(values.Select(value => $"{Format(value, gauge.Unit),10}"))}");
        }

        return table.ToString();
    }

    private static long Noise(Gauge gauge) => gauge.Unit switch
    {
        Unit.Count => 5,
        Unit.Memory => 8 << 20,
        _ => 16 << 10,
    };

    private long Peak(Gauge gauge) => samples.Max(sample => sample.GetValueOrDefault(gauge));

    /// <summary>A file that is missing has no bytes. A process that is stopped has no sample.</summary>
    private long Median(Gauge gauge, int part, int parts)
    {
        long[] values = [.. samples.Take((part * samples.Count / parts)..((part + 1) * samples.Count / parts))
            .Where(sample => gauge.Unit == Unit.File || sample.ContainsKey(gauge)).Select(sample => sample.GetValueOrDefault(gauge)).Order()];
        return values.Length == 0 ? 0 : values[values.Length / 2];
    }

    private static string Format(long value, Unit unit) => (unit, value) switch
    {
        (Unit.Count, _) => $"{value}",
        (_, < 10_000) => $"{value} B",
        (_, < 10_000_000) => $"{value / 1000} kB",
        _ => $"{value / 1_000_000} MB",
    };
}
