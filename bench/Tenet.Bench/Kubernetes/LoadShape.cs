using System.Globalization;

namespace Tenet.Bench.Kubernetes;

/// <summary>How much an API server asks of the store.</summary>
/// <param name="Rate">Updates a second; 0 for as many as the store takes.</param>
/// <param name="Objects">The number of objects of all kinds.</param>
/// <param name="ListInterval">The time between two lists; null for no lists.</param>
/// <param name="CompactionInterval">The time between two compactions, and how much history each leaves.</param>
internal sealed record LoadShape(int Rate, int Objects, TimeSpan? ListInterval, TimeSpan CompactionInterval)
{
    public static LoadShape Quiet { get; } = new(200, 20_000, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15));

    public static LoadShape Busy { get; } = new(1_000, 20_000, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(5));

    public static LoadShape Full { get; } = Busy with { Rate = 0, Objects = 40_000 };

    public int ValueBytes { get; init; } = 2_000;

    public int WatchesPerKind { get; init; } = 3;

    /// <summary>The random updates between storing the objects and the load.</summary>
    public int History { get; init; }

    /// <summary>Updates wait while more events than this are outstanding, so that a server cannot put off their cost.</summary>
    public int MissingEventsMax { get; init; } = int.MaxValue;

    public string Name => Rate == 0 ? "full" : Rate.ToString(CultureInfo.InvariantCulture);
}
