using System.Globalization;
using System.Text;
using Tenet.Bench.Pages;

namespace Tenet.Bench;

/// <summary>The measured values, one row for each metric, with the ratio of the second server to the first. Several values become their median.</summary>
internal sealed class ResultTable(string[] servers)
{
    private readonly List<(string Metric, string Unit, double Wanted, bool MoreIsBetter)> _rows = [];
    private readonly Dictionary<(string Server, string Metric), List<double>> _values = [];

    /// <summary>The loads of metrics that are named "load: figure".</summary>
    public string[] Loads => [.. _rows.Select(static row => row.Metric.Split(": ")[0]).Distinct()];

    public void Add(string server, string metric, string unit, double value, double wanted, bool moreIsBetter)
    {
        Console.Error.WriteLine($"  {server}: {metric} {value.ToString("#,0.###", CultureInfo.InvariantCulture)} {unit}");
        if (!_rows.Any(row => row.Metric == metric))
            _rows.Add((metric, unit, wanted, moreIsBetter));
        if (!_values.TryGetValue((server, metric), out List<double>? values))
            _values[(server, metric)] = values = [];
        values.Add(value);
    }

    /// <summary>How many calls a second, and what each takes of the processors: of all servers together, and of this driver.</summary>
    public void AddLoad(string server, string metric, LoadResult result, double wantedRate = 0, double wantedTime = 0)
    {
        Add(server, metric, "/s", result.Rate, wantedRate, true);
        Add(server, $"{metric}, CPU time of each", "µs", result.ServerMicroseconds.Sum(), wantedTime, false);
        string each = string.Join(" + ", result.ServerMicroseconds.Select(static time => time.ToString("0.0", CultureInfo.InvariantCulture)));
        Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"    {each} µs; the driver's besides: {result.DriverMicroseconds:0.0} µs"));
    }

    public string Render()
    {
        StringBuilder text = new();
        text.AppendLine().AppendLine(CultureInfo.InvariantCulture, $"{"",-72}{servers[0],16}{servers[1],16}{"ratio",9}  wanted");
        foreach ((string metric, string unit, double wanted, bool moreIsBetter) in _rows)
        {
            double? standard = Median(servers[0], metric);
            double? ours = Median(servers[1], metric);
            double? ratio = ours / standard;
            string verdict = wanted == 0 ? "" : $"{(moreIsBetter ? "≥" : "≤")} {wanted.ToString("0.0#", CultureInfo.InvariantCulture)}";
            if (wanted != 0 && ratio is { } reached)
                verdict += (moreIsBetter ? reached >= wanted : reached <= wanted) ? "  met" : "  missed";
            text.AppendLine(CultureInfo.InvariantCulture,
                $"{metric,-72}{Show(standard, unit),16}{Show(ours, unit),16}{Ratio(metric),9}  {verdict}");
        }

        return text.ToString();
    }

    /// <summary>A report with a row for each metric.</summary>
    public Report ToReport() => new(Render(), Report.Table([["", .. servers, "ratio"], .. _rows.Select(row => Row(row.Metric))]));

    public string[] Row(string metric) => [metric, Value(servers[0], metric), Value(servers[1], metric), Ratio(metric)];

    public string ColumnPerLoad(string[] loads) => Grid(Figures(loads), loads, (figure, load) => Comparison($"{load}: {figure}"));

    public string RowPerLoad() => Grid(Loads, Figures(Loads), (load, figure) => Comparison($"{load}: {figure}"));

    private static string Grid(string[] rows, string[] columns, Func<string, string, string> cell)
    {
        string[] Cells(string row) => [row, .. columns.Select(column => cell(row, column))];

        return columns.Length == 0 ? "" : Report.Table([["", .. columns], .. rows.Select(Cells)]);
    }

    private string[] Figures(string[] loads) =>
        [.. _rows.Select(static row => row.Metric.Split(": ", 2)).Where(parts => loads.Contains(parts[0])).Select(static parts => parts[1]).Distinct()];

    private string Comparison(string metric) =>
        Median(servers[0], metric) is null ? Value(servers[1], metric) : $"{Value(servers[0], metric)} → {Value(servers[1], metric)} ({Ratio(metric)})";

    private string Value(string server, string metric) => Show(Median(server, metric), _rows.Find(row => row.Metric == metric).Unit);

    private string Ratio(string metric)
    {
        double ratio = (Median(servers[1], metric) / Median(servers[0], metric)) ?? double.NaN;
        return double.IsFinite(ratio) ? ratio.ToString("0.00", CultureInfo.InvariantCulture) : "–";
    }

    public double? Median(string server, string metric)
    {
        if (!_values.TryGetValue((server, metric), out List<double>? values))
            return null;
        double[] ordered = [.. values.Order()];
        return (ordered[(ordered.Length - 1) / 2] + ordered[ordered.Length / 2]) / 2;
    }

    public static string Show(double? value, string unit) => value is { } known
        ? known.ToString(known switch { >= 100 => "#,0", >= 10 => "0.#", >= 1 => "0.##", _ => "0.###" }, CultureInfo.InvariantCulture) + (unit is "" or ['/', ..] ? "" : " ") + unit
        : "–";
}
