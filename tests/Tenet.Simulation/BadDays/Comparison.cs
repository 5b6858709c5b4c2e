using System.Text;
using Tenet.Simulation.Checking;

namespace Tenet.Simulation.BadDays;

/// <summary>How the incidents of one day have ended as shipped, and without healing and fast failover.</summary>
internal sealed record Comparison(IReadOnlyList<Ending> Shipped, IReadOnlyList<Ending> Plain)
{
    /// <summary>Null if the shipped run has done no harm, and no incident has ended worse than in the plain run.</summary>
    public Violation? Verdict()
    {
        foreach ((int index, Ending shipped) in Shipped.Index())
        {
            Recovery? plain = Plain.ElementAtOrDefault(index)?.Recovery;

            // The runs share most of their code, so a plain run that stays down too is no excuse.
            if (shipped.Recovery < Recovery.Forced || shipped.Recovery < plain)
                return new Violation(shipped.Problem!.Checker, $"{shipped.Incident}: shipped {shipped.Recovery}, plain {plain?.ToString() ?? "ended before"}: {shipped.Problem.Message}");
        }

        return null;
    }

    /// <summary>For each incident, how often each run has ended in each way.</summary>
    public static string Table(IReadOnlyList<Comparison> days)
    {
        Recovery[] columns = [.. Enum.GetValues<Recovery>().OrderDescending()];
        StringBuilder table = new();
        void AddRow(string name, Func<Recovery, string> cell) => table.Append(name.PadRight(22)).AppendJoin("", columns.Select(column => cell(column).PadLeft(12))).AppendLine();

        AddRow("shipped / plain", static column => column.ToString());
        foreach (Incident incident in Enum.GetValues<Incident>())
        {
            int Count(IReadOnlyList<Ending> run, Recovery column) => run.Count(ending => ending.Incident == incident && ending.Recovery == column);
            AddRow(incident.ToString(), column => $"{days.Sum(day => Count(day.Shipped, column))} / {days.Sum(day => Count(day.Plain, column))}");
        }

        return table.ToString();
    }
}
