using Tenet.Foundation.Guests;

namespace Tenet.Foundation.Metrics;

/// <summary>A metric family, for the registry.</summary>
internal interface IMetricFamily
{
    MetricDescription Description { get; }

    /// <summary>Writes the header and all samples. Writes nothing if there is no series.</summary>
    void WriteText(ref ExpositionWriter writer);

    /// <summary>Adds the family to a .NET meter as an instrument.</summary>
    /// <param name="meter">The meter.</param>
    /// <param name="beforeReading">Called before the values are collected.</param>
    /// <param name="guard">Passes observations to the listeners; null to call them at once.</param>
    void Publish(System.Diagnostics.Metrics.Meter meter, Action beforeReading, HostCalls? guard);
}

/// <summary>What the reference says about a family.</summary>
internal sealed record MetricDescription(string Name, string Help, MetricKind Kind, IReadOnlyList<string> Labels);
