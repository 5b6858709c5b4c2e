using System.Globalization;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Kubernetes;

/// <summary>A figure of Tenet without and with one of its own features.</summary>
internal sealed record FeatureCost(string Figure, string Unit, double Without, double With)
{
    private double Ratio => With / Without;

    public static string Table(IReadOnlyList<FeatureCost> costs) =>
        costs.Count == 0 ? "" : Report.Table([["", "without", "with", "ratio"], .. costs.Select(static cost => cost.Cells())]);

    private string[] Cells() =>
    [
        Figure,
        string.Create(CultureInfo.InvariantCulture, $"{Without:#,0.#} {Unit}"),
        string.Create(CultureInfo.InvariantCulture, $"{With:#,0.#} {Unit}"),
        string.Create(CultureInfo.InvariantCulture, $"{Ratio:0.000}"),
    ];
}
