using System.Diagnostics.Metrics;

namespace Tenet.Peer;

/// <summary>Keeps requests to peers out of the runtime's HTTP metrics. The host's listeners would run on the threads of the peer streams.</summary>
internal sealed class NoMeters : IMeterFactory
{
    public static NoMeters Instance { get; } = new();

    /// <summary>A disposed meter publishes no instrument.</summary>
    public Meter Create(MeterOptions options)
    {
        Meter meter = new(options);
        meter.Dispose();
        return meter;
    }

    public void Dispose()
    {
        // Its meters are disposed already.
    }
}
