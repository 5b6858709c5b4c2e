namespace Tenet.Ctl.Usage;

/// <summary>Sorts rows for <c>--sort</c>, the largest first.</summary>
internal static class RowOrder
{
    // Less memory or lag than a hundredth of these is ordinary, and breaks no tie.
    private const long NotableMemory = 10_000_000;
    private const long NotableLag = 1000;

    public static IReadOnlyList<string> Names { get; } = ["cpu", "calls", "bytes", "memory", "watchers", "lag"];

    /// <summary>
    /// Values that are nearly the same count as a tie, which memory and lag break. Otherwise many callers that do almost nothing would hide
    /// the one that does nothing and holds much.
    /// </summary>
    public static IEnumerable<RatedRow> Sorted(IReadOnlyList<RatedRow> rows, TopOptions options)
    {
        double memory = rows.Select(static row => row.Row.MemoryBytes).Append(NotableMemory).Max();
        double lag = rows.Select(static row => row.Row.WatchLag).Append(NotableLag).Max();
        return rows
            .OrderByDescending(row => Math.Floor(Value(row, options)))
            .ThenByDescending(row => Math.Floor(100 * Math.Max(row.Row.MemoryBytes / memory, row.Row.WatchLag / lag)))
            .ThenByDescending(row => Value(row, options))
            .ThenByDescending(static row => row.Row.MemoryBytes)
            .ThenByDescending(static row => row.Row.WatchLag)
            .ThenByDescending(static row => row.Row.Watchers)
            .ThenByDescending(static row => row.Row.CpuNanos)
            .ThenBy(static row => row.Name, StringComparer.Ordinal);
    }

    /// <summary>Gets the value in the unit below which differences are a tie: a percent of a core, a second, a call, a kilobyte.</summary>
    private static double Value(RatedRow row, TopOptions options)
    {
        Amounts amounts = options.ShowsTotals ? Amounts.Of(row.Row) : row.Rates ?? default;
        return options.Sort switch
        {
            "calls" => amounts.Calls,
            "bytes" => (amounts.Received + amounts.Sent) / 1000,
            "memory" => row.Row.MemoryBytes,
            "watchers" => row.Row.Watchers,
            "lag" => row.Row.WatchLag,
            _ => options.ShowsTotals ? amounts.CpuSeconds : amounts.CpuSeconds * 100,
        };
    }
}
