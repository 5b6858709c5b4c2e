using Tenet.Bench.Pages;

namespace Tenet.Bench.Large;

/// <summary>The medians of each figure for etcd, Tenet and the floor.</summary>
internal sealed class FloorTable(string etcd)
{
    public const string Floor = "floor";

    private readonly ResultTable _values = new([etcd, ServerProgram.TenetName]);
    private readonly List<Figure> _figures = [];

    public void Add(string column, Figure figure, double value)
    {
        if (!_figures.Contains(figure))
            _figures.Add(figure);
        _values.Add(column, figure.Name, figure.Unit, value, wanted: 0, moreIsBetter: false);
    }

    public Report ToReport() => Report.Of(WithoutEmptyColumns([["", etcd, ServerProgram.TenetName, "ratio", Floor], .. _figures.Select(Row)]));

    private static string[][] WithoutEmptyColumns(string[][] rows)
    {
        int[] filled = [.. Enumerable.Range(0, rows[0].Length).Where(column => rows.Skip(1).Any(row => row[column] != "–"))];
        return [.. rows.Select(row => filled.Select(column => row[column]).ToArray())];
    }

    private string[] Row(Figure figure) => [.. _values.Row(figure.Name), ResultTable.Show(_values.Median(Floor, figure.Name), figure.Unit)];
}

/// <summary>A row of the table.</summary>
internal sealed record Figure(string Name, string Unit);
