namespace Tenet.Ctl.Usage;

/// <summary>Lays out the head lines and tables of all endpoints. Tables without rows are left out.</summary>
internal static class TopPage
{
    /// <summary>A member with fewer lines than this gets no blank ones between its tables.</summary>
    private const int RoomyHeight = 20;

    /// <summary>Gets the lines for a pipe, where nothing is cut.</summary>
    public static List<string> Whole(IReadOnlyList<EndpointUsage> endpoints, TopOptions options) => Lines(endpoints, new(options, isBrief: false), int.MaxValue, int.MaxValue);

    /// <summary>Gets the lines for a screen.</summary>
    public static List<string> Fitted(IReadOnlyList<EndpointUsage> endpoints, TopOptions options, int width, int height) =>
        [.. Lines(endpoints, new(options, isBrief: true), width, height).Take(height).Select(line => Grid.Cut(line, width))];

    private static List<string> Lines(IReadOnlyList<EndpointUsage> endpoints, TopTables tables, int width, int height)
    {
        string[][] heads = [.. endpoints.Select(endpoint => Head(endpoint, width))];
        Grid[][] grids = [.. endpoints.Select(endpoint => endpoint.Usage is { } usage ? tables.Of(usage) : [])];
        bool isRoomy = height / RoomyHeight >= endpoints.Count;
        int[][] rows = Share(grids, height - heads.Sum(static head => head.Length + 1) + 1, isRoomy ? 2 : 1);
        List<string> lines = [];
        for (int member = 0; member < endpoints.Count; member++)
        {
            if (member > 0)
                lines.Add("");
            lines.AddRange(heads[member]);
            for (int table = 0; table < grids[member].Length; table++)
            {
                if (rows[member][table] == 0)
                    continue;
                if (isRoomy)
                    lines.Add("");
                lines.AddRange(grids[member][table].Lines(rows[member][table], width));
            }
        }

        return lines;
    }

    private static string[] Head(EndpointUsage endpoint, int width)
    {
        string[] halves = endpoint.Usage is { } usage
            ? TopTables.Head(endpoint.Endpoint, usage)
            : [PrintedText.Name(endpoint.Endpoint), endpoint.Failure is { } failure ? UsageErrors.Text(failure) : "waiting for an answer"];
        string line = string.Join("  ", halves);
        return Grid.Width(line) <= width ? [line] : halves;
    }

    /// <summary>Gives the tables one row after another while lines are free, the callers of all members first.</summary>
    private static int[][] Share(Grid[][] grids, int free, int headingLines)
    {
        int[][] rows = [.. grids.Select(static tables => new int[tables.Length])];
        int tableCount = grids.Select(static tables => tables.Length).DefaultIfEmpty().Max();
        for (int before = -1; before != free && free > 0;)
        {
            before = free;
            for (int table = 0; table < tableCount; table++)
            {
                for (int member = 0; member < grids.Length; member++)
                {
                    if (table >= grids[member].Length || rows[member][table] == grids[member][table].Rows.Count)
                        continue;
                    int cost = rows[member][table] == 0 ? headingLines + 1 : 1;
                    if (cost > free)
                        continue;
                    free -= cost;
                    rows[member][table]++;
                }
            }
        }

        return rows;
    }
}
