using System.Globalization;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Large;

/// <summary>The medians of each figure for etcd, the earlier Tenet, this Tenet and the floor, and whether this Tenet meets the figure's mark.</summary>
internal sealed class MarkTable(string etcd)
{
    public const string Floor = "floor";

    private readonly string[] _columns = [etcd, LargeBench.EarlierCommit, ServerProgram.TenetName, Floor];
    private readonly ResultTable _values = new([etcd, ServerProgram.TenetName]);
    private readonly List<Figure> _figures = [];

    public void Add(string column, Figure figure, double value)
    {
        if (!_figures.Exists(known => known.Name == figure.Name))
            _figures.Add(figure);
        _values.Add(column, figure.Name, figure.Unit, value, wanted: 0, moreIsBetter: false);
    }

    public Report ToReport()
    {
        string[][] rows = WithoutEmptyColumns([["", .. _columns, $"÷ {etcd}", $"÷ {LargeBench.EarlierCommit}", $"÷ {Floor}", "wanted", ""], .. _figures.Select(Row)]);
        string Line(string[] cells) => string.Join("  ", cells.Select((cell, column) => cell.PadRight(rows.Max(row => row[column].Length)))).TrimEnd();

        string[][] headline = [["", $"Tenet / {etcd}"], .. _figures.Where(static figure => figure.IsHeadline).Select(HeadlineRow)];
        return new Report(string.Join('\n', rows.Select(Line)), Report.Table(rows), Report.Table(headline));
    }

    private static string[][] WithoutEmptyColumns(string[][] rows)
    {
        int[] filled = [.. Enumerable.Range(0, rows[0].Length).Where(column => rows.Skip(1).Any(row => row[column] is not ("" or "–")))];
        return [.. rows.Select(row => filled.Select(column => row[column]).ToArray())];
    }

    private static string Show(double? ratio) => ratio?.ToString("0.00", CultureInfo.InvariantCulture) ?? "–";

    private string[] Row(Figure figure) =>
    [
        figure.Name,
        .. _columns.Select(column => ResultTable.Show(_values.Median(column, figure.Name), figure.Unit)),
        Show(Ratio(figure, etcd)),
        Show(Ratio(figure, LargeBench.EarlierCommit)),
        Show(Ratio(figure, Floor)),
        string.Join(", or ", figure.Marks.Select(static mark => mark.Text)),
        Verdict(figure),
    ];

    private string[] HeadlineRow(Figure figure) => [figure.Name, Show(Ratio(figure, etcd))];

    private double? Ratio(Figure figure, string? column) =>
        _values.Median(ServerProgram.TenetName, figure.Name) / (column is null ? 1 : _values.Median(column, figure.Name));

    /// <summary>Empty if a value that could decide it was not measured.</summary>
    private string Verdict(Figure figure)
    {
        bool?[] results = [.. figure.Marks.Select(mark => mark.IsMetBy(Ratio(figure, mark.Column)))];
        if (results.Any(static met => met == true))
            return "met";
        return results is [] || results.Any(static met => met is null) ? "" : "missed";
    }
}

/// <summary>A row of the table. It is enough to meet one of its marks.</summary>
internal sealed record Figure(string Name, string Unit, params Mark[] Marks)
{
    /// <summary>True if the README repeats its ratio to etcd.</summary>
    public bool IsHeadline { get; init; }
}

/// <summary>A bound on Tenet's value, as a multiple of another column's. Without a column it bounds the value itself.</summary>
internal sealed record Mark(double Bound, string? Column = null, bool IsMinimum = false)
{
    public string Text => string.Create(CultureInfo.InvariantCulture, $"{(IsMinimum ? "≥" : "≤")} {Bound}{(Column is null ? "" : " × ")}{Column}");

    public static Mark OfEarlier(double bound) => new(bound, LargeBench.EarlierCommit);

    public bool? IsMetBy(double? ratio)
    {
        if (ratio is null)
            return null;
        return IsMinimum ? ratio >= Bound : ratio <= Bound;
    }
}
