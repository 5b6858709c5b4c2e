using Tenet.Foundation.Guests;

namespace Tenet.Foundation.Metrics;

/// <summary>A series of a histogram in a .NET meter.</summary>
internal sealed class HistogramMirror(System.Diagnostics.Metrics.Histogram<double> instrument, KeyValuePair<string, object?>[] tags, HostCalls? guard)
{
    /// <summary>True if there is a listener.</summary>
    public bool IsHeard => instrument.Enabled;

    public void Observe(double value)
    {
        if (guard is null)
            instrument.Record(value, tags);
        else
            guard.Post(() => instrument.Record(value, tags));
    }
}
