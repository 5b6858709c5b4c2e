using System.Collections.Concurrent;

namespace Tenet.Interop.Tests.Runbooks;

/// <summary>The times of all runbooks. At the end it becomes the job's summary, which <c>./dev long</c> prints.</summary>
public sealed class RunbookTable : IDisposable
{
    private readonly ConcurrentDictionary<(string Row, string Column), string> _cells = new();

    internal IReadOnlyList<string> Columns { get; set; } = [];

    public void Dispose()
    {
        if (Environment.GetEnvironmentVariable("JOB_RESULTS") is { Length: > 0 } directory)
            File.WriteAllLines(Path.Combine(directory, "summary"), Lines());
    }

    internal void Add(string row, string column, string text) => _cells[(row, column)] = text;

    private IEnumerable<string> Lines()
    {
        static string Line(string head, IEnumerable<string> cells) => head.PadRight(52) + string.Concat(cells.Select(static cell => cell.PadLeft(15)));
        yield return Line("time until the first write", Columns);
        foreach (string row in _cells.Keys.Select(static key => key.Row).Distinct().Order(StringComparer.Ordinal))
            yield return Line(row, Columns.Select(column => _cells.GetValueOrDefault((row, column), "-")));
    }
}
