namespace Tenet.Foundation.Guests;

/// <summary>Makes calls that may not return, such as those of the host's code, one at a time.</summary>
internal class HostCalls(SinkHealth health) : SinkQueue<Action>(health)
{
    /// <summary>For the listeners of meters, which belong to the process.</summary>
    public static HostCalls Meters { get; } = new(new SinkHealth(Sink.Metrics) { ShowsFailures = false });

    /// <summary>For the listeners of activity sources, which belong to the process.</summary>
    public static HostCalls Traces { get; } = new(new SinkHealth(Sink.Traces) { ShowsFailures = false });

    protected override void Write(List<Action> batch) => batch[0]();
}
